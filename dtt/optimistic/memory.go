package optimistic

import (
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"aergo/dtt"
)

// versionKind says how the value that one transaction wrote to a piece of state ([dtt.Unit]) relates to the
// values that earlier transactions wrote there.
type versionKind uint8

const (
	kindWrite    versionKind = iota // replaces the lower versions
	kindDelta                       // is added to the lower versions
	kindEstimate                    // unknown: its transaction is about to run again
)

// version is one transaction's change to a piece of state ([dtt.Unit]).
type version[V any] struct {
	tx          uint32
	incarnation uint32 // the incarnation of tx that made the change
	kind        versionKind
	value       V // the written value, or the delta
}

// cell holds the values that the block's transactions have written to one [dtt.Unit], at most one version for
// each transaction.
type cell[V any] struct {
	mu       sync.Mutex
	touched  atomic.Bool  // set once there are versions, so that most reads need no lock
	versions []version[V] // sorted by transaction, at most one each
}

// linearProbes is the number of versions of a value that countBelow tries from the end before it uses binary
// search. A running transaction nearly always needs one of the last versions.
const linearProbes = 8

// countBelow returns the number of versions that were written by transactions before tx in the block. c.mu
// must be held.
func (c *cell[V]) countBelow(tx uint32) int {
	n := len(c.versions)
	for range linearProbes {
		if n == 0 || c.versions[n-1].tx < tx {
			return n
		}
		n--
	}
	return sort.Search(n, func(i int) bool { return c.versions[i].tx >= tx })
}

// lookup is the result of reading a [dtt.Unit] on behalf of one transaction: the latest value written before
// that transaction, and the deltas to apply to that value.
type lookup[V any] struct {
	value    V      // valid only if found
	found    bool   // if false, the base is the value before the block
	deltas   []V    // to apply to the base, latest first
	blocking uint32 // the transaction whose estimate blocks the read, or noTx
}

// noTx is the position that means "no transaction".
const noTx = ^uint32(0)

// read returns the value of c's piece of state ([dtt.Unit]) as transaction tx sees it: the latest write by an
// earlier transaction, and the deltas, such as increments, made since that write. It collects the deltas in
// buf.
func (c *cell[V]) read(tx uint32, buf []V) lookup[V] {
	s := lookup[V]{deltas: buf[:0], blocking: noTx}
	if !c.touched.Load() {
		return s
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := c.countBelow(tx) - 1; i >= 0; i-- {
		v := &c.versions[i]
		switch v.kind {
		case kindWrite:
			s.value, s.found = v.value, true
			return s
		case kindDelta:
			s.deltas = append(s.deltas, v.value)
		default:
			s.blocking = v.tx
			return s
		}
	}
	return s
}

// put stores v, the value that one transaction has written to this cell, replacing any earlier version by the
// same transaction. It reports whether there was no earlier version.
func (c *cell[V]) put(v version[V]) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := c.countBelow(v.tx)
	if i < len(c.versions) && c.versions[i].tx == v.tx {
		c.versions[i] = v
		return false
	}
	c.versions = slices.Insert(c.versions, i, v)
	c.touched.Store(true)
	return true
}

// estimate marks the version of the cell that the transaction tx has written as an estimate: the transaction
// will run again and probably rewrite that version, so readers must wait.
func (c *cell[V]) estimate(tx uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := c.countBelow(tx); i < len(c.versions) && c.versions[i].tx == tx {
		c.versions[i].kind = kindEstimate
	}
}

// drop removes the version of the cell that the transaction tx has written, unless it was written by the
// given incarnation.
func (c *cell[V]) drop(tx, incarnation uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := c.countBelow(tx); i < len(c.versions) && c.versions[i].tx == tx && c.versions[i].incarnation != incarnation {
		c.versions = slices.Delete(c.versions, i, i+1)
	}
}

// clear removes all versions. It retains their storage unless that is unusually large.
func (c *cell[V]) clear() {
	c.touched.Store(false)
	clear(c.versions)
	c.versions = c.versions[:0]
	if cap(c.versions) > 1<<10 {
		c.versions = nil
	}
}

const (
	pageBits  = 12
	pageCells = 1 << pageBits
)

// memory is the multi-version store of the values that a block's transactions write. It has a [cell] for each
// [dtt.Unit] of data, in pages that are allocated on first use.
type memory[V any] struct {
	pages [dtt.MaxUnits / pageCells]atomic.Pointer[[pageCells]cell[V]]
}

// cell returns the [cell] that holds the versions of u, which must be below dtt.MaxUnits.
func (m *memory[V]) cell(u dtt.Unit) *cell[V] {
	at := &m.pages[u>>pageBits]
	page := at.Load()
	if page == nil {
		at.CompareAndSwap(nil, new([pageCells]cell[V]))
		page = at.Load()
	}
	return &page[u&(pageCells-1)]
}
