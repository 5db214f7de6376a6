package evm

import (
	"cmp"
	"errors"
	"sync"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// Costs in steps that are charged in addition to gas.
const (
	bytesPerStep = 32  // bytes encoded, decoded or hashed
	stepsPerSlot = 4   // per slot of transient storage passed to an inner job
	stepsToSpare = 100 // kept for the result when a job takes all available gas
)

// minJobGas is the gas charged for an EVM transaction or call ([ipc.Job]) that is refused before it starts.
// It equals the cost of the cheapest transaction that runs.
const minJobGas = 21_000

// run is one execution of an EVM message ([ipc.Job]) that is in progress. It implements ipc.Host.
type run struct {
	ledger
	job     ipc.Job
	machine *ipc.Machine
	hash    lang.Value // the transaction's hash; NULL for a plain call

	admitted  ipc.Admission
	marks     []lang.Mark // a savepoint before each outcall that has not been undone
	transient []ipc.Slot  // transient storage at the last outcall
}

// machines holds the EVM processes, and the runs in progress on them, that all calls in one repository share.
type machines struct {
	pool *ipc.Pool
	// waiting holds the EVM runs that have called a contract in another language and are waiting for its
	// result. The key is the builtin.Host of the run's transaction. If that contract calls back into the EVM,
	// the inner run uses the same EVM process.
	waiting sync.Map
}

// newRun prepares a run of m. If m.Gas is zero, the run gets as much gas as the gas limit and the remaining
// steps allow.
func (l ledger) newRun(m ipc.Message) (*run, error) {
	chain, err := l.chain()
	r := &run{ledger: l, job: ipc.Job{Chain: chain, Message: m}}
	if outer, ok := l.waiting.Load(l.Host); ok && err == nil {
		r.machine, r.job.IsInner, r.job.Transient = outer.(*run).machine, true, outer.(*run).transient
		err = l.Pay(stepsPerSlot * len(r.job.Transient))
	}

	if m.Gas == 0 {
		r.job.Gas = min(chain.GasLimit, uint64(max(0, l.StepsLeft()-stepsToSpare))*GasPerStep)
	}
	return r, err
}

// finish runs the Ethereum message in r.job and charges for its gas. Unless dryRun is set, it applies the
// message's changes. A failed message changes only the sender's nonce, and still costs its fee.
func (r *run) finish(dryRun bool) (*ipc.Result, error) {
	if !r.job.IsInner {
		var err error
		if r.machine, err = r.pool.Open(); err != nil {
			return nil, err
		}
		defer r.pool.Close(r.machine)
	}

	result, err := r.machine.Run(&r.job, r)
	if err == nil && result.Refusal != "" {
		err = &lang.Refusal{Words: result.Refusal}
	}
	gas := r.admitted.Gas // an aborted job reports no usage, so charge its limit
	if result != nil {
		gas = result.Gas
	}
	if paid := r.Pay(int((max(gas, minJobGas) + GasPerStep - 1) / GasPerStep)); err == nil {
		err = paid
	}

	if err == nil && !dryRun {
		err = r.apply(&result.Changes)
	}
	return result, r.endMarks(err, dryRun)
}

// endMarks releases the savepoints that were created for calls from the EVM to contracts in other languages.
// It keeps the changes made since the first savepoint, unless err is not nil or dryRun is set.
func (r *run) endMarks(err error, dryRun bool) error {
	if len(r.marks) == 0 {
		return err
	}
	if err == nil && !dryRun {
		var steps int
		if steps, err = r.Keep(r.marks[0]); err == nil {
			return r.Pay(steps)
		}
	}
	r.Revert(r.marks[0])
	return err
}

// Admit implements ipc.Host.
func (r *run) Admit(m *ipc.Admission) (both [2]ipc.Account, err error) {
	if m.Gas > r.job.GasLimit {
		return both, lang.Refuse("exceeds block gas limit: it asks for %d, and may have %d", m.Gas, r.job.GasLimit)
	}
	if m.Gas > uint64(r.StepsLeft())*GasPerStep {
		return both, lang.Refuse("exceeds block gas limit: it asks for %d, and the steps of the call cover %d",
			m.Gas, uint64(r.StepsLeft())*GasPerStep)
	}

	if both[0], err = r.Account(m.Sender); err == nil && !m.Creates {
		both[1], err = r.Account(m.To)
	}
	if err != nil {
		return both, err
	}
	if r.job.Signed == nil {
		m.Nonce = both[0].Nonce
	} else if err := r.checkNonce(m.Nonce, both[0].Nonce); err != nil {
		return both, err
	}
	r.admitted = *m
	return both, nil
}

// Call implements ipc.Host.
func (r *run) Call(c *ipc.Outcall) (ipc.CallResult, error) {
	r.marks, r.transient = append(r.marks, r.Mark()), c.Transient
	if err := r.apply(&c.Changes); err != nil {
		return ipc.CallResult{}, err
	}

	if outer, ok := r.waiting.Swap(r.Host, r); ok {
		defer r.waiting.Store(r.Host, outer)
	} else {
		defer r.waiting.Delete(r.Host)
	}
	output, steps, err := r.serveBridge(c)

	returned := ipc.CallResult{Output: output, Gas: uint64(steps) * GasPerStep}
	if refused, ok := errors.AsType[*lang.Refusal](err); ok {
		returned.Failure, returned.Output, err = ipc.Reverted, abi.Revert(refused.Words), nil
		returned.Gas += uint64(len(refused.Words)+refused.ShownBytes) * GasPerStep / bytesPerStep
	}
	return returned, err
}

// Undo implements ipc.Host.
func (r *run) Undo() error {
	last := len(r.marks) - 1
	r.Revert(r.marks[last])
	r.marks = r.marks[:last]
	return nil
}

// serveBridge executes a call from the EVM to a contract in another language, made through the bridge
// account. It returns the call's output and the steps that it took. It does not roll back a refused call: the
// bridge then reverts, which makes the EVM process call Undo.
func (r *run) serveBridge(c *ipc.Outcall) (output []byte, steps int, err error) {
	limit := int(c.Gas / GasPerStep)
	steps = len(c.Input) / bytesPerStep
	if steps > limit {
		return nil, steps, lang.Refuse(ipc.OutOfGas)
	}
	request, err := readRequest(c.Input)
	if err != nil {
		return nil, steps, err
	}
	caller, err := r.nameOf(c.Caller)
	if err != nil {
		return nil, steps, err
	}

	mark := r.Mark()
	answer, took, err := r.CallAs(caller, request.contract, request.function, request.args, limit-steps)
	steps += took
	if err != nil {
		return nil, steps, err
	}
	if request.onlyReads {
		r.Revert(mark)
	} else {
		took, err = r.Keep(mark)
		steps += took
	}

	output, failed := request.encodeResult(answer)
	return output, steps + len(output)/bytesPerStep, cmp.Or(err, failed)
}
