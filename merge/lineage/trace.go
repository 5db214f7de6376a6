package lineage

import (
	"slices"

	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// grave is a row that a step has deleted or displaced, with the values that it had.
type grave struct {
	by     Operation
	row    Row
	fields []byte
}

// walk is the state of one call of Trace.
type walk struct {
	*Tracer
	work   Work
	head   cellmerge.Block
	graves []grave
}

// Trace returns the line of some work that the block head has.
//
// Each step starts from the last one that its author had, so a side may have merged other people's work. The
// invariant is that two steps have the same Row only if nothing between them has put another row in its
// place.
func (t *Tracer) Trace(work Work, head cellmerge.Block) Line {
	w, line := walk{Tracer: t, work: work, head: head}, make(Line, len(work))
	for i, o := range work {
		s := Step{Operation: o, Event: t.EventOf(o), isGone: o.Op.Code == operation.Del, previous: i - 1}
		for s.previous >= 0 && !t.follows(o, work[s.previous]) {
			s.previous--
		}
		var previous *Step
		if s.previous >= 0 {
			previous = &line[s.previous]
			s.Row = previous.Row
			if previous.isGone && s.Event == Edits && t.before(o).Open[cellmerge.Existence] == nil {
				s.Row = w.findMergedRow(line[:i], o)
			}
		}

		switch s.Event {
		case Edits:
			w.traceEdit(&s)
		case Creates, Restores:
			w.traceArrival(&s, previous)
		case Chooses:
			w.traceChoice(&s)
		case Deletes:
			if isCorrection(o.Change) || t.changesKey(o) || t.FindShift(o) != nil {
				s.Event = Moves
			}
		}
		if s.isGone {
			w.bury(&s, line[:i])
		}
		line[i] = s
	}
	return line
}

// findMergedRow returns the row that a merge has brought to a key after the line had emptied it: one that an
// earlier step began and none has removed, or else the row that both sides have.
func (w *walk) findMergedRow(earlier Line, edit Operation) Row {
	for _, s := range slices.Backward(earlier) {
		isBuried := func(g grave) bool { return g.row == s.Row && w.follows(edit, g.by) }
		if !s.isGone && w.follows(edit, s.Operation) && !slices.ContainsFunc(w.graves, isBuried) {
			return s.Row
		}
	}
	return Row{}
}

// bury notes that a step takes its row from the key. If its block has put that row there too, the state
// before the block has another one.
func (w *walk) bury(s *Step, earlier Line) {
	g := grave{s.Operation, s.Row, w.before(s.Operation).Fields}
	for _, e := range slices.Backward(earlier) {
		if e.Position.Block != s.Position.Block {
			break
		}
		if e.Op.MakesRow() {
			g.fields = encodeFields(e.Op)
			break
		}
	}
	w.graves = append(w.graves, g)
}

// findBuried returns the last row that has left the key and matches.
func (w *walk) findBuried(matches func(grave) bool) (Row, bool) {
	const maxCompared = 16 // keeps the search linear
	for _, g := range slices.Backward(w.graves[max(len(w.graves)-maxCompared, 0):]) {
		if matches(g) {
			return g.row, g.row != Row{} || !w.isOutdated(g.by)
		}
	}
	return Row{}, false
}

// isOutdated reports whether the author of an operation lacked a creation that both sides have. The row that
// the author saw is then older than the zero Row.
func (w *walk) isOutdated(o Operation) bool {
	return slices.ContainsFunc(w.past.Only(w.head, w.past.Before(o.Tx), o.key()), func(op *cellmerge.CellOp) bool {
		return op.Makes && !slices.ContainsFunc(w.work, func(x Operation) bool { return x.Tx == op.Tx })
	})
}

// traceEdit concerns a step that changes cells. It may do so until another row stands there.
func (w *walk) traceEdit(s *Step) {
	if len(w.graves) > 0 && !s.Op.Code.IsDelta() {
		now := w.after(s.Operation).Fields
		row, isBack := w.findBuried(func(g grave) bool {
			return g.row != s.Row && cellmerge.SameFields(g.fields, now) && writesOnly(s.Op, g.fields)
		})
		if isBack {
			w.bury(s, nil)
			s.Event, s.Row = Restores, row
			return
		}
	}
	if shift := w.FindShift(s.Operation); shift != nil {
		w.bury(s, nil)
		s.Event, s.Row = Moves, s.begin()
		if shift.IsTypedOver() {
			s.Event = Creates
		}
	}
}

// traceArrival concerns a step that finds no row.
func (w *walk) traceArrival(s, previous *Step) {
	old := w.before(s.Operation)
	isWhole := s.Op.Code == operation.Insert || len(s.Op.Fields) >= rowcodec.Count(old.Fields)
	row, isBack := w.findBuried(s.restores)
	s.endsConflict = old.Open != nil
	switch {
	case previous != nil && previous.Event == Deletes && w.isReload(previous.Operation, w.head):
		s.Event, previous.Event = Restores, Reloads
	case isBack:
		s.Event, s.Row = Restores, row
	case s.ByMerge, old.IsHidden() && writesAll(s.Op, old.Fields):
		s.Event = Restores
	case old.IsHidden() && !isWhole: // any edit keeps a row whose deletion is in conflict
		s.Event = Edits
	case isCorrection(s.Change) || w.FindShift(s.Operation) != nil:
		s.Event, s.Row = Moves, s.begin()
	default:
		s.Event, s.Row = Creates, s.begin()
	}
}

// traceChoice concerns a step that resolves a conflict, or that a merge has made. Only one that writes a
// whole row can put another row under the key.
func (w *walk) traceChoice(s *Step) {
	old := w.before(s.Operation)
	if s.isGone && !s.ByMerge && old.HasRivals() { // it removes the row that is shown, and leaves the others
		s.Event = Deletes
	}
	if s.Op.Code != operation.Replace {
		return
	}
	switch row, isBack := w.findBuried(s.restores); {
	case isBack:
		s.Row = row
	case old.HasRivals():
		s.Row = Row{Tx: findRival(old, s.Op, s.Tx)}
	case !writesAll(s.Op, old.Fields) && !old.IsHidden():
		s.Row = s.begin()
	}
}

// findRival returns the creator of the competing row that op writes, or else other.
func findRival(row cellmerge.Row, op *operation.Op, other cellmerge.Tx) cellmerge.Tx {
	for i, rival := range row.Open[cellmerge.Existence] {
		if i == 0 && writesAll(op, row.Fields) || i > 0 && writesAll(op, rival.Value) {
			return rival.By
		}
	}
	return other
}

// restores reports whether the step brings a deleted row back as it was.
func (s *Step) restores(g grave) bool { return writesAll(s.Op, g.fields) }

// writesAll reports whether op writes all the values of a row. It is false if there is no row.
func writesAll(op *operation.Op, row []byte) bool {
	for name, v := range rowcodec.Fields(row) {
		if !value.Equal(op.ValueOf(string(name)), v) {
			return false
		}
	}
	return row != nil
}

// writesOnly reports whether op writes no other values than a row has. It is false if there is no row.
func writesOnly(op *operation.Op, row []byte) bool {
	return row != nil && !slices.ContainsFunc(op.Fields, func(f operation.Arg) bool {
		v, has := rowcodec.Lookup(row, f.Name)
		return has && !value.Equal(f.Value, v) || !has && !value.Absent(f.Value)
	})
}

// encodeFields returns the row that op creates, or nil if that is too large.
func encodeFields(op *operation.Op) []byte {
	row, _ := rowcodec.Append(nil, op.Values())
	return row
}
