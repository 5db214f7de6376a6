package cellwise

import (
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// A call that was signed again is a stand-in for its original, which is given up. A call cannot be undone, so
// a branch on which the original has run must not run the stand-in too: the author wanted the call to happen
// once.

// settledOtherwise is the text of the exclusion for a stand-in that waits because of isSettledOtherwise.
const settledOtherwise = "the call that it stands in for has been given up or signed anew here, too"

// hasOriginal reports whether the target has applied a call that the transaction stands in for.
func (p *planner) hasOriginal(in *incomingTx) bool {
	for _, o := range originalsOf(in) {
		verdict, isDecided := p.verdictOf(o)
		if isDecided && verdict.Applied() && !p.Lacks(p.ours.ID, cellmerge.Tx{Batch: o.Batch, Index: o.Index}) {
			return true
		}
	}
	return false
}

// isSettledOtherwise reports whether the target has given up an earlier version of a call that was signed
// again, without knowing the version that replaced it. The target may then have signed a replacement of its
// own, so a user has to decide.
func (p *planner) isSettledOtherwise(in *incomingTx) bool {
	originals := originalsOf(in)
	if len(originals) == 0 || p.isReplay() {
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

// verdictOf returns the target's verdict on an original. It reads only the verdict tree, since the batch may
// not be stored here.
func (p *planner) verdictOf(o object.Original) (object.Verdict, bool) {
	runs, err := p.ours.verdictTree.Runs(p.ctx, o.MarkHeight, o.Batch)
	p.fail(err)
	return runset.VerdictOf(runs, o.Index)
}
