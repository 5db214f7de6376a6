package program

import (
	"aergo/contract"
	"aergo/contract/engine"
	"aergo/contract/rule"
)

// mark is how much a call had done at a point that it can go back to.
type mark struct{ changes, events, told int }

// stepsHeld is what it costs to hold a changed row to its rules before the call is over.
const stepsHeld = 5

// Mark implements engine.Ledger.
func (w *work) Mark() engine.Mark {
	w.marks = append(w.marks, mark{len(w.changes.log), len(w.events), w.told})
	return engine.Mark(len(w.marks) - 1)
}

// Keep implements engine.Ledger. Rules such as UNIQUE are about several rows, so all that the call has changed is
// looked at. A rule that it had broken before the mark may still be mended, and is left to the end of the call.
func (w *work) Keep(m engine.Mark) (steps int, err error) {
	if since := w.marks[m].changes; since < len(w.changes.log) {
		var out contract.Outcome
		w.changes.effects(&out)
		steps = stepsHeld * len(w.changes.order)
		broken, err := w.rt.book.Hold(w.view, &out, rule.Anyone)
		if err != nil {
			return steps, err
		}
		if broken != nil && w.changes.hasChanged(broken.Key, since) {
			return steps, &engine.Refusal{Words: broken.Words}
		}
	}
	w.marks = w.marks[:m]
	return steps, nil
}

// Revert implements engine.Ledger.
func (w *work) Revert(m engine.Mark) {
	at := w.marks[m]
	w.changes.revert(at.changes)
	w.events, w.told, w.marks = w.events[:at.events], at.told, w.marks[:m]
	w.tracer.reverted(&w.stack)
}
