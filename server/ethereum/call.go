package ethereum

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"aergo/branch"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/evm/wire"
	"aergo/ops/edit"
	"aergo/repo/object"
	"aergo/server/ethereum/jsonrpc"
	"aergo/table/value"
)

// txArgs is a client's description of a transaction to simulate or sign.
type txArgs struct {
	From                     wire.Address
	To                       *wire.Address
	Gas                      wire.Uint // 0 if omitted
	Nonce, Type, ChainID     *wire.Uint
	Value                    wire.Big
	Data, Input              wire.Bytes // two names for the same field
	GasPrice, MaxFeePerGas   *wire.Big
	MaxPriorityFeePerGas     wire.Big
	AccessList               []wire.Access
	AuthorizationList, Blobs []json.RawMessage
}

// check rejects arguments that cannot be simulated, and copies Input to Data.
func (d *txArgs) check() error {
	switch {
	case d.Data != nil && d.Input != nil && !bytes.Equal(d.Data, d.Input):
		return errInvalidParams("both data and input are set, and they differ")
	case len(d.Blobs) > 0:
		return errRefused("transaction type not supported: blob transactions")
	case len(d.AuthorizationList) > 0:
		return errRefused("a transaction with authorizations cannot be simulated: set its gas, then sign and send it")
	case d.Input != nil:
		d.Data = d.Input
	}
	return nil
}

// readTxArgs reads the parameters of eth_call and eth_estimateGas.
func (v *visit) readTxArgs(p jsonrpc.Params) (d txArgs, n blockName, err error) {
	var state, block map[string]json.RawMessage
	if err := cmp.Or(p.Read(1, &d, &n, &state, &block), d.check()); err != nil {
		return d, n, err
	}
	if len(state)+len(block) > 0 {
		err = errInvalidParams("state overrides are not supported: make the changes on a development branch, and call there")
	}
	return d, n, err
}

// call implements eth_call. It simulates a transaction as if it were the last of a block, or the first of the
// pending block.
func (v *visit) call(p jsonrpc.Params) (any, error) {
	d, n, err := v.readTxArgs(p)
	if err != nil {
		return nil, err
	}
	s, err := v.stateAt(n)
	if err != nil {
		return nil, err
	}

	s.snapshot.Next = v.nextBlock(s)
	if !n.isPending && !s.block.Parent.IsZero() {
		parent, err := v.ledger.Block(v.ctx, s.block.Parent)
		if err != nil {
			return nil, err
		}
		s.snapshot.Next = branch.After(parent, s.block.TimeMillis)
	}

	out, err := s.simulate(&d, d.Gas)
	return out.output, cmp.Or(err, out.asError())
}

// nextBlock describes the block that would follow the block of s.
func (v *visit) nextBlock(s *state) branch.NextBlock {
	now := v.repo.Inside().Now()
	if planned := v.plannedTime(); planned > s.seconds() {
		now = uint64(int64(planned)-s.timeOffset) * 1000
	}
	return branch.After(s.block, max(now, s.block.TimeMillis))
}

func (v *visit) estimateGas(p jsonrpc.Params) (any, error) {
	d, n, err := v.readTxArgs(p)
	if err != nil {
		return nil, err
	}
	s, err := v.stateAt(n)
	if err != nil {
		return nil, err
	}
	return v.estimate(s, &d)
}

// The gas costs of an access list (EIP-2930), and the minimum gas that a call with a value passes on.
const accessAddressGas, accessKeyGas, stipendGas = 2400, 1900, 2300

// estimate returns an amount of gas with which a transaction succeeds in the block after s. The amount is at
// most 1/64 above the minimum.
func (v *visit) estimate(s *state, d *txArgs) (wire.Uint, error) {
	s.snapshot.Next = v.nextBlock(s)
	enough := min(cmp.Or(d.Gas, s.gasLimit), s.gasLimit)
	most, err := s.simulate(d, enough)
	if err := cmp.Or(err, most.asError()); err != nil {
		return 0, err
	}

	// Usually the gas used is enough. A transaction that calls other contracts also needs the 1/64 that each
	// call holds back.
	tooLittle := most.gasUsed - 1
	guesses := []wire.Uint{most.gasUsed, (most.gasUsed + stipendGas) * 64 / 63}
	for enough-tooLittle > max(enough/64, 1) {
		gas := min(tooLittle+(enough-tooLittle)/2, 2*tooLittle)
		if len(guesses) > 0 {
			gas, guesses = min(guesses[0], enough-1), guesses[1:]
		}

		out, err := s.simulate(d, gas)
		if err != nil && !isRefusal(err) {
			return 0, err
		}
		if err == nil && out.failure == "" {
			enough = gas
		} else {
			tooLittle = gas
		}
	}

	for _, a := range d.AccessList {
		enough += wire.Uint(accessAddressGas + accessKeyGas*len(a.Keys))
	}
	return enough, nil
}

// simulate runs a transaction on the state with the given gas; 0 means the gas limit.
func (s *state) simulate(d *txArgs, gas wire.Uint) (runResult, error) {
	gas = min(cmp.Or(gas, s.gasLimit), s.gasLimit)
	call := withGas(callOf("simulate", d.From, d.To, d.Data, d.Value, gas), gas)
	called, err := edit.TryCall(s.v.ctx, s.v.repo.Inside(), s.snapshot, call, new([object.PublicSize]byte))
	if err != nil {
		return runResult{}, toEthereumError(err)
	}
	return runOf(slices.Collect(value.Elements(called.Result)))
}

// codeReverted is the JSON-RPC code of an error whose data is a contract's revert data.
const codeReverted = 3

// asError returns the JSON-RPC error for a failed run, or nil if the run succeeded.
func (r runResult) asError() error {
	switch {
	case r.failure == "":
		return nil
	case r.failure != ipc.Reverted:
		return errRefused("%s", r.failure)
	case len(r.output) > 0:
		r.failure += ": " + abi.Reason(r.output)
	}
	return &jsonrpc.Error{Code: codeReverted, Message: r.failure, Data: r.output}
}
