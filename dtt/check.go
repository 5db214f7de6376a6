package dtt

import (
	"errors"
	"fmt"
	"slices"
)

// ErrConflict is wrapped when a tree runs conflicting transactions in parallel.
var ErrConflict = errors.New("tree hides a conflict")

// ErrClaim is wrapped when a cut claims a value for a unit whose number is too large for the access lists.
var ErrClaim = errors.New("claim of an unknown unit")

// ErrLength is wrapped when a tree and its access lists differ in the number of transactions.
var ErrLength = errors.New("tree and access lists differ in length")

// ConflictError names two conflicting transactions that a tree runs in parallel.
type ConflictError struct {
	First, Second int // positions in block order
	Unit          Unit
	// Cut is set if the conflict involves a cut: one of the two positions is that of a cut that claims the
	// unit, rather than of a transaction that accesses it.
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

// Check calls Checker.Check on a new Checker.
func Check(l *Lists, t Tree) error {
	var c Checker
	return c.Check(l, t)
}

// Checker checks trees against access lists. It reuses its memory, 12 bytes per unit, between checks. The
// zero value is ready to use. It is not safe for concurrent use.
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

// Check returns nil if the tree orders every pair of conflicting transactions, or separates it by a cut that
// claims the unit. Otherwise it returns a *ConflictError for the first offending access, by position and then
// by unit. It returns ErrLength if the tree and the lists differ in length, and ErrClaim if a cut claims a
// unit beyond l.Units().
//
// The test is SP-order (Bender, Fineman, Gilbert and Leiserson, 2004). A transaction's mark is its position
// when the children of every P are reversed. Two transactions keep their relative order under that reversal
// exactly if their lowest common ancestor is not a P. So Check visits the accesses in block order, and tracks
// the largest mark per unit and mode: an earlier conflicting access with a larger mark runs in parallel with
// the current access. One pass suffices.
//
// In S(P(1,1),1) the transactions 0, 1 and 2 have the marks 1, 0 and 2. If 0 and 1 write the same unit,
// transaction 1 finds the mark 1 above its own, and the check fails. Transaction 2 may conflict with both.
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
		// Adding base makes these marks (see Checker.Check) larger than the marks of all earlier checks, so
		// c.units needs no clearing.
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

// prepare allocates state for the units, and resets it if the marks could overflow.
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

// prefetch loads the state of the next transactions' units into the CPU cache. No branch depends on these
// loads, so the CPU overlaps them, whereas visit would stall on each. Storing the sum keeps the compiler from
// removing the loop.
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

// mode returns the mode in which transaction i accesses u, or 0.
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
