package dtt

import (
	"bytes"
	"slices"
)

// Build calls Planner.Build on a new Planner.
func Build(l *Lists, costs []uint32, opt Options) Tree {
	var p Planner
	return p.Build(l, costs, opt)
}

// Check calls Checker.Check on a new Checker.
func Check(l *Lists, t Tree) error {
	var c Checker
	return c.Check(l, t)
}

// Checkpoint calls Planner.Checkpoint on a new Planner.
func Checkpoint(t Tree, l *Lists, costs []uint32, opt Options) Tree {
	var p Planner
	return p.Checkpoint(t, l, costs, opt)
}

// Equal reports whether t and o have the same structure and the same claims.
func (t Tree) Equal(o Tree) bool {
	isSameClaim := func(a, b Claim) bool { return a.Unit == b.Unit && bytes.Equal(a.Value, b.Value) }
	isSameCut := func(a, b cut) bool { return a.node == b.node && slices.EqualFunc(a.claims, b.claims, isSameClaim) }
	return slices.Equal(t.nodes, o.nodes) && slices.EqualFunc(t.cuts, o.cuts, isSameCut)
}
