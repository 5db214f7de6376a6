package optimistic

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"

	"aergo/dtt"
)

// ErrNoResult is returned when results are requested without a preceding successful run.
var ErrNoResult = errors.New("no block has run to its end")

// Execute runs the transaction at position tx on a view. It must be a deterministic function of the values it
// reads. It may be called many times for a transaction, on any worker, but never concurrently. The last call
// counts, so it can store an outcome in a slot indexed by tx. An error fails the whole block; a transaction
// that is merely rejected should change nothing and return nil.
type Execute[K comparable, V any] func(ctx context.Context, tx int, view *View[K, V]) error

// Engine runs one block at a time. It reuses its memory: about 140 bytes per transaction and 32 per piece of
// state ([dtt.Unit]), allocated in pages, plus the values read and written.
//
// Reading a piece of state takes time proportional to the number of deltas, such as increments, that were
// applied to it since the last write.
type Engine[K comparable, V any] struct {
	state     State[K, V]
	keys      *keyTable[K]
	memory    memory[V]
	scheduler scheduler
	records   []atomic.Pointer[record[V]] // by transaction: its last incarnation
	workers   []worker[K, V]
	ran       int  // transactions whose versions are in memory
	complete  bool // the last run succeeded
}

// record holds the reads and changes of an incarnation, that is, one execution of a transaction. It is
// immutable, because a validating worker may still be reading it after the next incarnation has replaced it.
type record[V any] struct {
	reads   []read[V]
	changes []change[V]
	err     error
}

// worker is the private state of a worker, padded to avoid false sharing.
type worker[K comparable, V any] struct {
	view    View[K, V]
	reads   arena[read[V]]
	changes arena[change[V]]
	records arena[record[V]]
	_       [64]byte
}

// New returns an engine for the given state, which may change between blocks.
func New[K comparable, V any](state State[K, V]) *Engine[K, V] {
	return &Engine[K, V]{state: state, keys: newKeyTable[K]()}
}

// Run runs a block of n transactions on the workers of a pool. If transactions fail, it returns the error of
// the first in block order, as a serial run would; a panic becomes a *dtt.PanicError. Once ctx is done no
// execution begins, and the error wraps ctx.Err().
func (e *Engine[K, V]) Run(ctx context.Context, pool *dtt.Pool, n int, execute Execute[K, V]) error {
	e.clear()
	if n < 0 || n > dtt.MaxTransactions {
		return fmt.Errorf("block of %d transactions: %w", n, dtt.ErrAccess)
	}
	e.begin(n, pool.Workers())
	err := pool.Run(ctx, dtt.Even(pool.Workers(), pool.Workers()), func(ctx context.Context, _, at, count int) error {
		for i := range count {
			if err := e.work(ctx, &e.workers[at+i], execute); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("optimistic run of %d transactions: %w", n, err)
	}
	for tx := range e.records[:n] {
		if err := e.records[tx].Load().err; err != nil {
			return fmt.Errorf("transaction %d: %w", tx, err)
		}
	}
	e.complete = true
	return nil
}

// clear forgets the last block.
func (e *Engine[K, V]) clear() {
	for tx := range e.records[:e.ran] {
		if r := e.records[tx].Swap(nil); r != nil {
			for i := range r.changes {
				e.memory.cell(r.changes[i].unit).clear()
			}
		}
	}
	for i := range e.workers {
		w := &e.workers[i]
		w.reads.reset()
		w.changes.reset()
		w.records.reset()
		clear(w.view.deltas)
	}
	e.keys.reset()
	e.ran, e.complete = 0, false
}

func (e *Engine[K, V]) begin(n, workers int) {
	e.scheduler.begin(n, workers)
	if len(e.records) < n {
		e.records = make([]atomic.Pointer[record[V]], n)
	}
	if len(e.workers) != workers {
		e.workers = make([]worker[K, V], workers)
	}
	for i := range e.workers {
		v := &e.workers[i].view
		v.memory, v.keys, v.state, v.worker = &e.memory, e.keys, e.state, i
	}
	e.ran = n
}

// work performs tasks until the block is finished. If it fails, it stops the other workers too.
func (e *Engine[K, V]) work(ctx context.Context, w *worker[K, V], execute Execute[K, V]) (err error) {
	t := task{}
	defer func() {
		if p := recover(); p != nil { // a method of the State panicked
			err = newPanicError(t.tx, p)
		}
		e.scheduler.finish()
	}()
	for t = e.scheduler.next(); t.job != idle; {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if t.job == execution {
			t = e.execute(ctx, w, t, execute)
		} else {
			t = e.validate(w, t)
		}
		if t.job == idle {
			t = e.scheduler.next()
		}
	}
	return nil
}

// execute makes one attempt to run a transaction (an incarnation, in Block-STM's terms). It returns the
// worker's next task, or the zero task if there is none.
func (e *Engine[K, V]) execute(ctx context.Context, w *worker[K, V], t task, execute Execute[K, V]) task {
	v := &w.view
	for {
		v.begin(t.tx)
		err := call(ctx, execute, v)
		if v.blocking == noTx {
			if v.err == nil {
				v.err = err
			}
			return e.scheduler.finishExecution(t, e.publish(w, t))
		}
		if e.scheduler.addDependency(t, v.blocking) {
			return task{}
		}
	}
}

// call executes a transaction and turns a panic into an error.
func call[K comparable, V any](ctx context.Context, execute Execute[K, V], v *View[K, V]) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = newPanicError(v.tx, p)
		}
	}()
	return execute(ctx, int(v.tx), v)
}

