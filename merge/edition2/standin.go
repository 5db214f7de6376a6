package edition2

import (
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// A call that was signed again stands in for its original, which is given up with it. Nothing takes a call
// back, so a branch on which the original has run must not run the new one: what its author wanted happens
// once.

// settledOtherwise are the words of a stand-in that waits because of isSettledOtherwise.
const settledOtherwise = "the call that it stands in for has been given up or signed anew here, too"

// hasOriginal says whether the target has done a call that a transaction stands in for.
func (p *planner) hasOriginal(in *incoming) bool {
	for _, o := range originalsOf(in) {
		verdict, isDecided := p.verdictOf(o)
		if isDecided && verdict.Applied() && !p.Lacks(p.ours.ID, cellmerge.Tx{Batch: o.Batch, Index: o.Index}) {
			return true
		}
	}
	return false
}

// isSettledOtherwise says whether the target has given up a call without knowing of the one that stands in
// for it here. It may have another stand-in then, so somebody has to decide.
func (p *planner) isSettledOtherwise(in *incoming) bool {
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

func originalsOf(in *incoming) []object.Original {
	if !in.isCall() {
		return nil
	}
	return in.span.Batch.Originals()
}

// verdictOf returns the target's verdict on an original. It asks the account alone: the batch need not be
// here.
func (p *planner) verdictOf(o object.Original) (object.Verdict, bool) {
	runs, err := p.ours.account.Runs(p.ctx, o.MarkHeight, o.Batch)
	p.fail(err)
	return runset.VerdictOf(runs, o.Index)
}
