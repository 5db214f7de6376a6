package lineage

import (
	"slices"

	"aergo/merge/cellwise"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A Row is one life of a key, named by the transaction that began it. The zero Row stood there when the sides
// parted.
type Row cellmerge.Tx

// A Step is an operation with the row that its author meant. If it creates, restores or chooses a row, that
// is the row which it leaves under the key.
type Step struct {
	Operation
	Event Event
	Row   Row

	isGone   bool // the key has no row afterwards
	previous int  // the index of the last earlier step that its author had, or -1
}

// A Line is the story of one key on one side.
type Line []Step

// grave is a deleted row, with the values that it had.
type grave struct {
	row    Row
	fields []byte
}

// Trace returns the line of some work that the block head has.
//
// Each step starts from the last one that its author had, so a side may have merged other people's work. The
// invariant is that two steps have the same Row only if nothing between them has put another row in its
// place.
func (t *Tracer) Trace(work Work, head cellmerge.Block) Line {
	line := make(Line, len(work))
	var graves []grave
	for i, o := range work {
		s := Step{Operation: o, Event: t.EventOf(o), isGone: o.Op.Code == operation.Del, previous: i - 1}
		for s.previous >= 0 && !t.follows(o, work[s.previous]) {
			s.previous--
		}
		var previous *Step
		if s.previous >= 0 {
			previous = &line[s.previous]
			s.Row = previous.Row
		}

		switch s.Event {
		case Edits:
			t.traceEdit(&s)
		case Creates, Restores:
			t.traceArrival(&s, previous, graves, head)
		case Chooses:
			t.traceChoice(&s, graves)
		case Deletes:
			if isCorrection(o.Change) {
				s.Event = Moves
			}
		}
		if s.isGone {
			graves = append(graves, t.bury(s, line[:i]))
		}
		line[i] = s
	}
	return line
}

// bury returns the grave of the row that a step deletes. If its block has put that row there too, the state
// before the block has another one.
func (t *Tracer) bury(s Step, earlier Line) grave {
	for _, e := range slices.Backward(earlier) {
		if e.Position.Block != s.Position.Block {
			break
		}
		if e.begins() {
			return grave{s.Row, encodeFields(e.Op)}
		}
	}
	return grave{s.Row, t.before(s.Operation).Fields}
}

func (t *Tracer) traceEdit(s *Step) {
	switch shift := t.FindShift(s.Operation); {
	case shift == nil:
		return
	case shift.IsTypedOver():
		s.Event = Creates
	default:
		s.Event = Moves
	}
	s.Row = Row(s.Tx)
}

// traceArrival concerns a step that finds no row.
func (t *Tracer) traceArrival(s, previous *Step, graves []grave, head cellmerge.Block) {
	old := t.before(s.Operation)
	isWhole := s.Op.Code == operation.Insert || len(s.Op.Fields) >= rowcodec.Count(old.Fields)
	at := findGrave(graves, s.Op)
	switch {
	case previous != nil && previous.Event == Deletes && t.isReload(previous.Operation, head):
		s.Event, previous.Event = Restores, Reloads
	case at >= 0:
		s.Event, s.Row = Restores, graves[at].row
	case s.ByMerge, old.IsHidden() && writesAll(s.Op, old.Fields):
		s.Event = Restores
	case old.IsHidden() && !isWhole: // any edit keeps a row whose deletion is in conflict
		s.Event = Edits
	case isCorrection(s.Change) || t.FindShift(s.Operation) != nil:
		s.Event, s.Row = Moves, Row(s.Tx)
	default:
		s.Event, s.Row = Creates, Row(s.Tx)
	}
}

// traceChoice concerns a step that resolves a conflict, or that a merge has made. Only one that writes a
// whole row can put another row under the key.
func (t *Tracer) traceChoice(s *Step, graves []grave) {
	if s.Op.Code != operation.Replace {
		return
	}
	old := t.before(s.Operation)
	switch at := findGrave(graves, s.Op); {
	case at >= 0:
		s.Row = graves[at].row
	case old.HasRivals():
		s.Row = Row(findRival(old, s.Op, s.Tx))
	case !writesAll(s.Op, old.Fields) && !old.IsHidden():
		s.Row = Row(s.Tx)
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

// findGrave returns the index of the last deleted row that op brings back as it was, or -1.
func findGrave(graves []grave, op *operation.Op) int {
	const maxCompared = 16 // keeps the search linear
	for i := len(graves) - 1; i >= max(len(graves)-maxCompared, 0); i-- {
		if writesAll(op, graves[i].fields) {
			return i
		}
	}
	return -1
}

// writesAll reports whether op writes all the values of a row. It is false if there is no row.
func writesAll(op *operation.Op, row []byte) bool {
	for name, v := range rowcodec.Fields(row) {
		if !value.Equal(op.ValueOf(string(name)), v) {
			return false
		}
	}
	return row != nil
}

// encodeFields returns the row that op creates, or nil if that is too large.
func encodeFields(op *operation.Op) []byte {
	fields := make([]value.Field, len(op.Fields))
	for i, f := range op.Fields {
		fields[i] = value.Field{Name: f.Name, Enc: f.Value}
	}
	row, _ := rowcodec.Append(nil, fields)
	return row
}

// begins reports whether the step's row is new under its key.
func (s Step) begins() bool { return s.Row == Row(s.Tx) && !s.isGone && s.Event != Edits }

// Standing returns the row that the line leaves under its key, and whether there is one. For an empty line
// that is the zero Row.
func (l Line) Standing() (Row, bool) {
	if len(l) == 0 {
		return Row{}, true
	}
	return l[len(l)-1].Row, !l[len(l)-1].isGone
}

// IsVoid reports whether the line only creates rows and deletes them again, which is no change.
func (l Line) IsVoid() bool {
	for i, s := range l {
		isEmpty := i == 0 || l[i-1].isGone
		if s.previous != i-1 || s.Event == Chooses || s.Row == (Row{}) || isEmpty && !s.Op.MakesRow() {
			return false
		}
	}
	return len(l) > 0 && l[len(l)-1].isGone
}

// Removals returns the steps that take a row from the key, other than to load it again.
func (l Line) Removals() Line {
	return slices.DeleteFunc(slices.Clone(l), func(s Step) bool { return !s.isGone || s.Event == Reloads })
}

// Changes returns the transaction of each step.
func (l Line) Changes() (changes []*cellwise.Change) {
	for _, s := range l {
		changes = append(changes, s.Change)
	}
	return changes
}

// Has reports whether a step has the event e.
func (l Line) Has(e Event) bool {
	return slices.ContainsFunc(l, func(s Step) bool { return s.Event == e })
}
