package runset

import (
	"slices"

	"aergo/repo/object"
)

// Has reports whether the transaction with the given index in its batch lies in one of runs, which are ranges
// of such indexes. The ranges may be in any order.
func Has(runs []object.Run, index uint64) bool {
	return slices.ContainsFunc(runs, func(run object.Run) bool { return index >= run.First && index-run.First < run.Count })
}

// ByBatch returns, for each batch, the ranges of its transactions that are listed in items. The ranges of a
// batch are in the same order as in items.
func ByBatch(items []object.Selection) map[object.Hash][]object.Run {
	runs := map[object.Hash][]object.Run{}
	for _, s := range items {
		runs[s.Batch] = append(runs[s.Batch], object.Run{First: s.First, Count: s.Count})
	}
	return runs
}

// Set holds transactions by batch, as ascending runs.
type Set map[object.Hash][]object.Run

// SetOf returns the transactions that items select.
func SetOf(items []object.Selection) Set {
	s := ByBatch(items)
	for batch, runs := range s {
		s[batch] = Union(runs)
	}
	return s
}

// Has reports whether s has a transaction.
func (s Set) Has(batch object.Hash, index uint64) bool {
	_, has := VerdictOf(s[batch], index)
	return has
}

// Extend appends s, a range of a batch's transactions, to items. If s directly follows the last range in
// items, Extend lengthens that range in place instead.
func Extend(items []object.Selection, s object.Selection) []object.Selection {
	if n := len(items); n > 0 && items[n-1].Batch == s.Batch && items[n-1].First+items[n-1].Count == s.First {
		items[n-1].Count += s.Count
		return items
	}
	return append(items, s)
}

// Without returns items minus the transactions that are also selected in others. It keeps the order of items.
func Without(items, others []object.Selection) []object.Selection {
	var rest []object.Selection
	named := SetOf(others)
	for _, s := range items {
		for _, run := range SubtractSorted([]object.Run{{First: s.First, Count: s.Count}}, From(named[s.Batch], s.First)) {
			rest = append(rest, object.Selection{Batch: s.Batch, First: run.First, Count: run.Count})
		}
	}
	return rest
}
