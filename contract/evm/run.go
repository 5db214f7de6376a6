package evm

import (
	"cmp"
	"errors"
	"sync"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// Prices that are not gas.
const (
	bytesPerStep = 32  // that are encoded, decoded or hashed
	stepsOfSlot  = 4   // of transient storage that an inner job is handed
	stepsToSpare = 100 // which a job that takes all the gas that it can leaves for its answer
)

// leastGas is what a job costs that is refused before it begins: as much as the cheapest one that runs.
const leastGas = 21_000

// run is a job under way. It implements ipc.Host.
type run struct {
	ledger
	job     ipc.Job
	machine *ipc.Machine
	hash    lang.Value // of the transaction; NULL for a call that is none

	admitted  ipc.Admission
	marks     []lang.Mark // one before each outcall that is not taken back
	transient []ipc.Slot  // at the last outcall
}

// machines is what the calls in one repository share.
type machines struct {
	pool *ipc.Pool
	// waiting has the runs that wait for a contract of another language, by the transaction that they are
	// part of, which is their builtin.Host. If that contract calls back, the inner run goes on in the same
	// machine.
	waiting sync.Map
}

// newRun returns the run of a message. Without gas it has as much as it may.
func (l ledger) newRun(m ipc.Message) (*run, error) {
	chain, err := l.chain()
	r := &run{ledger: l, job: ipc.Job{Chain: chain, Message: m}}
	if outer, ok := l.waiting.Load(l.Host); ok && err == nil {
		r.machine, r.job.IsInner, r.job.Transient = outer.(*run).machine, true, outer.(*run).transient
		err = l.Pay(stepsOfSlot * len(r.job.Transient))
	}

	if m.Gas == 0 {
		r.job.Gas = min(chain.GasLimit, uint64(max(0, l.StepsLeft()-stepsToSpare))*GasPerStep)
	}
	return r, err
}

// finish runs the job and pays for it. Its changes are made unless it is only tried; those of a failed one
// are its nonce and its fee.
func (r *run) finish(isTried bool) (*ipc.Result, error) {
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
	gas := r.admitted.Gas // who ends it early does not learn what it has used
	if result != nil {
		gas = result.Gas
	}
	if paid := r.Pay(int((max(gas, leastGas) + GasPerStep - 1) / GasPerStep)); err == nil {
		err = paid
	}

	if err == nil && !isTried {
		err = r.apply(&result.Changes)
	}
	return result, r.endMarks(err, isTried)
}

// endMarks keeps what was done around outcalls, unless the job has failed to run or is only tried.
func (r *run) endMarks(err error, isTried bool) error {
	if len(r.marks) == 0 {
		return err
	}
	if err == nil && !isTried {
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

// serveBridge does what the bridge is asked for, and returns its answer and the steps that it took. What a
// refused call has done is left to Undo, which follows since the gate reverts.
func (r *run) serveBridge(c *ipc.Outcall) (output []byte, steps int, err error) {
	limit := int(c.Gas / GasPerStep)
	if steps = len(c.Input) / bytesPerStep; steps > limit {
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
	if steps += took; err != nil {
		return nil, steps, err
	}
	if request.onlyReads {
		r.Revert(mark)
	} else {
		took, err = r.Keep(mark)
		steps += took
	}

	output, failed := request.answer(answer)
	return output, steps + len(output)/bytesPerStep, cmp.Or(err, failed)
}
