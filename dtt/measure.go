package dtt

import (
	"cmp"
	"slices"

	"aergo/internal/minheap"
)

// weights holds the prefix sums of transaction costs. In the zero value every transaction costs 1.
type weights struct {
	sums []uint64 // sums[i] is the cost of the transactions before i
}

// newWeights returns the running totals of the costs of n transactions, reusing the memory of sums. A missing
// cost counts as 1.
func newWeights(sums []uint64, costs []uint32, n int) weights {
	if costs == nil {
		return weights{}
	}
	sums = append(slices.Grow(sums[:0], n+1), 0)
	sum := uint64(0)
	for i := range n {
		if i < len(costs) {
			sum += uint64(costs[i])
		} else {
			sum++
		}
		sums = append(sums, sum)
	}
	return weights{sums}
}

// between returns the cost of the transactions [a, b).
func (w weights) between(a, b int) uint64 {
	if w.sums == nil {
		return uint64(b - a)
	}
	return w.sums[b] - w.sums[a]
}

// slice returns the costs of the transactions [a, b), with these transactions renumbered from 0.
func (w weights) slice(a, b int) weights {
	if w.sums == nil {
		return w
	}
	return weights{w.sums[a : b+1]}
}

func (w weights) of(n *node) uint64 { return w.between(int(n.first), int(n.first+n.count)) }

// Work returns the total cost of the transactions, which is the running time on one worker. Costs are indexed
// by position; a missing cost counts as 1.
func (t Tree) Work(costs []uint32) uint64 { return newWeights(nil, costs, t.Len()).between(0, t.Len()) }

// CriticalPath returns the running time on unlimited workers: the sum over the children of a series node, and
// the maximum over the children of a parallel node or cut. Costs are as for Work.
func (t Tree) CriticalPath(costs []uint32) uint64 {
	return t.criticalPath(newWeights(nil, costs, t.Len()))
}

func (t Tree) criticalPath(w weights) uint64 {
	if len(t.nodes) == 0 {
		return 0
	}
	return t.criticalPaths(w)[0]
}

// criticalPaths returns the critical path of each node.
func (t Tree) criticalPaths(w weights) []uint64 {
	times := make([]uint64, len(t.nodes))
	for i := len(t.nodes) - 1; i >= 0; i-- {
		n := &t.nodes[i]
		if n.kind == Leaf {
			times[i] = w.of(n)
			continue
		}
		for c := uint32(i) + 1; c < n.end; c = t.nodes[c].end {
			if n.kind == Series {
				times[i] += times[c]
			} else {
				times[i] = max(times[i], times[c])
			}
		}
	}
	return times
}

// Makespan simulates a run on the given number of workers, at least one, and returns its duration. An idle
// worker takes the first ready leaf in block order, and scheduling takes no time. The result is at most twice
// the optimum (Graham, 1966). Costs are as for Work.
func (t Tree) Makespan(costs []uint32, workers int) uint64 {
	return newPlan(t).makespan(newWeights(nil, costs, t.Len()), workers)
}

func (p plan) makespan(w weights, workers int) uint64 {
	t := p.Tree
	if len(t.nodes) == 0 {
		return 0
	}
	s := schedule{plan: p, pending: make([]uint32, len(t.nodes))}
	s.ready.Less = cmp.Less[uint32]
	s.open(0)
	running := minheap.Heap[event]{Less: func(a, b event) bool { return a.time < b.time || a.time == b.time && a.leaf < b.leaf }}
	now := uint64(0)
	for free := max(workers, 1); ; {
		for free > 0 && len(s.ready.Items) > 0 {
			leaf := s.ready.Pop()
			running.Push(event{now + w.of(&t.nodes[leaf]), leaf})
			free--
		}
		if len(running.Items) == 0 {
			return now
		}
		done := running.Pop()
		now = done.time
		free++
		s.done(done.leaf)
	}
}

// event records the time at which a leaf of the transaction tree finishes in a simulated run.
type event struct {
	time uint64
	leaf uint32
}

// schedule tracks which leaves of a transaction tree are ready to run, while the tree's execution is
// simulated.
type schedule struct {
	plan
	pending []uint32 // the unfinished children of each open P or cut
	ready   minheap.Heap[uint32]
}

func (s *schedule) open(i uint32) {
	for s.nodes[i].kind == Series {
		i++
	}
	if s.nodes[i].kind == Leaf {
		s.ready.Push(i)
		return
	}
	children := s.children(i)
	s.pending[i] = uint32(len(children))
	for _, c := range children {
		s.open(c)
	}
}

func (s *schedule) done(i uint32) {
	for {
		p := s.links[i].parent
		if p == none {
			return
		}
		if s.nodes[p].kind == Series {
			if next := s.nodes[i].end; next != s.nodes[p].end {
				s.open(next)
				return
			}
		} else {
			s.pending[p]--
			if s.pending[p] > 0 {
				return
			}
		}
		i = p
	}
}
