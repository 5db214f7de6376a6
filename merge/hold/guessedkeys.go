package hold

import (
	"bytes"
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/keyguess"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Under a guessed key, ordinary edits can give a key to another row; see package keyguess. The transactions
// of such a shift are one group, and clash with every unseen change of their rows.

// guess is a table whose key nobody has stated.
type guess struct {
	keyguess.Columns
	column string // the key's name
}

// tableAt names a table at a block, or the block's changes to it.
type tableAt struct {
	block cellmerge.Block
	table string
}

// shift is a keyguess.Shift of one commit.
type shift struct {
	*guess
	tableAt
	rows keyguess.Shift
}

// findGuess returns nil unless a table's key is a guess.
func (r *round) findGuess(at tableAt) *guess {
	if g, ok := r.guesses[at]; ok {
		return g
	}
	r.guesses[at] = nil
	k, err := key.Schema(at.table)
	if r.Fail(err) {
		return nil
	}
	row := r.past.Row(at.block, string(k)).Fields
	note, ok := rowcodec.Lookup(row, table.NoteField(keyguess.Note))
	if !ok {
		return nil
	}
	field, _ := value.AsText(note)
	schema := table.ReadStoredSchema(row)
	if !slices.Equal(schema.Key(), []string{string(field)}) {
		return nil
	}
	var sample [][]byte
	rows := spanOf(at.table)
	for row, err := range r.State(at.block).Rows(r.ctx, rows.From, rows.To) {
		if r.Fail(err) || len(sample) == keyguess.SampleRows {
			break
		}
		sample = append(sample, bytes.Clone(row.Value))
	}
	column, _ := schema.Column(string(field))
	r.guesses[at] = &guess{keyguess.Survey(sample), column.Name}
	return r.guesses[at]
}

func spanOf(tableID string) state.Span {
	prefix := key.TablePrefix(tableID)
	return state.Span{From: prefix, To: key.PrefixEnd(prefix)}
}

// findShift returns the shift that a step is part of, or nil.
func (r *round) findShift(s step) *shift {
	at := tableAt{s.Position.Block, s.op.Table}
	if s.ByMerge || r.findGuess(tableAt{r.target(), at.table}) == nil {
		return nil
	}
	if r.shifts[at] == nil {
		before := r.past.Before(s.Tx)
		r.shifts[at] = r.findShifts(r.findGuess(tableAt{before, at.table}), at, r.State(before), r.State(at.block))
	}
	return r.shifts[at][string(s.op.Key)]
}

// findShifts returns, by row, the shifts of a table between two states. g may be nil.
func (r *round) findShifts(g *guess, at tableAt, before, after state.Tree) map[string]*shift {
	byRow := map[string]*shift{}
	if g == nil {
		return byRow
	}
	var edits []keyguess.Edit
	r.Fail(state.DiffWithin(r.ctx, before, after, spanOf(at.table), func(k, was, is []byte) error {
		if !g.AreAlike(was, is) {
			tuple := bytes.Clone(k[len(key.TablePrefix(at.table)):])
			edits = append(edits, keyguess.Edit{Key: string(k), Tuple: tuple, Old: bytes.Clone(was), New: bytes.Clone(is)})
		}
		return nil
	}))
	for _, rows := range g.FindShifts(edits) {
		found := &shift{g, at, rows}
		for _, row := range rows {
			byRow[row] = found
		}
	}
	return byRow
}

// findDoubtfulRows returns the rows under guessed keys that may be different rows on the two sides.
func (r *round) findDoubtfulRows() map[string]bool {
	rows := map[string]bool{}
	isGuessed := func(name string) bool { return r.findGuess(tableAt{r.target(), name}) != nil }
	r.EachCommonRow(isGuessed, func(name, row string, ours, theirs []byte) {
		if r.sides.IsReplay || !r.findGuess(tableAt{r.target(), name}).AreAlike(ours, theirs) {
			rows[row] = true
		}
	})
	return rows
}

// holdShifts holds the loser wherever a shift meets another change.
func (r *round) holdShifts() {
	rows := r.findDoubtfulRows()
	if len(rows) == 0 {
		return
	}
	ours, theirs := workByRow(r.applied(r.unseen(rows)), rows), workByRow(r.applied(r.incoming(rows)), rows)
	losers, winners, fate := theirs, ours, object.FateWaits
	if r.prefersSource() {
		losers, winners, fate = ours, theirs, object.FateDisplaced
	} else if r.sides.Mode == object.ModeOurs {
		fate = object.FateDiscarded
	}
	isHeld := map[*shift]bool{}
	for _, row := range slices.Sorted(maps.Keys(losers)) {
		if winners[row] == nil || r.shiftAlike(losers[row], winners[row]) {
			continue
		}
		for _, s := range losers[row] {
			own, cause := r.findShift(s), r.findShiftInTheWay(s, winners[row])
			if cause == nil || own != nil && isHeld[own] {
				continue
			}
			if len(cause.rows) > 1 && r.OpenCells(row) == nil {
				r.condemn(row, editOfOtherRow)
			}
			loser := s.change
			if own != nil {
				loser, isHeld[own] = r.findFirst(own, s), true
			}
			words := "the sides mean different rows by this " + cause.column + ", which was only guessed to be the key"
			r.hold(loser, entry{HoldCause: object.HoldCause{Fate: fate, Reason: object.ReasonHeld, Row: row, Words: shorten(words)}})
		}
	}
}

// shiftAlike reports whether both sides begin by giving a key to the same row, and then leave it there.
func (r *round) shiftAlike(a, b rowWork) bool {
	x, y, row := r.findShift(a[0]), r.findShift(b[0]), string(a[0].op.Key)
	isLater := func(s step) bool { return !slices.Contains([]*shift{nil, x, y}, r.findShift(s)) }
	return x != nil && y != nil && x.AreAlike(r.past.Row(x.block, row).Fields, r.past.Row(y.block, row).Fields) &&
		!slices.ContainsFunc(a, isLater) && !slices.ContainsFunc(b, isLater)
}

// findShiftInTheWay returns a shift, of s or of one of rivals, that the other has not seen.
func (r *round) findShiftInTheWay(s step, rivals rowWork) *shift {
	for _, rival := range rivals {
		for _, pair := range [...][2]step{{s, rival}, {rival, s}} {
			found, other := r.findShift(pair[0]), pair[1]
			if found == nil || other.ByMerge || !r.areConcurrent(s.Tx, rival.Tx) {
				continue
			}
			// A row that was typed over needs no hold if its cells show the whole conflict.
			goesUnnoticed := func(f operation.Arg) bool { return other.op.Code.IsDelta() || pair[0].op.ValueOf(f.Name) == nil }
			if len(found.rows) > 1 || slices.ContainsFunc(other.op.Fields, goesUnnoticed) {
				return found
			}
		}
	}
	return nil
}

// findFirst returns the first transaction of a shift, on which the others depend. s is one of its steps.
func (r *round) findFirst(own *shift, s step) *change {
	if len(own.rows) == 1 {
		return s.change
	}
	rows := map[string]bool{}
	for _, row := range own.rows {
		rows[row] = true
	}
	return inOrder(append(r.applied(r.ReadOnlyIn(own.block, r.past.Before(s.Tx), rows)), s.change))[0]
}
