package chain

import (
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/branch/runset"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// verdictMap holds the verdict of each transaction by its index. It is the reference model for runs.
type verdictMap map[uint64]object.Verdict

func verdictMapOf(runs []object.Run) verdictMap {
	m := verdictMap{}
	for _, run := range runs {
		for i := run.First; i < runset.End(run); i++ {
			m[i] = run.Verdict
		}
	}
	return m
}

// runs returns the verdicts as canonical runs.
func (m verdictMap) runs() []object.Run {
	var indices []uint64
	for i := range m {
		indices = append(indices, i)
	}
	slices.Sort(indices)
	var out []object.Run
	for _, i := range indices {
		if n := len(out); n > 0 && runset.End(out[n-1]) == i && out[n-1].Verdict == m[i] {
			out[n-1].Count++
			continue
		}
		out = append(out, object.Run{First: i, Count: 1, Verdict: m[i]})
	}
	return out
}

// randomRuns returns n runs in ascending order, some of which are adjacent.
func randomRuns(rng *rand.Rand, n int, span uint64) []object.Run {
	var out []object.Run
	at := uint64(0)
	for range n {
		at += rng.Uint64N(2) * rng.Uint64N(span)
		count := 1 + rng.Uint64N(span)
		out = append(out, object.Run{First: at, Count: count, Verdict: object.Verdict(rng.IntN(5))})
		at += count
	}
	return out
}

func shuffled(rng *rand.Rand, runs []object.Run) []object.Run {
	out := slices.Clone(runs)
	rng.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

func equalModels(t *testing.T, what string, got []object.Run, want verdictMap) {
	t.Helper()
	if !slices.Equal(runset.Join(slices.Clone(got)), want.runs()) {
		t.Fatalf("%s gives %v, want %v", what, got, want.runs())
	}
}

// Each operation on runs gives the same result as the operation on their individual transactions.
func TestRunOperationsMatchSingleTransactions(t *testing.T) {
	rng := random.New(t)
	for range 3000 {
		a, b := randomRuns(rng, rng.IntN(8), 6), randomRuns(rng, rng.IntN(8), 6)
		ma, mb := verdictMapOf(a), verdictMapOf(b)
		without, merged, union := verdictMap{}, verdictMap{}, verdictMap{}
		for i, v := range ma {
			if _, ok := mb[i]; !ok {
				without[i] = v
			}
			merged[i], union[i] = v, 0
		}
		for i, v := range mb {
			merged[i], union[i] = v, 0
		}
		equalModels(t, "subtractRuns", runset.SubtractSorted(a, b), without)
		equalModels(t, "SubtractRuns", runset.Subtract(a, append(shuffled(rng, b), b...)), without)
		equalModels(t, "UnionRuns", runset.Union(append(shuffled(rng, a), b...)), union)
		if got := runset.Merge(a, shuffled(rng, b)); !slices.Equal(got, merged.runs()) {
			t.Fatalf("runset.Merge(%v, %v) = %v, want the canonical %v", a, b, got, merged.runs())
		}
		if got := runset.Count(a); got != uint64(len(ma)) {
			t.Fatalf("runset.Count(%v) = %d", a, got)
		}
		within := object.Run{First: rng.Uint64N(30), Count: 1 + rng.Uint64N(20)}
		inside := verdictMap{}
		for i, v := range ma {
			if i >= within.First && i < runset.End(within) {
				inside[i] = v
			}
		}
		equalModels(t, "ClipRuns", runset.Clip(a, within), inside)
		equalModels(t, "IntersectRuns", runset.Sorted(runset.Intersect(shuffled(rng, a), within)), inside)
		for i := range uint64(40) {
			if v, ok := runset.VerdictOf(a, i); ok != hasVerdict(ma, i) || v != ma[i] {
				t.Fatalf("runset.VerdictOf(%v, %d) = %v, %v", a, i, v, ok)
			}
		}
		if _, twice := runset.Overlap(runset.Sorted(append(slices.Clone(a), b...))); twice != (len(ma)+len(mb) != len(merged)) {
			t.Fatalf("overlap of %v and %v is %v", a, b, twice)
		}
	}
}

func hasVerdict(m verdictMap, i uint64) bool { _, ok := m[i]; return ok }

func TestSpansCutRunsAtTheirBoundaries(t *testing.T) {
	rng := random.New(t)
	for range 300 {
		runs := randomRuns(rng, 1+rng.IntN(6), 3*verdictSpan)
		var all []object.Run
		last := -1
		splitSpans(shuffled(rng, runs), func(span uint64, part []object.Run) {
			if int(span) <= last || len(part) == 0 {
				t.Fatalf("span %d with %d runs after span %d", span, len(part), last)
			}
			last = int(span)
			if part[0].First/verdictSpan != span || (runset.End(part[len(part)-1])-1)/verdictSpan != span {
				t.Fatalf("span %d gets %v", span, part)
			}
			all = append(all, part...)
		})
		if !slices.Equal(runset.Join(all), runset.Join(slices.Clone(runs))) {
			t.Fatalf("%v becomes %v", runs, all)
		}
	}
}

// The cost of operations on runs does not depend on the number of transactions in them.
func TestRunsOfManyTransactionsAreCheap(t *testing.T) {
	huge := []object.Run{{First: 0, Count: object.MaxBatchItems}}
	if left := runset.SubtractSorted(huge, []object.Run{{First: 5, Count: 1}}); len(left) != 2 ||
		runset.Count(left) != object.MaxBatchItems-1 {
		t.Errorf("left %v", left)
	}
	if v, ok := runset.VerdictOf(huge, object.MaxBatchItems-1); !ok || v != object.VerdictApplied {
		t.Error("the last has no verdict")
	}
}
