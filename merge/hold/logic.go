package hold

import (
	"cmp"
	"maps"
	"slices"

	"aergo/merge/cellwise"
	"aergo/repo/object"
)

// holdLogicFailures holds the writes on which the target's merge logic has failed, so that it is not asked
// about them. For a cell these are all incoming writes: holding the last would only put the one before it to
// the logic.
func (r *round) holdLogicFailures() {
	failures := r.LogicFailures()
	if len(failures) == 0 {
		return
	}
	claims := slices.SortedFunc(maps.Keys(failures), func(a, b cellwise.Claim) int {
		return cmp.Or(a.Tx.Compare(b.Tx), cmp.Compare(a.Row, b.Row), cmp.Compare(a.Field, b.Field))
	})
	theirs := newSuspects(r.incoming(nil), r.mayHold)
	for _, at := range claims {
		writes := theirs.byTx[at.Tx]
		if at.Row != "" {
			writes, _ = theirs.inCells(&Fault{Rows: []string{at.Row}, Fields: []string{at.Field}})
		}
		cause := object.HoldCause{Reason: object.ReasonHeld, Row: at.Row, Field: at.Field, Words: shorten(failures[at].Error())}
		for _, c := range writes {
			r.hold(c, entry{HoldCause: cause})
		}
	}
	if !r.hasChanged {
		r.refusal = failures[claims[0]]
	}
}
