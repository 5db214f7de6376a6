package dtt

import (
	"cmp"
	"slices"
)

// cutEvent is a point in the depth-first traversal at which the marks of some transactions are shifted. A
// mark is the number by which Checker.Check compares the order of transactions. The shift applies only to the
// pieces of state ([Unit]) whose values a [Cut] node claims, that is, states in advance.
//
// Marks are assigned as if a cut were a [Parallel] node, so its two halves are numbered in reverse order. For
// the claimed pieces of state the halves run in sequence, so the reversal is undone. In a cut with halves of
// 2 and 3 transactions, the marks are 3 4 and 0 1 2. Shifting the left half by -3 and the right half by +2
// restores 0 1 and 2 3 4.
type cutEvent struct {
	node  uint32 // the event happens just before this node
	phase phase
	cut   uint32 // index in Tree.cuts
}

type phase uint8

// The phases in which a traversal passes a [Cut] node. Events at the same node are processed in this order.
const (
	leaveCut phase = iota // after the right half
	crossCut              // between the halves
	enterCut              // before the left half
)

// cutEvents returns the points at which a traversal of the tree enters each cut node, crosses from its left
// child to its right child, and leaves it. They are in traversal order.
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

// shift returns the amount, modulo 2^32, that the event adds to the marks (see [Checker.Check]) of each
// [Unit] for which the event's cut has a [Claim].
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

// applyCutEvent shifts the marks (see [Checker.Check]) of each [Unit] for which the event's cut has a
// [Claim]. Between the cut's halves it also records a write of each such unit with the given mark, so that no
// transaction parallel to the cut can access the unit. It returns the first unit for which that write
// conflicts, or the constant none.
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

// cutEventsOf returns the events of the [Cut] nodes that have a [Claim] for u.
func (t Tree) cutEventsOf(u Unit) []cutEvent {
	return slices.DeleteFunc(t.cutEvents(), func(at cutEvent) bool {
		_, claims := slices.BinarySearchFunc(t.cuts[at.cut].claims, u, func(c Claim, u Unit) int { return cmp.Compare(c.Unit, u) })
		return !claims
	})
}

// transactionAt returns the position of the transaction whose mark for the unit u is h, or -1 if there is
// none.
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

// cutAt finds the [Cut] node for which applyCutEvent records a write of u with the mark h (see
// [Checker.Check]). It returns the position of the first transaction in that node's right half, or -1 if
// there is no such node.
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
