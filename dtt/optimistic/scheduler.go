package optimistic

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// phase is the status of the current attempt to execute a transaction. Each attempt is called an incarnation.
type phase uint64

const (
	ready     phase = iota // may be executed
	executing              // is being executed by a worker
	executed               // may be validated
	aborting               // is being aborted, or waits for a lower transaction to be executed
)

// progress packs two numbers into one word, for compare-and-swap: which attempt (incarnation) at executing a
// transaction is current, and that attempt's phase.
type progress uint64

func newProgress(p phase, incarnation uint32) progress {
	return progress(uint64(incarnation)<<2 | uint64(p))
}

func (p progress) phase() phase        { return phase(p & 3) }
func (p progress) incarnation() uint32 { return uint32(p >> 2) }

// task is the execution or validation of one incarnation of a transaction.
type task struct {
	job         job
	tx          uint32
	incarnation uint32
}

type job uint8

const (
	idle job = iota
	execution
	validation
)

// slot is the scheduling state of a transaction. It fills a cache line.
type slot struct {
	progress   atomic.Uint64
	mu         sync.Mutex // guards dependents and the transition to executed
	dependents uint32     // first of the transactions that wait for this transaction, or noTx
	next       uint32     // link in the list of dependents that this transaction is in, or noTx
	_          [40]byte
}

// scheduler is the collaborative scheduler of the Block-STM paper. Two counters give the next transaction to
// execute and the next to validate, and are rewound when a change invalidates earlier work. The block is
// finished when both have passed the end and no worker holds a task.
type scheduler struct {
	slots []slot
	count uint32

	toExecute  counter
	toValidate counter
	rewinds    counter // number of times that either counter was rewound
	active     counter
	floor      counter // all transactions below this position have been executed at least once
	window     counter // how far above the floor to execute, in 1/windowSteps transactions
	minWindow  int64
	finished   atomic.Bool

	mu       sync.Mutex
	wake     sync.Cond
	sleepers atomic.Int32
}

// Speculation is limited to a window above the lowest transaction that has never been executed. If that
// transaction is slow, or its worker is descheduled, work far ahead of it is probably wasted. The window
// adapts like that of TCP: it grows by a step for each completed transaction and halves on each abort. In a
// block where each transaction depends on its predecessor, the window shrinks until few workers compete with
// the worker that makes progress.
const (
	initialWindow = 16 * windowSteps // window steps per worker
	windowSteps   = 4                // window steps per transaction
)

// counter is an atomic integer on its own cache line.
type counter struct {
	atomic.Int64
	_ [56]byte
}

func (s *scheduler) begin(n, workers int) {
	if cap(s.slots) < n {
		s.slots = make([]slot, n)
	}
	s.slots, s.count = s.slots[:n], uint32(n)
	for i := range s.slots {
		x := &s.slots[i]
		x.progress.Store(uint64(newProgress(ready, 0)))
		x.dependents, x.next = noTx, noTx
	}
	for _, c := range []*counter{&s.toExecute, &s.toValidate, &s.rewinds, &s.active, &s.floor} {
		c.Store(0)
	}
	s.window.Store(int64(workers) * initialWindow)
	s.minWindow = int64(workers+1) / 2 * windowSteps
	s.finished.Store(n == 0)
	s.wake.L = &s.mu
}

func (s *scheduler) progress(tx uint32) progress { return progress(s.slots[tx].progress.Load()) }

func (s *scheduler) set(tx uint32, p progress) { s.slots[tx].progress.Store(uint64(p)) }

func (s *scheduler) transition(tx uint32, from, to progress) bool {
	return s.slots[tx].progress.CompareAndSwap(uint64(from), uint64(to))
}

// next waits for a task. It returns an idle task when the block is finished.
func (s *scheduler) next() task {
	for spins := 0; !s.finished.Load(); {
		var t task
		switch s.available() {
		case validation:
			t = s.nextValidation()
		case execution:
			t = s.nextExecution()
		default:
			s.checkFinished()
			s.park(spins)
			spins++
		}
		if t.job != idle {
			return t
		}
	}
	return task{}
}

// available returns the kind of work that may be available. Validation has priority.
func (s *scheduler) available() job {
	execute, n := s.toExecute.Load(), int64(s.count)
	if s.toValidate.Load() < min(execute, n) {
		return validation
	}
	if execute < min(n, s.floor.Load()+s.window.Load()/windowSteps) {
		return execution
	}
	return idle
}

func (s *scheduler) nextExecution() task {
	s.active.Add(1)
	if tx := s.toExecute.Add(1) - 1; tx < int64(s.count) {
		if t := s.incarnate(uint32(tx)); t.job != idle {
			return t
		}
	}
	s.active.Add(-1)
	return task{}
}

func (s *scheduler) nextValidation() task {
	s.active.Add(1)
	if tx := s.toValidate.Add(1) - 1; tx < int64(s.count) {
		if p := s.progress(uint32(tx)); p.phase() == executed {
			return task{validation, uint32(tx), p.incarnation()}
		}
	}
	s.active.Add(-1)
	return task{}
}

// incarnate returns the task of executing tx, or an idle task if tx is not ready.
func (s *scheduler) incarnate(tx uint32) task {
	p := s.progress(tx)
	if p.phase() == ready && s.transition(tx, p, newProgress(executing, p.incarnation())) {
		return task{execution, tx, p.incarnation()}
	}
	return task{}
}

