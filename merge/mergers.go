package merge

import (
	"aergo/branch"
	"aergo/merge/edition1"
)

// Mergers returns what compares the two sides of a merge by the rules of an edition, nil if there is none.
// It is what branch.Ledger.Mergers is set to.
func Mergers(edition uint64) branch.Merger {
	if edition == 1 || edition == 2 {
		return edition1.Merger{}
	}
	return nil
}
