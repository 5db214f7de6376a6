package dtt

import (
	"errors"
	"fmt"
	"slices"
)

// ErrConflict is wrapped when a tree runs conflicting transactions in parallel.
var ErrConflict = errors.New("tree hides a conflict")

// ErrClaim is wrapped when a tree has a [Claim] about a [Unit] whose number is larger than any in the access
// lists.
var ErrClaim = errors.New("claim of an unknown unit")

// ErrLength is wrapped when a tree and its access lists differ in the number of transactions.
var ErrLength = errors.New("tree and access lists differ in length")

// ConflictError names two conflicting transactions that a tree runs in parallel.
type ConflictError struct {
	First, Second int // positions in block order
	Unit          Unit
	// Cut is set if First or Second is the position of a Cut node that states the value of Unit in advance
	// (see [Claim]), rather than the position of a transaction that accesses Unit.
	Cut bool
}

func (e *ConflictError) Error() string {
	if e.Cut {
		return fmt.Sprintf("transactions %d and %d run in parallel, but a cut at one of them claims unit %d", e.First, e.Second, e.Unit)
	}
	return fmt.Sprintf("transactions %d and %d run in parallel, but conflict on unit %d", e.First, e.Second, e.Unit)
}

// Unwrap returns ErrConflict.
func (e *ConflictError) Unwrap() error { return ErrConflict }

// Checker checks transaction trees against access lists. Between checks it reuses its memory, which is 12
// bytes for each piece of state ([Unit]). The zero value is ready to use. It is not safe for concurrent use.
type Checker struct {
	units  []maxMarks
	shifts []uint32 // by unit: mark correction from the enclosing cuts that claim it
	marks  []uint32 // by node
	base   uint32   // upper bound on the marks of earlier checks

	fetched uint32 // the units of transactions before this position have been prefetched
	sum     uint32
}

// maxMarks holds, for each mode, the largest mark among the transactions that have accessed a unit so far.
// [Checker.Check] defines a transaction's mark.
type maxMarks struct{ read, delta, write uint32 }

// Check returns nil if every pair of transactions that conflict at a [Unit] of data either runs in sequence
// in the tree, or is separated by a [Cut] node that states the unit's value in advance (claims it). Otherwise
// it returns a *ConflictError for the first offending access, by position and then by unit. It returns
// ErrLength if the tree and the access lists differ in length, and ErrClaim if a cut claims a unit beyond
// l.Units().
//
// The test is SP-order (Bender, Fineman, Gilbert and Leiserson, 2004). An S is a node whose children run in
// sequence, and a P is a node whose children run in parallel. A transaction's mark is its position when the
// children of every P are reversed. Two transactions keep their relative order under that reversal exactly if
// their lowest common ancestor is not a P. So Check visits the accesses in block order, and tracks the
// largest mark per unit and access mode: an earlier conflicting access with a larger mark runs in parallel
// with the current access. One pass suffices.
//
// In S(P(1,1),1), where each 1 is a leaf of one transaction, the transactions 0, 1 and 2 have the marks 1, 0
// and 2. If 0 and 1 write the same unit, transaction 1 finds the mark 1 above its own, and the check fails.
// Transaction 2 may conflict with both.
//
// For the units that it claims, a cut acts as an S with a write between its halves. For all other units it
// acts as a P.
func (c *Checker) Check(l *Lists, t Tree) error {
	if t.Len() != l.Len() {
		return fmt.Errorf("tree of %d for access lists of %d transactions: %w", t.Len(), l.Len(), ErrLength)
	}
	if t.Nodes() <= 1 {
		return nil // a single leaf is serial
	}
	for i := range t.cuts {
		claims := t.cuts[i].claims
		if u := claims[len(claims)-1].Unit; int(u) >= l.Units() {
			return fmt.Errorf("cut claims unit %d of %d: %w", u, l.Units(), ErrClaim)
		}
	}
	c.prepare(l)
	var shifts []uint32
	if t.Cuts() > 0 {
		if len(c.shifts) < len(c.units) {
			c.shifts = make([]uint32, len(c.units))
		}
		shifts = c.shifts
	}
	c.fetched = 0
	c.marks = t.reversedPositions(c.marks)
	marks, events := c.marks, t.cutEvents()
	for i := range t.nodes {
		for len(events) > 0 && events[0].node == uint32(i) {
			if bad := c.applyCutEvent(t, events[0], c.base+1+marks[i]); bad != none {
				return c.conflictError(l, t, marks, int(t.nodes[i].first), access(Unit(bad), Write))
			}
			events = events[1:]
		}
		leaf := &t.nodes[i]
		if leaf.kind != Leaf {
			continue
		}
		// A mark is the number by which Checker.Check compares the order of transactions. Adding c.base makes
		// the marks of this check larger than the marks of all earlier checks, so c.units needs no clearing.
		mark := c.base + 1 + marks[i]
		for tx := leaf.first; tx < leaf.first+leaf.count; tx, mark = tx+1, mark+1 {
			if tx >= c.fetched {
				c.prefetch(l, tx)
			}
			if bad := c.visit(l.At(int(tx)), mark, shifts); bad >= 0 {
				return c.conflictError(l, t, marks, int(tx), l.At(int(tx))[bad])
			}
		}
	}
	for _, last := range events {
		c.applyCutEvent(t, last, 0)
	}
	c.base += uint32(t.Len())
	return nil
}

