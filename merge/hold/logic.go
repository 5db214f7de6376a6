package hold

import (
	"errors"
	"maps"
	"slices"

	"aergo/internal/hint"
	"aergo/merge/cellwise"
	"aergo/table/execution"
)

// holdLogicFailures holds the writes on which the target's merge logic has failed, so that it is not asked
// about them. For a cell these are all incoming writes: holding the last would only put the one before it to
// the logic. If the logic has asked to stop, the merge is refused instead.
func (r *round) holdLogicFailures() {
	failures := r.LogicFailures()
	if len(failures) == 0 {
		return
	}
	claims := slices.SortedFunc(maps.Keys(failures), compareClaims)
	r.refusal = r.findStop(claims)
	if r.refusal != nil {
		return
	}

	theirs := newSuspects(r.incoming(nil), r.mayHold)
	for _, at := range claims {
		writes := theirs.byTx[at.Tx]
		if at.Row != "" {
			writes, _ = theirs.inCells(&Fault{Rows: []string{at.Row}, Fields: []string{at.Field}})
		}
		for _, c := range writes {
			r.hold(c, cell{at.Row, at.Field}.explain(failures[at].Error()))
		}
	}
	if !r.hasChanged {
		r.refusal = failures[claims[0]]
	}
}

// StopHint is the advice for a merge that merge logic has stopped.
const StopHint = "nothing was merged; correct the rows that the merge logic rejects, or let their changes wait and merge the rest: " +
	"add --hold-failed to aergo merge, pull, push or sync"

// findStop returns the first failure by which merge logic stops the merge, or nil.
//
// A conflict that is listed already stops nothing. Otherwise one merge that let it wait would block every
// later merge of the same branches, and every pull from the origin that lists it.
func (r *round) findStop(claims []cellwise.Claim) error {
	if r.HoldsFailed {
		return nil
	}
	isListed, err := r.sourceHasJudged()
	if err != nil {
		return err
	}

	for _, at := range claims {
		failure := r.LogicFailures()[at]
		isNew := !r.past.Lacks(r.Target(), at.Tx) && (at.Row != "" || !isListed)
		if isNew && errors.Is(failure, execution.ErrResolverStops) {
			return hint.With(failure, StopHint)
		}
	}
	return nil
}

// sourceHasJudged reports whether the source has left out transactions of the target. The logic is not asked
// about their cells again, but about the rules that they break. A local branch without merge logic does not
// count, since it would be a way around the logic.
func (r *round) sourceHasJudged() (bool, error) {
	if r.sides.IsReplay || len(r.LackedBy(r.Source(), r.Target())) == 0 {
		return false, nil
	}
	if r.Retry != RetrySameBranch {
		return true, nil
	}
	logic, err := r.ledger.MergeLogic(r.ctx, r.sides.Source, r.sides.Source.Branch)
	return logic != nil, err
}
