package vm

import (
	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/table/execution"
)

// mark is a savepoint: the lengths of a call's undo log and events at one point.
type mark struct{ changes, events, eventBytes int }

// stepsPerCheckedRow is the cost of checking one changed row against its rules before the call ends.
const stepsPerCheckedRow = 5

// Mark implements lang.Ledger.
func (w *callState) Mark() lang.Mark {
	w.marks = append(w.marks, mark{len(w.changes.log), len(w.events), w.eventBytes})
	return lang.Mark(len(w.marks) - 1)
}

// Keep implements lang.Ledger: it keeps the changes made since the savepoint m. Rules such as UNIQUE involve
// several rows, so Keep checks them against all of the call's changes. A rule that was already broken before
// the savepoint may still be satisfied later, so it is checked only at the end of the call.
func (w *callState) Keep(m lang.Mark) (steps int, err error) {
	if since := w.marks[m].changes; since < len(w.changes.log) {
		if steps, err = w.enforceRulesSince(since); err != nil {
			return steps, err
		}
	}
	w.marks = w.marks[:m]
	return steps, nil
}

// enforceRulesSince refuses the changes after a position in the undo log, if they violate a rule.
func (w *callState) enforceRulesSince(since int) (steps int, err error) {
	steps = stepsPerCheckedRow * len(w.changes.order)
	broken, err := w.firstViolation(w.changes.order)
	if broken == nil || err != nil {
		return steps, err
	}

	// If two rows break a rule together, the violation may name the row that was changed before the
	// savepoint.
	if !w.changes.hasChanged(broken.Key, since) {
		steps *= 2
		if before, err := w.firstViolation(w.changes.rowsAt(since)); before != nil || err != nil {
			return steps, err
		}
	}
	return steps, &lang.Refusal{Words: broken.Words}
}

// firstViolation returns the first rule that changed rows break, nil for none.
func (w *callState) firstViolation(rows []*stagedRow) (*rule.Violation, error) {
	var out execution.Outcome
	addEffects(&out, rows)
	return w.rt.enforcer.Enforce(w.view, &out, rule.Anyone)
}

// Revert implements lang.Ledger.
func (w *callState) Revert(m lang.Mark) {
	at := w.marks[m]
	w.changes.revert(at.changes)
	w.events, w.eventBytes, w.marks = w.events[:at.events], at.eventBytes, w.marks[:m]
	w.tracer.traceRevert(&w.callStack)
}
