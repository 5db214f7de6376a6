package hold

import (
	"maps"
	"slices"

	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A row is identified by the transaction that created it, and a key has one row at a time. So rows can be
// audited like numbers, without asking who has seen what, which picks and replays obscure:
//
//	rows after = rows before + creations - deletions
//
// where a transaction that is taken back counts negatively. And a row that comes is its creator's, and not an
// older one with the same key. This binds only transactions whose other parts depend on the row.

// rowLife is the account of one key.
type rowLife struct {
	gained        int
	added, undone []*change
	work          rowWork // what is in effect after the merge
	creation      int     // the index in work of the incoming creation that should be shown, or -1
	isFree        bool
}

// auditRows holds what comes to a key whose rows do not add up. Failing that, it keeps what leaves the key.
// It is the last check, and judges the signer's choices too.
func (r *round) auditRows() {
	if r.IsPartial() || r.KeepsBothRows {
		return
	}
	isRebuilt := !r.onlyJudges && (r.IsForced() || r.loses(r.Target()) || r.loses(r.Source()))
	if !isRebuilt && !r.hasUnexplainedRow() {
		return
	}
	lives, choices := r.bookRows(), map[string][]execution.Effect{}
	for _, e := range r.Carried {
		choices[string(e.Key)] = append(choices[string(e.Key)], e)
	}

	var kept []cellmerge.Tx
	for _, row := range slices.Sorted(maps.Keys(lives)) {
		switch life := lives[row]; {
		case life.added == nil && life.undone == nil:
			if choices[row] == nil {
				r.keepExistence(row, life.work)
			}
		case r.onlyJudges || life.isFree || r.rowsAddUp(row, life, choices[row]):
		case life.added != nil:
			for _, c := range life.added {
				r.hold(c, cell{row: row}.conflict(object.FateWaits))
			}
		default:
			for _, c := range life.undone {
				kept = append(kept, c.Tx, r.list.leaderOf(c.Tx))
			}
		}
	}
	if !r.hasChanged {
		r.insistOn(kept)
	}
}

// hasUnexplainedRow is a quick test whether a row is there or gone after the merge, although no side has
// made it so. The rules can err like that long after a creation or a deletion was discarded.
func (r *round) hasUnexplainedRow() bool {
	changesExistence := func(op *cellmerge.CellOp) bool { return op.Makes || op.Field == cellmerge.Existence && op.Value == nil }
	for row := range r.ContestedRows() {
		merged := r.MergedRow(row)
		isShown := merged.Shown() != nil
		isOurs, isTheirs := isShown == (merged.Ours.Shown() != nil), isShown == (merged.Theirs.Shown() != nil)
		switch {
		case isOurs && (isTheirs || merged.Open != nil):
		case isOurs && slices.ContainsFunc(r.past.Only(r.Target(), r.Source(), row), changesExistence):
		case isTheirs && slices.ContainsFunc(r.past.Only(r.Source(), r.Target(), row), changesExistence):
		default:
			return true
		}
	}
	return false
}

// keepExistence concerns a key at which no row comes or goes. It must show a row if the target does, unless
// the source has settled an old conflict about that.
func (r *round) keepExistence(row string, work rowWork) {
	open, merged := r.OpenCells(row)[cellmerge.Existence], r.MergedRow(row)
	isShown := merged.Shown() != nil
	if isShown == (merged.Ours.Shown() != nil) || open == nil && isShown == (merged.Theirs.Shown() != nil) {
		return
	}
	if open.HasRivals() || merged.Ours.Open[cellmerge.Existence] != nil || r.MayBeCalled(row) {
		return
	}
	if r.onlyJudges {
		if open == nil {
			r.condemn(row, "a row would come or go, although neither side has made that change")
		}
		return
	}

	choice := execution.Effect{Key: []byte(row), Kind: execution.EffectPut, Row: merged.Fields}
	if !merged.IsHidden() { // the result has no place for incoming edits
		for _, s := range work {
			if !r.past.Has(r.Target(), s.Tx) {
				r.hold(s.Change, cell{row: row}.conflict(object.FateWaits))
			}
		}
		choice.Row = merged.Ours.Fields
	}
	if isShown {
		choice.Kind = execution.EffectDelete
	}
	r.Carried = append(r.Carried, choice)
}

// insistOn keeps transactions of the target that cannot be taken back rightly. A replay is refused instead.
func (r *round) insistOn(kept []cellmerge.Tx) {
	switch {
	case kept != nil && r.sides.IsReplay:
		r.refusal = &cellwise.UndoError{Tx: kept[0]}
	case kept != nil:
		r.keep(kept...)
		r.hasChanged = true
	}
}

// bookRows returns the accounts of the contested keys.
func (r *round) bookRows() map[string]*rowLife {
	lives, moved, a := map[string]*rowLife{}, map[object.Hash]*change{}, r.readAudit()
	for row, isAudited := range a.rows {
		if isAudited {
			lives[row] = &rowLife{creation: -1}
		}
	}
	for _, c := range a.changes {
		was, is := r.past.Has(r.Target(), c.Tx), r.isApplied(c)
		if c.ByMerge || !was && !is {
			continue
		}
		isBound := c.IsAtomic && hasUnlikeParts(c.Ops)
		if isBound && was != is { // equal changes count once
			id := fingerprint(c)
			isBound = !a.hasStableTwin(c) && (moved[id] == nil || !r.areConcurrent(moved[id].Tx, c.Tx))
			moved[id] = c
		}
		for i := range c.Ops {
			life := lives[string(c.Ops[i].Key)]
			if life == nil {
				continue
			}
			n := r.lives.EventOf(step{Change: c, Op: &c.Ops[i]}).Gain()
			life.isFree = life.isFree || !isBound && (n != 0 || c.Ops[i].Code.IsWholeRow())
			life.book(step{Change: c, Op: &c.Ops[i]}, n, was, is)
		}
	}
	return lives
}

// book enters a step that adds n rows, and that was or is in effect.
func (l *rowLife) book(s step, n int, was, is bool) {
	if is {
		l.work = append(l.work, s)
	}
	switch {
	case n == 0 || was == is:
	case was:
		l.gained, l.undone = l.gained-n, append(l.undone, s.Change)
	default:
		l.gained, l.added, l.creation = l.gained+n, append(l.added, s.Change), -1
		if n > 0 {
			l.creation = len(l.work) - 1
		}
	}
}

func (r *round) rowsAddUp(row string, life *rowLife, choices []execution.Effect) bool {
	merged := r.MergedRow(row)
	if merged.Ours.Open != nil && life.undone == nil || r.MayBeCalled(row) || r.past.Options(row).HasLogic {
		return true // a person, a call or a resolver decides; but nobody is asked about what is taken back
	}
	if r.OpenCells(row)[cellmerge.Existence].HasRivals() && merged.Theirs.Open == nil && choices == nil {
		return false // anybody could choose the second row
	}
	expected, values := life.gained, valuesAfter(merged, choices)
	if merged.Ours.Shown() != nil {
		expected++
	}
	if values == nil || expected != 1 {
		return values == nil && expected == 0
	}
	if life.creation < 0 || !r.keepsSchema(life.work[life.creation]) {
		return true
	}

	creation := life.work[life.creation]
	for _, f := range creation.Op.Fields {
		edits := func(s step) bool {
			return s.Op != creation.Op && (s.Op.ValueOf(f.Name) != nil || s.Op.Code.IsWholeRow()) && !r.past.Saw(creation.Tx, s.Tx)
		}
		if !value.Equal(values[f.Name], f.Value) && !slices.ContainsFunc(life.work, edits) {
			return false
		}
	}
	return true
}

// valuesAfter returns the values that a row shows after the signer's choices, or nil if there is no row.
func valuesAfter(merged *cellmerge.RowResult, choices []execution.Effect) map[string][]byte {
	values, isShown := map[string][]byte{}, merged.Shown() != nil
	for name, v := range rowcodec.Fields(merged.Fields) {
		values[string(name)] = v
	}
	for _, e := range choices {
		isShown = e.Kind != execution.EffectDelete
		for name, v := range rowcodec.Fields(e.Row) {
			values[string(name)] = v
		}
		for _, f := range e.Fields {
			values[f.Name] = f.Value
		}
	}
	if !isShown {
		return nil
	}
	return values
}
