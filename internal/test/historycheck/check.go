package historycheck

import (
	"fmt"
	"slices"
)

// fault is a result of the implementation under test that the recorded history of edits does not allow.
type fault struct{ kind, message string }

func faultAt(kind string, row, field int, format string, args ...any) *fault {
	return &fault{kind, fmt.Sprintf("row %d, field %d: ", row, field) + fmt.Sprintf(format, args...)}
}

// eachCell calls check for the cells of a branch until it finds a fault. Deleted rows have no fields.
func eachCell(b *branch, check func(row, field int) *fault) *fault {
	for row := range Rows {
		for field := Existence; field < Fields && b.Cell(row, field) != nil; field++ {
			if f := check(row, field); f != nil {
				return f
			}
		}
	}
	return nil
}

func hasAll(a, b []int) bool {
	return !slices.ContainsFunc(b, func(v int) bool { return !slices.Contains(a, v) })
}

func sameValues(a, b []int) bool { return hasAll(a, b) && hasAll(b, a) }

// tolerateExtraValue returns the fault f, or nil if f can be tolerated. The caller sets isOpen if f is only a
// superfluous value in a cell that is in conflict. Such a fault is tolerated unless the history is Strict,
// and is then recorded in AsksTooMuch.
func (h *history) tolerateExtraValue(isOpen bool, f *fault) *fault {
	if !isOpen || h.Strict {
		return f
	}
	h.AsksTooMuch = true
	return nil
}

// cellHistory is a cache key. It identifies a cell, together with the set of logged actions on that cell that
// a branch contains.
type cellHistory struct {
	has        entrySet
	row, field int
}

// judge returns the values that a cell is expected to have on a branch with the log entries in has. It calls
// actLog.judge, and caches the result under the cell and the entries that affect the cell.
func (h *history) judge(has entrySet, row, field int) expectation {
	for n := range h.log {
		if e := &h.log[n]; e.Row != row || field != Existence && e.Field != field && e.Kind != Delete {
			has &^= 1 << n
		}
	}
	v, known := h.judged[cellHistory{has, row, field}]
	if !known {
		v = h.log.judge(has, row, field)
		h.judged[cellHistory{has, row, field}] = v
	}
	return v
}

// checkValues returns a fault if b has lost a required value, or if a replaced value has reappeared.
func (h *history) checkValues(b *branch) *fault {
	if b.Fault != nil {
		return &fault{"own", b.Fault.Error()}
	}
	if b.Refusal == MixedRivals {
		return &fault{"refused", "there are no rivals"}
	}
	return eachCell(b, func(row, field int) *fault {
		got, want := b.Cell(row, field), h.judge(b.has, row, field)
		for _, v := range want.must {
			if !slices.Contains(got, v) {
				return faultAt("lost", row, field, "%d is lost, there is %v", v, got)
			}
		}
		for _, v := range got {
			if !want.isLoose && want.may != nil && !slices.Contains(want.may, v) {
				return h.tolerateExtraValue(len(got) > 1, faultAt("back", row, field, "%d is back, %v may be there", v, want.may))
			}
		}
		return nil
	})
}

// checkSides checks that a merge keeps showing the target's own value, and that a cell that only one side has
// touched keeps that side's values.
func (h *history) checkSides(merged, ours, theirs *branch) *fault {
	return eachCell(merged, func(row, field int) *fault {
		got, was := merged.Cell(row, field), ours.Cell(row, field)
		isPaid := h.log.findOnCell(merged.has^ours.has, row, field, Add) != nil
		isReplaced := h.log.find(merged.has&^ours.has, func(e *entry) bool {
			if field == Existence {
				return e.Row == row && !h.log.touches(ours.has&^e.seen, row, field)
			}
			return e.Row == row && e.Field == field && e.Kind != Add && h.log.findOnCell(ours.has&^e.seen, row, field, Put, Choose) == nil
		}) != nil
		if was != nil && slices.Contains(got, was[0]) && got[0] != was[0] && !isPaid &&
			!isReplaced && !h.log.touches(ours.has&^merged.has, row, field) {
			return faultAt("shown", row, field, "the target has shown %d, and now has %v", was[0], got)
		}
		must := h.judge(merged.has, row, field).must
		needed := func(values []int) []int {
			return slices.DeleteFunc(slices.Clone(values), func(v int) bool { return !slices.Contains(must, v) })
		}
		for _, side := range []*branch{ours, theirs} {
			had := side.Cell(row, field)
			isAlone := had != nil && !h.log.touches(merged.has^side.has, row, field) && !h.log.isRecreationVoided(side.has, row)
			if isAlone && !sameValues(needed(got), needed(had)) {
				f := faultAt("undone", row, field, "one side alone has had a hand in it and has %v, the merge %v", had, got)
				return h.tolerateExtraValue(len(got) > 1 && hasAll(got, had), f)
			}
		}
		return nil
	})
}

