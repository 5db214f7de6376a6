package merge

import (
	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/merge/edition1"
	"aergo/repo/editions"
)

// Mergers returns the merger of an edition, nil if there is none. It is the value for branch.Ledger.Mergers.
func Mergers(edition uint64) branch.Merger {
	switch edition {
	case editions.Edition1:
		return edition1.Merger{}
	case editions.Edition2, editions.Edition3, editions.Edition4:
		return cellwise.Merger{Rules: editions.Of(edition)}
	}
	return nil
}
