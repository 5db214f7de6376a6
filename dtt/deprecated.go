package dtt

import (
	"cmp"
	"slices"
)

// BuildReordering calls Planner.BuildReordering on a new Planner.
//
// Deprecated: use Build, which keeps the order of the block.
func BuildReordering(l *Lists, costs []uint32, opt Options) (Tree, []uint32) {
	var p Planner
	return p.BuildReordering(l, costs, opt)
}

// BuildReordering chooses an order for the transactions, and returns a tree that passes Check with
// l.Reorder(order). The order is nil if it is unchanged. Conflicting transactions keep their relative order,
// so the serial result is the same.
//
// Deprecated: use Build, which keeps the order of the block.
func (p *Planner) BuildReordering(l *Lists, costs []uint32, opt Options) (Tree, []uint32) {
	tree, order := p.Build(l, costs, opt), []uint32(nil)
	if opt.tooSmall(costs, l.Len()) {
		return tree, nil
	}
	p.reset(l, costs, opt)
	starts, w := make([]uint64, l.Len()), p.weights
	p.chains.reset(p.lists.Units())
	chain := uint64(0)
	for tx := range starts {
		end := p.chains.add(p.lists.At(tx), w.between(tx, tx+1))
		starts[tx], chain = end-w.between(tx, tx+1), max(chain, end)
	}
	// Try two orders. The first groups conflicting transactions across the whole block. The second groups
	// them only if they have the same start time.
	acrossBlock := groupByConflict(p.lists, starts, chain+1)
	byStartTime := groupByConflict(p.lists, starts, 1)
	path := tree.CriticalPath(costs)
	for _, moved := range [][]uint32{acrossBlock, byStartTime} {
		if slices.IsSorted(moved) {
			continue
		}
		lists, err := l.Reorder(moved)
		if err != nil {
			continue // unreachable: groupByConflict returns a permutation
		}
		movedCosts := make([]uint32, len(moved))
		for i, tx := range moved {
			movedCosts[i] = 1
			if int(tx) < len(costs) {
				movedCosts[i] = costs[tx]
			}
		}
		t := p.Build(lists, movedCosts, opt)
		if length := t.CriticalPath(movedCosts); length < path || length == path && t.Leaves() < tree.Leaves() {
			tree, order, path = t, moved, length
		}
	}
	return tree, order
}

// groupByConflict divides time into intervals of the given width, and orders the transactions by the interval
// in which they can start. Within an interval, transactions are adjacent if they access a common [Unit], or
// are linked by a chain of such accesses.
func groupByConflict(l *Lists, starts []uint64, width uint64) []uint32 {
	order, group := make([]uint32, l.Len()), make([]uint32, l.Len())
	for tx := range order {
		order[tx], group[tx] = uint32(tx), uint32(tx)
	}
	first := func(tx uint32) uint32 {
		for group[tx] != tx {
			group[tx] = group[group[tx]]
			tx = group[tx]
		}
		return tx
	}
	last := make([]uint32, l.Units()) // 1 more than the last transaction that accesses the unit
	slices.SortStableFunc(order, func(a, b uint32) int { return cmp.Compare(starts[a]/width, starts[b]/width) })
	for _, tx := range order {
		for _, a := range l.At(int(tx)) {
			if before := last[a.Unit()]; before > 0 && starts[before-1]/width == starts[tx]/width {
				g, h := first(before-1), first(tx)
				group[max(g, h)] = min(g, h)
			}
			last[a.Unit()] = tx + 1
		}
	}
	slices.SortStableFunc(order, func(a, b uint32) int {
		return cmp.Or(cmp.Compare(starts[a]/width, starts[b]/width), cmp.Compare(first(a), first(b)))
	})
	return order
}

// Merge collapses every subtree that costs less than leastCost into a leaf, and merges adjacent small leaves.
// Costs are as for Tree.Work.
//
// Deprecated: set Options.MinLeaf, which keeps Build from making small leaves.
func Merge(t Tree, costs []uint32, leastCost uint64) Tree {
	w := newWeights(nil, costs, t.Len())
	var merge func(n Node) Tree
	merge = func(n Node) Tree {
		if n.Kind() == Leaf || w.between(n.First(), n.First()+n.Len()) < leastCost {
			return Serial(n.Len())
		}
		var parts []Tree
		for child := range n.Children() {
			part, last := merge(child), len(parts)-1
			if last >= 0 && n.Kind() != Cut && part.Nodes() == 1 && parts[last].Nodes() == 1 &&
				(n.Kind() == Series || w.between(child.First()-parts[last].Len(), child.First()) < leastCost) {
				parts[last] = Serial(parts[last].Len() + part.Len())
			} else {
				parts = append(parts, part)
			}
		}
		switch n.Kind() {
		case Series:
			return Seq(parts...)
		case Parallel:
			return Par(parts...)
		}
		return Halves(parts[0], parts[1], n.Claims())
	}
	return merge(t.Root())
}

// Split calls Planner.Split on a new Planner.
//
// Deprecated: use Build.
func Split(t Tree, l *Lists, costs []uint32, opt Options) Tree {
	return new(Planner).Split(t, l, costs, opt)
}

// Split returns the result of Build if that has a shorter critical path than t, and otherwise t. It also
// returns t if its length differs from that of the lists.
//
// Deprecated: use Build.
func (p *Planner) Split(t Tree, l *Lists, costs []uint32, opt Options) Tree {
	if t.Len() != l.Len() {
		return t
	}
	if built := p.Build(l, costs, opt); built.CriticalPath(costs) < t.CriticalPath(costs) {
		return built
	}
	return t
}

// Balance calls Planner.Balance on a new Planner.
//
// Deprecated: use Build.
func Balance(t Tree, l *Lists, costs []uint32, opt Options) Tree {
	return new(Planner).Split(t, l, costs, opt)
}

// Balance is the same as Split.
//
// Deprecated: use Build.
func (p *Planner) Balance(t Tree, l *Lists, costs []uint32, opt Options) Tree {
	return p.Split(t, l, costs, opt)
}
