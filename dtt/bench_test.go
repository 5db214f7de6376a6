package dtt

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/must"
)

// load is a workload of transfers, each between two accounts, of the kind used in benchmarks of parallel
// execution.
type load struct {
	name string
	pick func(rng *rand.Rand, i int) [2]Unit
}

func loads() []load {
	zipf := zipfTable(10_000)
	return []load{
		{"free", func(_ *rand.Rand, i int) [2]Unit { return [2]Unit{Unit(2 * i), Unit(2*i + 1)} }},
		{"uniform", func(rng *rand.Rand, _ int) [2]Unit { return [2]Unit{Unit(rng.IntN(10_000)), Unit(rng.IntN(10_000))} }},
		{"zipf", func(rng *rand.Rand, _ int) [2]Unit { return [2]Unit{zipf(rng), zipf(rng)} }},
		{"hot100", func(rng *rand.Rand, _ int) [2]Unit { return [2]Unit{Unit(rng.IntN(100)), Unit(rng.IntN(100))} }},
		{"hot2", func(*rand.Rand, int) [2]Unit { return [2]Unit{0, 1} }},
		{"authors", func(rng *rand.Rand, i int) [2]Unit { return [2]Unit{Unit(i / 1000), Unit(1000 + rng.IntN(1_000_000))} }},
	}
}

// zipfTable returns a source of units with probabilities in proportion to 1/rank.
func zipfTable(n int) func(*rand.Rand) Unit {
	sums := make([]float64, n)
	sum := 0.0
	for i := range sums {
		sum += 1 / float64(i+1)
		sums[i] = sum
	}
	return func(rng *rand.Rand) Unit {
		x := rng.Float64() * sum
		low, high := 0, n-1
		for low < high {
			if mid := (low + high) / 2; sums[mid] < x {
				low = mid + 1
			} else {
				high = mid
			}
		}
		return Unit(low)
	}
}

func (l load) lists(n int) *Lists {
	rng := rand.New(rand.NewPCG(7, 7))
	var b ListBuilder
	for i := range n {
		b.Begin()
		pair := l.pick(rng, i)
		b.Add(pair[0], Write)
		b.Add(pair[1], Write)
	}
	lists, err := b.Lists()
	if err != nil {
		panic(err)
	}
	return lists
}

// tenMicroseconds returns a cost of 10 microseconds for each of n transactions, and options to match.
func tenMicroseconds(n int) ([]uint32, Options) {
	costs := make([]uint32, n)
	for i := range costs {
		costs[i] = 10
	}
	return costs, Options{MinLeaf: 20}
}

// report reports the makespan of tree for several numbers of workers, as a multiple of the lower bound. That
// bound is the larger of the work per worker and the longest chain of conflicts.
func report(b *testing.B, l *Lists, tree Tree, costs []uint32) {
	var p Planner
	p.reset(l, costs, Options{})
	chain := p.longestChain(0, l.Len())
	for _, workers := range []int{2, 8, 16} {
		bound := max(chain, tree.Work(costs)/uint64(workers))
		b.ReportMetric(float64(tree.Makespan(costs, workers))/float64(bound), fmt.Sprintf("x@%d", workers))
	}
	b.ReportMetric(float64(tree.Leaves()), "leaves")
}

func BenchmarkBuild(b *testing.B) {
	for _, l := range loads() {
		for _, n := range []int{10_000, 1_000_000} {
			b.Run(fmt.Sprintf("%s/%d", l.name, n), func(b *testing.B) {
				lists := l.lists(n)
				costs, opt := tenMicroseconds(n)
				var p Planner
				var tree Tree
				for b.Loop() {
					tree = p.Build(lists, costs, opt)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/tx")
				report(b, lists, tree, costs)
			})
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	for _, l := range loads() {
		for _, n := range []int{10_000, 1_000_000} {
			b.Run(fmt.Sprintf("%s/%d", l.name, n), func(b *testing.B) {
				lists := l.lists(n)
				costs, opt := tenMicroseconds(n)
				tree := Build(lists, costs, opt)
				var c Checker
				for b.Loop() {
					must.Do(b, c.Check(lists, tree))
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*lists.Accesses()), "ns/access")
			})
		}
	}
}

func BenchmarkLists(b *testing.B) {
	const n = 1_000_000
	var builder ListBuilder
	for b.Loop() {
		builder.Reset()
		for i := range n {
			builder.Begin()
			builder.Add(Unit(i), Write)
			builder.Add(Unit(n-i), Read)
		}
		if _, err := builder.Lists(); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*2*n), "ns/access")
}

// BenchmarkRun measures the overhead per leaf, with leaves that do no work.
func BenchmarkRun(b *testing.B) {
	barriers := make([]Tree, 1000)
	for i := range barriers {
		barriers[i] = Even(2, 2)
	}
	for _, tree := range []struct {
		name string
		Tree
	}{{"wide", Even(10_000, 10_000)}, {"barriers", Seq(barriers...)}, {"small", Even(8, 8)}} {
		for _, workers := range []int{1, 2, 16} {
			b.Run(fmt.Sprintf("%s/%d", tree.name, workers), func(b *testing.B) {
				pool := NewPool(workers)
				defer pool.Close()
				for b.Loop() {
					err := pool.Run(context.Background(), tree.Tree, func(context.Context, int, int, int) error { return nil })
					must.Do(b, err)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*tree.Leaves()), "ns/leaf")
			})
		}
	}
}

// spin computes for about 10 microseconds. It counts steps instead of watching the clock, so that time spent
// descheduled does not count as work.
func spin(sink uint64) uint64 {
	for range 12_000 {
		sink = sink*0x9e3779b97f4a7c15 + 1
	}
	return sink
}

// BenchmarkBlock runs a block of 10,000 transfers of about 10 microseconds each, building
// and checking of the tree included.
func BenchmarkBlock(b *testing.B) {
	const n = 10_000
	for _, l := range loads() {
		for _, workers := range []int{1, 2} {
			b.Run(fmt.Sprintf("%s/%d", l.name, workers), func(b *testing.B) {
				lists := l.lists(n)
				costs, opt := tenMicroseconds(n)
				pool := NewPool(workers)
				defer pool.Close()
				var p Planner
				var c Checker
				for b.Loop() {
					tree := p.Build(lists, costs, opt)
					must.Do(b, c.Check(lists, tree))
					err := pool.Run(context.Background(), tree, func(_ context.Context, _, first, count int) error {
						sink := uint64(math.MaxUint32)
						for range count {
							sink = spin(sink)
						}
						if sink == 0 {
							return errSink
						}
						return nil
					})
					must.Do(b, err)
				}
			})
		}
	}
}

var errSink = fmt.Errorf("a sum came out as 0")
