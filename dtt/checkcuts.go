package dtt

import (
	"cmp"
	"slices"
)

// cutEvent is a point in the depth-first traversal at which a cut shifts the marks of the units it claims.
//
// Marks treat a cut like a P, with its halves reversed. For claimed units the halves are in sequence, so the
// reversal is undone. In a cut with halves of 2 and 3 transactions, the marks are 3 4 and 0 1 2. Shifting the
// left half by -3 and the right half by +2 restores 0 1 and 2 3 4.
type cutEvent struct {
	node  uint32 // the event happens just before this node
	phase phase
	cut   uint32 // index in Tree.cuts
}

type phase uint8

// The phases of a cut. Events at the same node are processed in this order.
const (
	leaveCut phase = iota // after the right half
	crossCut              // between the halves
	enterCut              // before the left half
)

// cutEvents returns the events of all cuts in traversal order.
func (t Tree) cutEvents() []cutEvent {
	if len(t.cuts) == 0 {
		return nil
	}
	events := make([]cutEvent, 0, 3*len(t.cuts))
	for k := range t.cuts {
		c := &t.cuts[k]
		events = append(events,
			cutEvent{c.node, enterCut, uint32(k)},
			cutEvent{t.right(c), crossCut, uint32(k)},
			cutEvent{t.nodes[c.node].end, leaveCut, uint32(k)},
		)
	}
	slices.SortFunc(events, func(a, b cutEvent) int {
		return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.phase, b.phase), cmp.Compare(a.cut, b.cut))
	})
	return events
}

// shift returns the amount, modulo 2^32, that an event adds to the marks (see Checker.Check) of the units
// that its cut claims.
func (t Tree) shift(at cutEvent) uint32 {
	c := &t.cuts[at.cut]
	left, right := t.nodes[c.node+1].count, t.nodes[t.right(c)].count
	switch at.phase {
	case enterCut:
		return -right
	case crossCut:
		return right + left
	}
	return -left
}

// applyCutEvent shifts the marks (see Checker.Check) of the units that a cut claims. Between the cut's halves
// it also records a write of each such unit with the given mark, so that no transaction parallel to the cut
// can access the unit. It returns the first unit for which that write conflicts, or the constant none.
func (c *Checker) applyCutEvent(t Tree, at cutEvent, mark uint32) uint32 {
	shift := t.shift(at)
	for _, claim := range t.cuts[at.cut].claims {
		sum := &c.shifts[claim.Unit]
		*sum += shift
		if at.phase != crossCut {
			continue
		}
		if c.visit([]Access{access(claim.Unit, Write)}, mark+*sum, nil) >= 0 {
			return uint32(claim.Unit)
		}
	}
	return none
}

// cutEventsOf returns the events of the cuts that claim u.
func (t Tree) cutEventsOf(u Unit) []cutEvent {
	return slices.DeleteFunc(t.cutEvents(), func(at cutEvent) bool {
		_, claims := slices.BinarySearchFunc(t.cuts[at.cut].claims, u, func(c Claim, u Unit) int { return cmp.Compare(c.Unit, u) })
		return !claims
	})
}

// transactionAt returns the transaction whose mark (see Checker.Check) for unit u is h, or -1.
func (t Tree) transactionAt(u Unit, marks []uint32, h uint32) int {
	events, shift := t.cutEventsOf(u), uint32(0)
	for i := range t.nodes {
		for len(events) > 0 && events[0].node == uint32(i) {
			shift += t.shift(events[0])
			events = events[1:]
		}
		n := &t.nodes[i]
		if from := marks[i] + shift; n.kind == Leaf && h-from < n.count {
			return int(n.first + h - from)
		}
	}
	return -1
}

// cutAt returns the position of the cut for which applyCutEvent records a write of unit u with the mark h, or
// -1.
func (t Tree) cutAt(u Unit, marks []uint32, h uint32) int {
	shift := uint32(0)
	for _, at := range t.cutEventsOf(u) {
		shift += t.shift(at)
		if at.phase == crossCut && marks[at.node]+shift == h {
			return int(t.nodes[at.node].first)
		}
	}
	return -1
}
