package machine

import (
	"math"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/core/vm/program"
	"github.com/holiman/uint256"

	"aergo/contract/evm/ipc"
)

// Contracts of other languages are reached through two accounts. A precompiled contract learns neither who
// calls it, nor with how much gas, nor whether it may change anything. So Solidity calls the bridge, whose
// code finds that out and calls the gate, which is precompiled and opens to nobody else.
var (
	bridgeAddress = common.Address{18: 0xae, 19: 0x60}
	gateAddress   = common.Address{18: 0xae, 19: 0x61}
)

// Gas of the gate, besides that of the called contract.
const (
	gateGas    = 5000
	entryGas   = 200  // for each account, slot and log that the job holds, all of which are handed over or read again
	passingGas = 3000 // at most, between the bridge's GAS and the gate
)

// bridgeCode returns the code of the bridge. It passes its input to the gate, behind its gas and its caller,
// and returns or reverts as the gate does. It takes no ether, and in a static call it only reads.
func bridgeCode() []byte {
	p := program.New()
	unless := func(ops ...vm.OpCode) { // skips them if the top of the stack is not zero
		p.Op(vm.PUSH1).Append([]byte{byte(p.Size() + 2 + len(ops))}).Op(vm.JUMPI).Op(ops...).Op(vm.JUMPDEST)
	}

	p.Op(vm.CALLVALUE, vm.ISZERO)
	unless(vm.PUSH0, vm.PUSH0, vm.REVERT)
	p.Op(vm.PUSH0, vm.CALLDATALOAD).Push(224).Op(vm.SHR).Push([]byte(ipc.ReadSelector)).Op(vm.EQ)
	unless(vm.PUSH0, vm.PUSH0, vm.TSTORE) // which changes nothing, and fails in a static call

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
	state    *state
	isOpen   bool // the bridge has just called it
	returned ipc.CallResult
}

func (*hostPrecompile) Name() string { return "AERGO" }

// RequiredGas makes the call, since its cost is not known beforehand. If it is too much, the interpreter
// takes it back.
func (p *hostPrecompile) RequiredGas(input []byte) uint64 {
	if !p.isOpen {
		p.returned = ipc.CallResult{Failure: ipc.Reverted}
		return 0
	}
	p.isOpen = false

	s := p.state
	own := gateGas + entryGas*uint64(len(s.accounts.order)+len(s.slots.order)+len(s.logs)+len(s.transient))
	gas := new(uint256.Int).SetBytes32(input).Uint64()
	if gas -= gas / 64; gas <= own+passingGas {
		return math.MaxUint64
	}

	p.returned = s.callHost(&ipc.Outcall{Caller: common.BytesToAddress(input[32:64]), Input: input[64:], Gas: gas - own - passingGas})
	return own + p.returned.Gas
}

func (p *hostPrecompile) Run([]byte) ([]byte, error) {
	if p.returned.Failure != "" {
		return p.returned.Output, vm.ErrExecutionReverted
	}
	return p.returned.Output, nil
}

// callHost hands the host what the job has done so far, and has it make a call. That may change any account,
// so the job goes on as if it had read none.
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
