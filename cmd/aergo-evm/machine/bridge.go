package machine

import (
	"math"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/core/vm/program"
	"github.com/holiman/uint256"

	"aergo/contract/evm/ipc"
)

// Solidity reaches contracts in other languages through two accounts, the bridge and the gate. The gate is a
// precompiled contract, and so cannot learn its caller, its gas, or whether the call is static. Solidity
// therefore calls the bridge, whose EVM code determines these three things and calls the gate. The gate
// refuses every caller but the bridge.
var (
	bridgeAddress = common.Address{18: 0xae, 19: 0x60}
	gateAddress   = common.Address{18: 0xae, 19: 0x61}
)

// Gas that the precompiled contract at gateAddress charges for a call from Solidity to a contract in another
// language, in addition to the gas of the called contract.
const (
	gateGas    = 5000
	entryGas   = 200  // per account, slot and log of the job, which must all be sent to the host or read again
	passingGas = 3000 // upper bound on the gas used between the bridge's GAS and the gate
)

// bridgeCode returns the EVM code of the account at bridgeAddress, through which Solidity calls contracts in
// other languages. The code passes its remaining gas, its caller and its input to the precompiled contract at
// gateAddress, and returns or reverts as that contract does. It accepts no ether, and in a static call it
// only reads.
func bridgeCode() []byte {
	p := program.New()
	unless := func(ops ...vm.OpCode) { // skips ops if the top of the stack is not zero
		p.Op(vm.PUSH1).Append([]byte{byte(p.Size() + 2 + len(ops))}).Op(vm.JUMPI).Op(ops...).Op(vm.JUMPDEST)
	}

	p.Op(vm.CALLVALUE, vm.ISZERO)
	unless(vm.PUSH0, vm.PUSH0, vm.REVERT)
	p.Op(vm.PUSH0, vm.CALLDATALOAD).Push(224).Op(vm.SHR).Push([]byte(ipc.ReadSelector)).Op(vm.EQ)
	unless(vm.PUSH0, vm.PUSH0, vm.TSTORE) // a no-op, except that it fails in a static call

	p.Op(vm.CALLDATASIZE, vm.PUSH0).Push(64).Op(vm.CALLDATACOPY)
	p.Op(vm.CALLER).Push(32).Op(vm.MSTORE)
	p.Op(vm.GAS, vm.PUSH0, vm.MSTORE)
	p.Op(vm.PUSH0, vm.PUSH0, vm.CALLDATASIZE).Push(64).Op(vm.ADD, vm.PUSH0, vm.PUSH0).Push(gateAddress).Op(vm.GAS, vm.CALL)

	p.Op(vm.RETURNDATASIZE, vm.PUSH0, vm.PUSH0, vm.RETURNDATACOPY)
	unless(vm.RETURNDATASIZE, vm.PUSH0, vm.REVERT)
	return p.Op(vm.RETURNDATASIZE, vm.PUSH0, vm.RETURN).Bytes()
}

// hostPrecompile is the precompiled contract that calls the host. It implements vm.PrecompiledContract.
type hostPrecompile struct {
	state        *state
	isFromBridge bool // the current call comes from the bridge
	returned     ipc.CallResult
}

func (*hostPrecompile) Name() string { return "AERGO" }

// RequiredGas does not only compute the price: it already has the host, the aergo process, perform the call,
// since the cost is not known beforehand. If the cost exceeds the available gas, the interpreter reverts the
// call.
func (p *hostPrecompile) RequiredGas(input []byte) uint64 {
	if !p.isFromBridge {
		p.returned = ipc.CallResult{Failure: ipc.Reverted}
		return 0
	}
	p.isFromBridge = false

	s := p.state
	overhead := gateGas + entryGas*uint64(len(s.accounts.order)+len(s.slots.order)+len(s.logs)+len(s.transient))
	gas := new(uint256.Int).SetBytes32(input).Uint64()
	gas -= gas / 64
	if gas <= overhead+passingGas {
		return math.MaxUint64
	}

	p.returned = s.callHost(&ipc.Outcall{Caller: common.BytesToAddress(input[32:64]), Input: input[64:], Gas: gas - overhead - passingGas})
	return overhead + p.returned.Gas
}

func (p *hostPrecompile) Run([]byte) ([]byte, error) {
	if p.returned.Failure != "" {
		return p.returned.Output, vm.ErrExecutionReverted
	}
	return p.returned.Output, nil
}

// callHost sends the state changes made so far to the host, the aergo process that runs this machine, and has
// the host make the call c. The call may change any account, so callHost then discards the cached accounts
// and storage slots.
func (s *state) callHost(c *ipc.Outcall) ipc.CallResult {
	c.Changes = s.changes(false)
	for p, value := range s.transient {
		c.Transient = append(c.Transient, ipc.Slot{Address: p.address, Key: p.key, Value: value})
	}

	returned := must(s.host.Call(c))
	s.undo = append(s.undo, func() { must(0, s.host.Undo()) })
	set(s, &s.layer, &layer{})
	return returned
}
