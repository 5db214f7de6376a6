package diagram

import (
	"aergo/internal/minheap"
	"aergo/repo"
)

// Shift is the period in which one worker runs one leaf of a block's transaction tree. Times are in cost
// units since the start of the block.
type Shift struct {
	Leaf       *repo.ScheduleNode
	Worker     int
	Start, End uint64
}

// Shifts simulates running the transaction tree on the given number of workers. It returns a [Shift] for each
// leaf, which says which worker runs the leaf and when, in order of start time. As in dtt.Tree.Makespan, a
// free worker always takes the first ready leaf in block order. If several workers are free, the
// lowest-numbered worker takes it.
func Shifts(root *repo.ScheduleNode, workers int) []Shift {
	var shifts []Shift
	var ready taskHeap
	ready.Less = func(a, b task) bool { return a.leaf.First < b.leaf.First }
	ready.schedule(root, func() {})
	running := make([]*task, max(workers, 1))
	ends := make([]uint64, len(running))
	for now := uint64(0); ; {
		next := -1
		for w := range running {
			if running[w] == nil && len(ready.Items) > 0 {
				t := ready.Pop()
				running[w], ends[w] = &t, now+t.leaf.Cost
				shifts = append(shifts, Shift{t.leaf, w, now, ends[w]})
			}
			if running[w] != nil && (next < 0 || ends[w] < ends[next] || ends[w] == ends[next] && running[w].leaf.First < running[next].leaf.First) {
				next = w
			}
		}
		if next < 0 {
			return shifts
		}
		now = ends[next]
		running[next].done()
		running[next] = nil
	}
}

// task is a leaf of a transaction tree that is ready to run.
type task struct {
	leaf *repo.ScheduleNode
	done func()
}

// taskHeap is a heap of tasks: the first in block order comes out first.
type taskHeap struct{ minheap.Heap[task] }

// schedule queues the leaves of n that can run first, and arranges for done to be called when all leaves of n
// have run.
func (q *taskHeap) schedule(n *repo.ScheduleNode, done func()) {
	switch {
	case len(n.Children) == 0:
		q.Push(task{n, done})
	case n.Kind == "series":
		var next func(i int)
		next = func(i int) {
			if i == len(n.Children) {
				done()
				return
			}
			q.schedule(&n.Children[i], func() { next(i + 1) })
		}
		next(0)
	default:
		left := len(n.Children)
		for i := range n.Children {
			q.schedule(&n.Children[i], func() {
				left--
				if left == 0 {
					done()
				}
			})
		}
	}
}