// checkWaiting checks that a merge has kept all of the target's transactions, and that each waiting or
// dropped transaction has a reason.
func (h *history) checkWaiting(merged, ours, theirs *branch) *fault {
	for _, n := range h.log.find((ours.has|theirs.has)&^merged.has, func(*entry) bool { return true }) {
		e := &h.log[n]
		isChoice := h.choices[e.tx] || h.log.find(theirs.has, func(x *entry) bool { return x.tx == e.tx && x.Kind == Choose }) != nil
		switch {
		case slices.Contains(merged.GivenUp, e.tx):
			if !h.givenUp[e.tx] {
				return &fault{"waits", fmt.Sprintf("nobody has given up transaction %d", e.tx)}
			}
		case ours.has.has(n):
			return &fault{"waits", fmt.Sprintf("the merge has taken transaction %d from the target", e.tx)}
		case !e.isAtomic && !isChoice:
			return &fault{"waits", fmt.Sprintf("transaction %d waits, and does not belong together", e.tx)}
		case ours.has&^e.seen == 0 && theirs.knows == theirs.has && merged.GivenUp == nil && len(merged.Waiting) == 1 && !theirs.hasOpen():
			return &fault{"waits", fmt.Sprintf("transaction %d waits, and its author had seen all of the target", e.tx)}
		}
	}
	return nil
}

// checkAtomicity returns a fault if b shows only a part of an atomic transaction. It ignores edits that a
// later author has seen and then replaced, deleted or rejected.
func (h *history) checkAtomicity(b *branch) *fault {
	shown, hidden := map[int]bool{}, map[int]bool{}
	for _, n := range h.log.find(b.has, func(e *entry) bool { return e.isAtomic }) {
		e := &h.log[n]
		overrules := func(x *entry) bool {
			return x.Row == e.Row && x.seen.has(n) && (x.Kind == Delete || x.Kind == Choose && x.Field == e.Field && e.Kind == Put)
		}
		if b.Cell(e.Row, 0) == nil || h.log.find(b.knows, overrules) != nil || !h.log.hasEffect(n, b.has) ||
			h.log.isRecreationVoided(b.has, e.Row) {
			continue
		}
		got := b.Cell(e.Row, e.Field)[0]
		is := got == h.log.effectiveValue(n, e.Row, e.Field, b.has)
		if e.Kind == Add { // an addition is included in every write whose author had not seen it
			is = slices.ContainsFunc(append([]int{initialWrite}, h.log.findOnCell(b.has, e.Row, e.Field, Put, Choose)...), func(w int) bool {
				return !h.log.saw(w, n) && h.log.effectiveValue(w, e.Row, e.Field, b.has) == got
			})
		}
		if is && b.Cell(e.Row, Existence)[0] == There {
			shown[e.tx] = true
		} else {
			hidden[e.tx] = true
		}
		if shown[e.tx] && hidden[e.tx] {
			return &fault{"half", fmt.Sprintf("transaction %d is half done", e.tx)}
		}
	}
	return nil
}

// checkUndone returns a fault if a number that the target has chosen keeps an addition which the merge takes
// from the target.
func (h *history) checkUndone(merged, ours, theirs *branch) *fault {
	for row := range Rows {
		for _, choice := range h.log.findOnCell(merged.has&^theirs.has, row, Number, Choose) {
			v := h.log.effectiveValue(choice, row, Number, merged.has)
			if slices.Contains(merged.Cell(row, Number), v) && slices.ContainsFunc(h.log.additionsIn(choice), (ours.has&^merged.has).has) {
				return faultAt("kept", row, Number, "%d includes an addition that is given up", v)
			}
		}
	}
	return nil
}

// checkSame checks that two branches which have seen the same edits have the same values. It ignores the
// cells that a waiting transaction touches.
func (h *history) checkSame(kind string, a, b *branch) *fault {
	waits := a.knows&^a.has | b.knows&^b.has
	for _, n := range h.log.find(waits, func(e *entry) bool { return slices.Contains(a.GivenUp, e.tx) && slices.Contains(b.GivenUp, e.tx) }) {
		waits &^= 1 << n
	}
	return eachCell(a, func(row, field int) *fault {
		x, y := a.Cell(row, field), b.Cell(row, field)
		// A waiting transaction that deletes a row counts as touching all of the row's fields, if
		// isRecreationVoided is true for that row.
		isTouched := h.log.touches(waits, row, field) || h.log.findOnCell(waits, row, Existence, Delete) != nil &&
			h.log.isRecreationVoided(a.knows, row)
		if y != nil && !sameValues(x, y) && !isTouched {
			return h.tolerateExtraValue(hasAll(x, y) || hasAll(y, x) || h.MayDiffer, faultAt(kind, row, field, "one has %v, the other %v", x, y))
		}
		return nil
	})
}
