package merge

import (
	"aergo/branch"
	"aergo/merge/edition1"
	"aergo/merge/edition2"
)

// Mergers returns the merger of an edition, nil if there is none. It is the value for branch.Ledger.Mergers.
func Mergers(edition uint64) branch.Merger {
	switch edition {
	case 1:
		return edition1.Merger{}
	case 2:
		return edition2.Merger{}
	}
	return nil
}
