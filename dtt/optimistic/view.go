package optimistic

import (
	"errors"
	"fmt"

	"aergo/dtt"
)

// ErrBlocked is returned by a read of a value that an earlier transaction of the block is about to rewrite.
// The execution will be discarded and repeated, so the transaction should return immediately, with or without
// an error.
var ErrBlocked = errors.New("value is about to change")

// State gives the engine the values that a block's transactions access, each identified by a key of type K.
// Its methods are called concurrently, and must be pure functions while a block runs.
type State[K comparable, V any] interface {
	// Load returns the value of a key before the block. The engine never modifies the value.
	Load(key K) (V, error)
	// Add returns the result of applying delta, a relative change such as an increment, to value. If value is
	// itself a delta, the result is the two deltas combined. Add must be associative, and deltas to the same
	// key must commute.
	Add(value, delta V) V
	// Equal reports whether a and b are indistinguishable to every transaction.
	Equal(a, b V) bool
}

// read records the value that one execution of a transaction read from a piece of state ([dtt.Unit]), before
// the execution's own changes are applied.
type read[V any] struct {
	unit  dtt.Unit
	fresh bool // no lower transaction had changed the unit
	value V
}

// change records that one execution of a transaction has written a piece of state ([dtt.Unit]), or applied a
// delta such as an increment to it.
type change[V any] struct {
	unit  dtt.Unit
	kind  versionKind
	value V // the written value, or the delta
}

// View is the state as one execution of a transaction sees it: the state before the block, the changes of
// lower transactions so far, and its own changes. It may be used only by that execution's goroutine.
//
// A speculative execution can see a combination of values that no serial run produces. Its results, errors
// and panics are then discarded, but it must still terminate.
type View[K comparable, V any] struct {
	memory   *memory[V]
	keys     *keyTable[K]
	state    State[K, V]
	worker   int
	tx       uint32
	reads    accessLog[read[V]]
	changes  accessLog[change[V]]
	deltas   []V // scratch buffer for lookups
	blocking uint32
	err      error // the first error of this execution
}

func (v *View[K, V]) begin(tx uint32) {
	v.tx = tx
	v.blocking = noTx
	v.err = nil
	v.reads.reset()
	v.changes.reset()
}

// Worker returns the number of the worker, below Pool.Workers. No two concurrent executions have the same
// number, so it can index scratch memory.
func (v *View[K, V]) Worker() int { return v.worker }

// Read returns the value of a key. It fails with ErrBlocked, an error from State.Load, or the view's earlier
// error.
func (v *View[K, V]) Read(key K) (value V, err error) {
	u, ok := v.unit(key)
	if !ok {
		return value, v.err
	}
	i := v.changes.find(u)
	if i >= 0 && v.changes.entries[i].kind == kindWrite {
		return v.changes.entries[i].value, nil
	}
	value, err = v.readBelow(u)
	if i >= 0 && err == nil {
		value = v.state.Add(value, v.changes.entries[i].value)
	}
	return value, err
}

// readBelow returns the value that the piece of state u has after the earlier transactions of the block, and
// records the read.
func (v *View[K, V]) readBelow(u dtt.Unit) (value V, err error) {
	if i := v.reads.find(u); i >= 0 {
		return v.reads.entries[i].value, nil
	}
	s := v.memory.cell(u).read(v.tx, v.deltas)
	if s.blocking != noTx {
		v.blocking, v.err = s.blocking, ErrBlocked
		return value, v.err
	}
	if value, err = v.resolve(u, &s); err != nil {
		v.err = fmt.Errorf("unit %d: %w", u, err)
		return value, v.err
	}
	v.reads.add(u, read[V]{unit: u, fresh: s.fresh(), value: value})
	return value, nil
}

// fresh reports whether the value that was looked up is unchanged by all earlier transactions of the block.
func (s *lookup[V]) fresh() bool { return !s.found && len(s.deltas) == 0 }

// resolve computes the value of u from the lookup result s. It starts from the value that s has found, or
// else from the value before the block, and applies the commutative updates (deltas) that s lists. It retains
// the buffer of deltas for reuse.
func (v *View[K, V]) resolve(u dtt.Unit, s *lookup[V]) (value V, err error) {
	value = s.value
	if !s.found {
		if value, err = v.state.Load(v.keys.key(u)); err != nil {
			return value, err
		}
	}
	for i := len(s.deltas) - 1; i >= 0; i-- {
		value = v.state.Add(value, s.deltas[i])
	}
	v.deltas = s.deltas
	return value, nil
}

// Write sets the value of a key.
func (v *View[K, V]) Write(key K, value V) { v.change(key, kindWrite, value) }

// Delta applies a relative change, such as an increment, to a key without reading its value.
func (v *View[K, V]) Delta(key K, delta V) { v.change(key, kindDelta, delta) }

func (v *View[K, V]) change(key K, k versionKind, value V) {
	u, ok := v.unit(key)
	if !ok {
		return
	}
	i := v.changes.find(u)
	if i < 0 {
		v.changes.add(u, change[V]{unit: u, kind: k, value: value})
		return
	}
	c := &v.changes.entries[i]
	if k == kindDelta {
		c.value = v.state.Add(c.value, value) // a write stays a write, and a delta a delta
	} else {
		c.kind, c.value = k, value
	}
}

// unit returns the number of a key, and reports whether the transaction is still without error. It makes the
// transaction fail with dtt.ErrAccess if the block has more than dtt.MaxUnits keys.
func (v *View[K, V]) unit(key K) (u dtt.Unit, ok bool) {
	if v.err == nil {
		u, v.err = v.keys.unit(key)
	}
	return u, v.err == nil
}

// isStillValid reports whether a read by transaction tx would return an equal value now.
func (v *View[K, V]) isStillValid(tx uint32, r *read[V]) bool {
	s := v.memory.cell(r.unit).read(tx, v.deltas)
	if s.blocking != noTx {
		return false
	}
	if r.fresh && s.fresh() {
		return true
	}
	value, err := v.resolve(r.unit, &s)
	return err == nil && v.state.Equal(r.value, value)
}