// addDependency suspends an execution that has read an estimate, the placeholder for a value that the aborted
// transaction blocking is expected to write again. The execution waits until that transaction has run again,
// and the worker's task is released. addDependency returns false if that transaction has already run again.
func (s *scheduler) addDependency(t task, blocking uint32) bool {
	b := &s.slots[blocking]
	b.mu.Lock()
	if s.progress(blocking).phase() == executed {
		b.mu.Unlock()
		return false
	}
	s.set(t.tx, newProgress(aborting, t.incarnation))
	s.slots[t.tx].next = b.dependents
	b.dependents = t.tx
	b.mu.Unlock()
	s.active.Add(-1)
	return true
}

// finishExecution marks one execution (incarnation) of a transaction as finished, and resumes the
// transactions that wait for it. It returns the worker's next task, which is the zero task if there is none.
// wroteNew is set if the execution changed a value (a [dtt.Unit]) that the transaction's previous execution
// did not change. All later transactions must then be validated again.
func (s *scheduler) finishExecution(t task, wroteNew bool) task {
	x := &s.slots[t.tx]
	x.mu.Lock()
	s.set(t.tx, newProgress(executed, t.incarnation))
	first := x.dependents
	x.dependents = noTx
	x.mu.Unlock()
	s.raiseFloor()
	s.resume(first)
	if s.toValidate.Load() > int64(t.tx) {
		if !wroteNew {
			return task{validation, t.tx, t.incarnation}
		}
		s.rewind(&s.toValidate, t.tx)
	}
	s.active.Add(-1)
	return task{}
}

// raiseFloor advances s.floor past the transactions that have been executed. s.floor is the start of the
// window in which transactions may run speculatively. The window grows by one for each transaction that
// s.floor passes.
func (s *scheduler) raiseFloor() {
	raised := false
	for {
		floor := s.floor.Load()
		if floor == int64(s.count) || s.progress(uint32(floor)).phase() != executed {
			break
		}
		if s.floor.CompareAndSwap(floor, floor+1) {
			s.window.Add(1)
			raised = true
		}
	}
	if raised {
		s.wakeAll()
	}
}

// halveWindow halves the speculation window, down to its minimum.
func (s *scheduler) halveWindow() {
	have := s.window.Load()
	s.window.CompareAndSwap(have, max(s.minWindow, have/2))
}

// resume makes waiting transactions ready to execute again. They form a linked list that starts at tx.
func (s *scheduler) resume(tx uint32) {
	lowest := tx
	for tx != noTx {
		next := s.slots[tx].next
		s.setReady(tx)
		lowest = min(lowest, tx)
		tx = next
	}
	if lowest != noTx {
		s.rewind(&s.toExecute, lowest)
	}
}

// setReady marks a transaction whose execution is being aborted as ready to run again, and increments its
// attempt number (incarnation).
func (s *scheduler) setReady(tx uint32) {
	s.set(tx, newProgress(ready, s.progress(tx).incarnation()+1))
}

// abort marks an executed incarnation as aborting. It returns false if another worker already did.
func (s *scheduler) abort(t task) bool {
	return s.transition(t.tx, newProgress(executed, t.incarnation), newProgress(aborting, t.incarnation))
}

// finishValidation ends a validation and returns the worker's next task, which may be idle.
func (s *scheduler) finishValidation(t task, aborted bool) task {
	if aborted {
		s.halveWindow()
		s.setReady(t.tx)
		s.rewind(&s.toValidate, t.tx+1)
		if s.toExecute.Load() > int64(t.tx) {
			if next := s.incarnate(t.tx); next.job != idle {
				return next
			}
		}
	}
	s.active.Add(-1)
	return task{}
}

// rewind lowers c, the index of the next transaction to execute or to validate, to tx if c is higher.
func (s *scheduler) rewind(c *counter, tx uint32) {
	for {
		have := c.Load()
		if have <= int64(tx) || c.CompareAndSwap(have, int64(tx)) {
			break
		}
	}
	s.rewinds.Add(1)
	s.wakeAll()
}

// checkFinished finishes the block if no task is available and no worker holds a task. The counters are not
// read atomically, but a worker rewinds only while it holds a task, and increments rewinds before releasing
// it. So a rewind between the loads shows up in either active or rewinds.
func (s *scheduler) checkFinished() {
	rewinds, n := s.rewinds.Load(), int64(s.count)
	if s.toExecute.Load() >= n && s.toValidate.Load() >= n && s.active.Load() == 0 && s.rewinds.Load() == rewinds {
		s.finish()
	}
}

// finish makes all workers stop after their current task.
func (s *scheduler) finish() {
	s.finished.Store(true)
	s.wakeAll()
}

// spins is the number of times an idle worker polls before it sleeps.
const spins = 256

// park yields the processor or, after enough spins, sleeps until a task may be available.
func (s *scheduler) park(spun int) {
	if spun < spins {
		runtime.Gosched()
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sleepers.Add(1)
	defer s.sleepers.Add(-1)
	// No wake-up is lost: this worker registers before it checks for tasks, and a worker that creates a task
	// checks for sleepers afterwards.
	for s.available() == idle && !s.finished.Load() {
		if s.active.Load() == 0 {
			return // no other worker is left to send a wake-up
		}
		s.wake.Wait()
	}
}

func (s *scheduler) wakeAll() {
	if s.sleepers.Load() == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wake.Broadcast()
}
