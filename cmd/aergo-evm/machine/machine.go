// Package machine executes Ethereum messages with go-ethereum's interpreter. It is the only package that
// imports go-ethereum, whose interfaces change from release to release.
//
// The host, the aergo process that started this program, sends each message as a job. The result of a job,
// including its error text, is stored in blocks. It must therefore depend only on the job and on the host's
// answers.
//
// Rows, branches and permissions are the host's concern.
package machine

import (
	"errors"
	"fmt"
	"io"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"

	"aergo/contract/evm/ipc"
)

// Serve reads requests to run Ethereum messages ([ipc.Job]) from the reader in, and writes their results to
// out, until the input ends.
func Serve(in io.Reader, out io.Writer) error {
	cache := newCodeCache()
	return ipc.Serve(in, out, func(job *ipc.Job, host ipc.Host) (*ipc.Result, error) {
		return run(job, newState(host, cache))
	})
}

// hostError carries an error through the interpreter as a panic, since the methods of vm.StateDB cannot
// return errors.
type hostError struct{ error }

// must returns answer, a reply from the aergo process that started this program. If err is not nil, it aborts
// the running Ethereum message with a hostError panic.
func must[T any](answer T, err error) T {
	if err != nil {
		panic(hostError{err})
	}
	return answer
}

// invalidMessageError says why a message is invalid.
type invalidMessageError string

func (e invalidMessageError) Error() string { return string(e) }

func invalidf(format string, args ...any) error {
	return invalidMessageError(fmt.Sprintf(format, args...))
}

func run(job *ipc.Job, s *state) (result *ipc.Result, err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case hostError:
			err = p.error
		default:
			panic(p)
		}
	}()

	config, err := chainConfig(&job.Chain)
	if err != nil {
		return nil, err
	}
	gate := &hostPrecompile{state: s}
	evm := vm.NewEVM(blockContext(&job.Chain, gate), s, config, vm.Config{})
	defer evm.Release()
	evm.SetJumpDestCache(s.cache)
	precompiled := vm.ActivePrecompiledContracts(evm.GetRules())
	precompiled[gateAddress] = gate
	evm.SetPrecompiles(precompiled)

	result, err = transact(evm, s, job)
	if invalid, ok := errors.AsType[invalidMessageError](err); ok {
		return &ipc.Result{Refusal: string(invalid)}, nil
	}
	return result, err
}

// chainConfig returns the configuration of a chain on which chain.Fork has been active since genesis.
func chainConfig(chain *ipc.Chain) (*params.ChainConfig, error) {
	first, start := new(big.Int), new(uint64)
	c := &params.ChainConfig{
		ChainID: new(big.Int).SetUint64(chain.ID), TerminalTotalDifficulty: first,
		HomesteadBlock: first, EIP150Block: first, EIP155Block: first, EIP158Block: first, ByzantiumBlock: first,
		ConstantinopleBlock: first, PetersburgBlock: first, IstanbulBlock: first, BerlinBlock: first, LondonBlock: first,
		ShanghaiTime: start, CancunTime: start,
	}

	switch chain.Fork {
	case "cancun":
	case "prague":
		c.PragueTime = start
	case "osaka":
		c.PragueTime, c.OsakaTime = start, start
	default:
		return nil, fmt.Errorf("there is no fork %q", chain.Fork)
	}
	return c, nil
}

// blockContext returns the block information that EVM instructions see.
func blockContext(chain *ipc.Chain, g *hostPrecompile) vm.BlockContext {
	parent := common.Hash(chain.Parent)
	return vm.BlockContext{
		Coinbase: chain.Coinbase, GasLimit: chain.GasLimit, Time: chain.Seconds, Random: &parent,
		BlockNumber: new(big.Int).SetUint64(chain.Number), BaseFee: new(big.Int).SetUint64(chain.BaseFee),
		Difficulty: new(big.Int), BlobBaseFee: big.NewInt(params.BlobTxMinBlobGasprice),

		GetHash: func(number uint64) common.Hash {
			if number+1 == chain.Number {
				return parent
			}
			return common.Hash{}
		},
		CanTransfer: func(s vm.StateDB, from common.Address, wei *uint256.Int) bool {
			return !s.GetBalance(from).Lt(wei)
		},
		Transfer: func(s vm.StateDB, from, to common.Address, wei *uint256.Int, _ *params.Rules) {
			g.isFromBridge = from == bridgeAddress && to == gateAddress
			s.SubBalance(from, wei, tracing.BalanceChangeTransfer)
			s.AddBalance(to, wei, tracing.BalanceChangeTransfer)
		},
	}
}

// describeFailure describes an execution error in fixed words that do not depend on go-ethereum's version. It
// returns "" for nil.
func describeFailure(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, vm.ErrExecutionReverted):
		return ipc.Reverted
	case errors.Is(err, vm.ErrOutOfGas), errors.Is(err, vm.ErrCodeStoreOutOfGas), errors.Is(err, vm.ErrGasUintOverflow):
		return ipc.OutOfGas
	case errors.Is(err, vm.ErrContractAddressCollision):
		return ipc.Collision
	case errors.Is(err, vm.ErrMaxCodeSizeExceeded):
		return "max code size exceeded"
	}
	return "invalid instruction"
}
