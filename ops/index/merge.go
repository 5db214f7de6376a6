package index

import (
	"bytes"
	"slices"
)

func compareEntries(a, b entry) int { return bytes.Compare(a.bytes, b.bytes) }

// listed returns the entries of an ascending list.
func listed(all []entry) entries {
	return func() (entry, error) {
		if len(all) == 0 {
			return entry{}, nil
		}
		e := all[0]
		all = all[1:]
		return e, nil
	}
}

// listedFrom returns those of them that are not below some bytes.
func listedFrom(all []entry, least []byte) entries {
	at, _ := slices.BinarySearchFunc(all, entry{bytes: least}, compareEntries)
	return listed(all[at:])
}

// merged returns the entries of two runs in one. What both have has come in one and gone in the other, and is
// left out.
func merged(a, b entries) entries {
	runs := [2]entries{a, b}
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
			if used = [2]bool{order <= 0, order >= 0}; order != 0 {
				return heads[max(order, 0)], nil
			}
		}
	}
}

// mergedAll is merged for one run or more.
func mergedAll(runs []entries) entries {
	if len(runs) == 1 {
		return runs[0]
	}
	return merged(mergedAll(runs[:len(runs)/2]), mergedAll(runs[len(runs)/2:]))
}

// mergedLists is merged for lists.
func mergedLists(a, b []entry) []entry {
	all := make([]entry, 0, len(a)+len(b))
	next := merged(listed(a), listed(b))
	for e, _ := next(); e.bytes != nil; e, _ = next() { // lists do not fail
		all = append(all, e)
	}
	return all
}
