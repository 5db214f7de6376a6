package index

import (
	"bytes"
	"slices"
)

func compareEntries(a, b entry) int { return bytes.Compare(a.bytes, b.bytes) }

// iterate returns an iterator over a sorted list of entries.
func iterate(all []entry) entryIterator {
	return func() (entry, error) {
		if len(all) == 0 {
			return entry{}, nil
		}
		e := all[0]
		all = all[1:]
		return e, nil
	}
}

// iterateFrom is like iterate, but starts at the first entry that is not less than least.
func iterateFrom(all []entry, least []byte) entryIterator {
	at, _ := slices.BinarySearchFunc(all, entry{bytes: least}, compareEntries)
	return iterate(all[at:])
}

// mergeRuns merges two sorted sequences of index entries. An entry that is in both sequences was added by one
// and removed by the other, so it is omitted.
func mergeRuns(a, b entryIterator) entryIterator {
	runs := [2]entryIterator{a, b}
	var heads [2]entry
	used := [2]bool{true, true}
	return func() (entry, error) {
		for {
			for i, next := range runs {
				if !used[i] {
					continue
				}
				var err error
				if heads[i], err = next(); err != nil {
					return entry{}, err
				}
				used[i] = false
			}

			order := -1
			switch {
			case heads[0].bytes == nil:
				order = 1
			case heads[1].bytes != nil:
				order = compareEntries(heads[0], heads[1])
			}
			used = [2]bool{order <= 0, order >= 0}
			if order != 0 {
				return heads[max(order, 0)], nil
			}
		}
	}
}

// mergeAllRuns is like mergeRuns, but merges any number of sorted runs. runs must not be empty.
func mergeAllRuns(runs []entryIterator) entryIterator {
	if len(runs) == 1 {
		return runs[0]
	}
	return mergeRuns(mergeAllRuns(runs[:len(runs)/2]), mergeAllRuns(runs[len(runs)/2:]))
}

// mergeLists merges two sorted slices of index entries, as mergeRuns merges two iterators.
func mergeLists(a, b []entry) []entry {
	all := make([]entry, 0, len(a)+len(b))
	next := mergeRuns(iterate(a), iterate(b))
	for e, _ := next(); e.bytes != nil; e, _ = next() { // iterators over lists cannot fail
		all = append(all, e)
	}
	return all
}
