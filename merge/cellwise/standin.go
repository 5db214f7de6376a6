package cellwise

import (
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// When a contract call is signed again, the new call is a stand-in: it replaces the original call, which is
// abandoned. A call cannot be undone, so a branch on which the original has run must not run the stand-in
// too: the author wanted the call to happen once.

// settledOtherwise is the explanation for excluding a call that was signed again to replace an earlier call,
// if the target has dropped the earlier call without knowing of this replacement (see isSettledOtherwise).
const settledOtherwise = "the call that it stands in for has been given up or signed anew here, too"

// hasOriginal reports whether the incoming transaction was signed as a replacement for a contract call that
// the target has already applied.
func (p *planner) hasOriginal(in *incomingTx) bool {
	for _, o := range originalsOf(in) {
		verdict, isDecided := p.verdictOf(o)
		if isDecided && verdict.Applied() && !p.Lacks(p.ours.ID, cellmerge.Tx{Batch: o.Batch, Index: o.Index}) {
			return true
		}
	}
	return false
}

// isSettledOtherwise examines an incoming call that was signed again to replace earlier versions of the call.
// It reports whether the target has dropped one of these versions without having seen the version that
// replaced it. The target may then have signed a replacement of its own, so a user has to decide.
func (p *planner) isSettledOtherwise(in *incomingTx) bool {
	originals := originalsOf(in)
	if len(originals) == 0 || p.IsReplay {
		return false
	}

	line := append(originals, object.Original{MarkHeight: in.span.Batch.Mark.Height, Batch: in.Batch, Index: in.Index})
	for i, o := range line[:len(line)-1] {
		verdict, isDecided := p.verdictOf(o)
		if _, knowsNext := p.verdictOf(line[i+1]); isDecided && verdict == object.VerdictDropped && !knowsNext {
			return true
		}
	}
	return false
}

func originalsOf(in *incomingTx) []object.Original {
	if in.tx.Kind != object.TransactionCall {
		return nil
	}
	return in.span.Batch.Originals()
}

// verdictOf returns the target's verdict on o, a call that was later signed again. It reads only the verdict
// tree, since the call's batch may not be stored in this repository.
func (p *planner) verdictOf(o object.Original) (object.Verdict, bool) {
	runs, err := p.ours.verdictTree.Runs(p.ctx, o.MarkHeight, o.Batch)
	p.fail(err)
	return runset.VerdictOf(runs, o.Index)
}