// prepare allocates state for each [Unit] in l. It resets existing state if the marks (see [Checker.Check]),
// which grow from check to check, could overflow.
func (c *Checker) prepare(l *Lists) {
	if len(c.units) < l.Units() {
		c.units, c.base = make([]maxMarks, l.Units()), 0
	} else if c.base > MaxTransactions {
		clear(c.units)
		c.base = 0
	}
}

const (
	fetchUnits = 1 << 16 // fewer units fit in the CPU cache anyway
	fetchAhead = 32      // number of transactions to prefetch at a time
)

// prefetch loads into the CPU cache the checker's state for each [Unit] that the next transactions access. No
// conditional jump depends on these loads, so the CPU overlaps them, whereas the method visit would stall on
// each load. Storing the sum keeps the compiler from removing the loop.
func (c *Checker) prefetch(l *Lists, tx uint32) {
	c.fetched = none
	if l.Units() < fetchUnits {
		return
	}
	end := min(tx+fetchAhead, uint32(l.Len()))
	sum := uint32(0)
	for _, a := range l.accesses[l.starts[tx]:l.starts[end]] {
		sum += c.units[a.Unit()].write
	}
	c.fetched, c.sum = end, sum
}

// visit records a transaction's accesses. It returns the index of the first access that conflicts with an
// earlier, parallel transaction, or -1.
func (c *Checker) visit(run []Access, mark uint32, shifts []uint32) int {
	for i, a := range run {
		s := &c.units[a.Unit()]
		mark := mark
		if shifts != nil {
			mark += shifts[a.Unit()]
		}
		switch a.Mode() {
		case Read:
			if max(s.delta, s.write) > mark {
				return i
			}
			s.read = max(s.read, mark)
		case Delta:
			if max(s.read, s.write) > mark {
				return i
			}
			s.delta = max(s.delta, mark)
		default:
			if max(s.read, s.delta, s.write) > mark {
				return i
			}
			s.write = mark
		}
	}
	return -1
}

// conflictError builds the error for bad, a conflicting access by transaction tx or by the cut before tx. The
// other party to the conflict is the transaction or cut with the largest conflicting mark (see
// Checker.Check). conflictError resets the checker.
func (c *Checker) conflictError(l *Lists, t Tree, marks []uint32, tx int, bad Access) error {
	s := c.units[bad.Unit()]
	largest := s.write
	if bad.Mode().Conflicts(Read) {
		largest = max(largest, s.read)
	}
	if bad.Mode().Conflicts(Delta) {
		largest = max(largest, s.delta)
	}
	h := largest - c.base - 1
	c.units, c.shifts, c.base = nil, nil, 0
	first := t.transactionAt(bad.Unit(), marks, h)
	found := &ConflictError{First: first, Second: tx, Unit: bad.Unit()}
	firstMode, secondMode := l.mode(first, bad.Unit()), l.mode(tx, bad.Unit())
	switch {
	case firstMode == 0 || !firstMode.Conflicts(bad.Mode()):
		found.Cut = true
		found.First = t.cutAt(bad.Unit(), marks, h)
	case secondMode == 0 || !firstMode.Conflicts(secondMode):
		found.Cut = true
	}
	return found
}

// mode returns the mode, such as read or write, in which transaction i accesses the piece of state u, or 0 if
// it does not access u.
func (l *Lists) mode(i int, u Unit) Mode {
	if i < 0 {
		return 0
	}
	for _, a := range l.At(i) {
		if a.Unit() == u {
			return a.Mode()
		}
	}
	return 0
}

// reversedPositions returns, for each node, the position of its first transaction when the children of every
// parallel node and cut are reversed. It reuses memory.
func (t Tree) reversedPositions(memory []uint32) []uint32 {
	at := slices.Grow(memory[:0], len(t.nodes))[:len(t.nodes)]
	at[0] = 0
	for i := range t.nodes {
		n := &t.nodes[i]
		if n.kind == Leaf {
			continue
		}
		done := uint32(0) // transactions of the children so far
		for c := uint32(i) + 1; c < n.end; c = t.nodes[c].end {
			count := t.nodes[c].count
			if n.kind == Series {
				at[c] = at[i] + done
			} else {
				at[c] = at[i] + n.count - done - count
			}
			done += count
		}
	}
	return at
}
