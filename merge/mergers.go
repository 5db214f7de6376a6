package merge

import (
	"aergo/branch"
	"aergo/merge/edition1"
	"aergo/merge/edition2"
)

// Mergers returns what compares the two sides of a merge by the rules of an edition, nil if there is none.
// It is what branch.Ledger.Mergers is set to.
func Mergers(edition uint64) branch.Merger {
	switch edition {
	case 1:
		return edition1.Merger{}
	case 2:
		return edition2.Merger{}
	}
	return nil
}