func newPanicError(tx uint32, value any) error {
	return &dtt.PanicError{First: int(tx), Count: 1, Value: value, Stack: debug.Stack()}
}

// publish makes the results of the current execution (incarnation) of t's transaction visible, in place of
// the values and the record from its previous execution. It reports whether the current execution changed a
// [dtt.Unit] that the previous execution did not. A failed execution publishes no changes.
func (e *Engine[K, V]) publish(w *worker[K, V], t task) (wroteNew bool) {
	v := &w.view
	if v.err != nil {
		v.changes.reset()
	}
	for i := range v.changes.entries {
		c := &v.changes.entries[i]
		added := e.memory.cell(c.unit).put(version[V]{tx: t.tx, incarnation: t.incarnation, kind: c.kind, value: c.value})
		wroteNew = wroteNew || added
	}
	if last := e.records[t.tx].Load(); last != nil {
		for i := range last.changes {
			e.memory.cell(last.changes[i].unit).drop(t.tx, t.incarnation)
		}
	}
	r := w.records.alloc(record[V]{reads: w.reads.copy(v.reads.entries), changes: w.changes.copy(v.changes.entries), err: v.err})
	e.records[t.tx].Store(r)
	return wroteNew
}

// validate aborts one execution of a transaction (an incarnation) if its reads would now return other values.
// It returns the worker's next task, which may be the idle task.
func (e *Engine[K, V]) validate(w *worker[K, V], t task) task {
	r := e.records[t.tx].Load()
	valid := true
	for i := 0; i < len(r.reads) && valid; i++ {
		valid = w.view.isStillValid(t.tx, &r.reads[i])
	}
	aborted := !valid && e.scheduler.abort(t)
	if aborted {
		for i := range r.changes {
			e.memory.cell(r.changes[i].unit).estimate(t.tx)
		}
	}
	return e.scheduler.finishValidation(t, aborted)
}

// arena allocates entries that never move and are freed all at once.
type arena[T any] struct{ block []T }

const arenaBlock = 1 << 10

// copy returns a copy of from in the arena.
func (a *arena[T]) copy(from []T) []T {
	a.reserve(len(from))
	start := len(a.block)
	a.block = append(a.block, from...)
	return a.block[start:len(a.block):len(a.block)]
}

// alloc returns a pointer to a copy of x in the arena.
func (a *arena[T]) alloc(x T) *T {
	a.reserve(1)
	a.block = append(a.block, x)
	return &a.block[len(a.block)-1]
}

// reserve ensures capacity for n more entries. Each new block of memory is at least twice as large as the
// last, so after a few runs a single block suffices.
func (a *arena[T]) reserve(n int) {
	if len(a.block)+n > cap(a.block) {
		a.block = make([]T, 0, max(arenaBlock, 2*cap(a.block), n))
	}
}

func (a *arena[T]) reset() {
	clear(a.block)
	a.block = a.block[:0]
}
