// Package runset implements set operations on runs, which are ranges of transactions of one batch.
//
// Runs are ascending if each begins at or after the end of the one before. The cost of each function depends
// on the number of runs, not of transactions. To avoid allocating for the many batches with a single run,
// results may share memory with arguments. Only Join and Extend modify their argument.
package runset

import (
	"cmp"
	"slices"
	"sort"

	"aergo/internal/lists"
	"aergo/repo/object"
)

// End returns the index that follows the last transaction in run, a range of a batch's transactions.
func End(run object.Run) uint64 { return run.First + run.Count }

// Sorted returns runs in the order of their first transaction.
func Sorted(runs []object.Run) []object.Run {
	byFirst := func(a, b object.Run) int { return cmp.Compare(a.First, b.First) }
	if slices.IsSortedFunc(runs, byFirst) {
		return slices.Clip(runs)
	}
	out := slices.Clone(runs)
	slices.SortStableFunc(out, byFirst)
	return out
}

// Overlap returns the index of a transaction that lies in two of the given ranges of transactions, if there
// is one. The ranges must be sorted.
func Overlap(runs []object.Run) (index uint64, found bool) {
	for i := 1; i < len(runs); i++ {
		if runs[i].First < End(runs[i-1]) {
			return runs[i].First, true
		}
	}
	return 0, false
}

// SubtractSorted returns the parts of runs that are not covered by the second list, have. Both lists must be
// ascending.
func SubtractSorted(runs, have []object.Run) []object.Run {
	if len(have) == 0 {
		return slices.Clip(runs)
	}
	var out []object.Run
	next := 0 // have[:next] ends before the current run
	for _, run := range runs {
		at, end := run.First, End(run)
		for next < len(have) && End(have[next]) <= at {
			next++
		}
		for i := next; i < len(have) && have[i].First < end; i++ {
			if have[i].First > at {
				out = append(out, object.Run{First: at, Count: have[i].First - at, Verdict: run.Verdict})
			}
			at = End(have[i])
		}
		if at < end {
			out = append(out, object.Run{First: at, Count: end - at, Verdict: run.Verdict})
		}
	}
	return out
}

// Merge returns the union of two sets of runs. The result is in canonical form: ascending, with adjacent runs
// of equal verdict joined. The runs in earlier must be ascending. The runs in later may be in any order, but
// must not overlap each other. A transaction in both sets gets its verdict from later.
func Merge(earlier, later []object.Run) []object.Run {
	if len(earlier) == 0 && len(later) == 1 {
		return slices.Clip(later)
	}
	later = Sorted(later)
	return Join(Sorted(slices.Concat(SubtractSorted(earlier, later), later)))
}

// Join joins adjacent ascending runs with the same verdict, in place.
func Join(runs []object.Run) []object.Run {
	out := runs[:0]
	for _, run := range runs {
		if n := len(out); n > 0 && End(out[n-1]) == run.First && out[n-1].Verdict == run.Verdict {
			out[n-1].Count += run.Count
			continue
		}
		out = append(out, run)
	}
	return out
}

// From drops the leading ranges of transactions ([object.Run]) that lie entirely before the transaction with
// the given index, and returns the remaining ranges. The ranges must be ascending.
func From(runs []object.Run, index uint64) []object.Run {
	return runs[sort.Search(len(runs), func(i int) bool { return End(runs[i]) > index }):]
}

// VerdictOf returns the verdict of one transaction among ascending runs.
func VerdictOf(runs []object.Run, index uint64) (object.Verdict, bool) {
	if from := From(runs, index); len(from) > 0 && from[0].First <= index {
		return from[0].Verdict, true
	}
	return 0, false
}

// Subtract returns the parts of runs that are not covered by the second list, named have. The first list must
// be ascending. The second list may be in any order, and its runs may overlap.
func Subtract(runs, have []object.Run) []object.Run {
	return SubtractSorted(runs, Union(have))
}

// Union returns the transactions in runs, which may be in any order and may overlap, as ascending runs
// without verdicts.
func Union(runs []object.Run) []object.Run {
	if len(runs) == 1 && runs[0].Verdict == 0 {
		return slices.Clip(runs)
	}
	var out []object.Run
	for _, run := range Sorted(runs) {
		if n := len(out); n > 0 && run.First <= End(out[n-1]) {
			out[n-1].Count = max(End(out[n-1]), End(run)) - out[n-1].First
			continue
		}
		out = append(out, object.Run{First: run.First, Count: run.Count})
	}
	return out
}

// Intersect returns the parts of runs that within covers, in the order of runs.
func Intersect(runs []object.Run, within object.Run) []object.Run {
	var out []object.Run
	for _, run := range runs {
		first, end := max(run.First, within.First), min(End(run), End(within))
		if first < end {
			out = append(out, object.Run{First: first, Count: end - first, Verdict: run.Verdict})
		}
	}
	return out
}

// Clip is like [Intersect], but runs must be ascending. It uses binary search to skip the runs that do not
// overlap the given range.
func Clip(runs []object.Run, within object.Run) []object.Run {
	runs = From(runs, within.First)
	n := sort.Search(len(runs), func(i int) bool { return runs[i].First >= End(within) })
	return Intersect(runs[:n], within)
}

// Split divides the ranges in runs wherever a range of the second argument starts or ends. runs must be
// ascending.
func Split(runs, at []object.Run) []object.Run {
	if len(at) == 0 {
		return runs
	}
	var out []object.Run
	for _, run := range runs {
		inside := Clip(at, run)
		outside := SubtractSorted([]object.Run{run}, inside)
		for i := range inside {
			inside[i].Verdict = run.Verdict
		}
		out = append(out, Sorted(append(inside, outside...))...)
	}
	return out
}

// Count returns the number of transactions in runs.
func Count(runs []object.Run) uint64 {
	return lists.Sum(runs, func(run object.Run) uint64 { return run.Count })
}

// Only returns the runs that have the verdict v.
func Only(runs []object.Run, v object.Verdict) []object.Run {
	return lists.Filter(runs, func(run object.Run) bool { return run.Verdict == v })
}
