package hold

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/equal"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// The rules for cells count two equal writes once:
//
//	base:   tea: left=100
//	ours:   tea: left=95
//	theirs: tea: left=95
//
// If these are two sales, five packets are lost. So the incoming writes of the cell wait with equal.Number,
// unless it is known that they are one change. The opposite doubt arises if one side has imported the 95, and
// the other has subtracted 5: the rules give 90, although the file may have that sale already.

// holdEqualChanges holds those changes. Whoever chooses a side accepts its value.
func (r *round) holdEqualChanges() {
	if r.IsAmount == nil || r.IsPartial() || r.sides.IsReplay {
		return
	}
	f := newEqualFinder(r)
	fieldsOf, rows := map[string][]string{}, map[string]bool{}
	for row := range r.ContestedRows() {
		if fields := f.findFields(row); fields != nil {
			fieldsOf[row], rows[row] = fields, true
		}
	}
	if len(rows) == 0 {
		return
	}

	var last cell
	ours, theirs := lineage.GroupByKey(r.applied(r.unseen(rows)), rows), lineage.GroupByKey(r.applied(r.incoming(rows)), rows)
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		for _, field := range fieldsOf[row] {
			writes, own := writesOf(theirs[row], field), writesOf(ours[row], field)
			switch isSum, isChosen := f.isImportedSum(cell{row, field}, writes, own), r.sides.Mode != object.ModeExclude; {
			case isSum && isChosen:
				choice := execution.Effect{Key: []byte(row)}
				roweffect.AddField(&choice, field, f.findCommon(cell{row, field}))
				r.Carried = append(r.Carried, choice)
				continue
			case isSum:
				writes = slices.DeleteFunc(slices.Clone(theirs[row]), func(s step) bool { return s.Op.ValueOf(field) == nil })
			case isChosen || !f.isAsked(cell{row, field}) || !f.areEqual(cell{row, field}, writes, own):
				continue
			}
			last = cell{row, field}
			for _, s := range writes {
				e := cell{row, field}.explain(equal.Number.Words())
				if isPart(s.Change) { // no question, since the answer both would reach only this part
					e.Words = "both sides have made this change of many rows; either choice counts it once"
				} else if string(s.Change.Ops[0].Key) == row { // the default, with which many rows share one hold
					e.Row = ""
				}
				r.hold(s.Change, e)
			}
		}
	}
	if r.hasChanged && r.list.countRuns() > maxEqualRuns {
		r.refusal = f.refuseMany(last)
	}
}

// refuseMany returns the error for more questions than an order can list. One of them is about at.
func (f equalFinder) refuseMany(at cell) error {
	_, id, _, _ := key.Split([]byte(at.row)) // it is a row's key
	name, field := id, at.field
	if schema := f.schemas[id][0]; schema != nil {
		column, _ := schema.For(field)
		name, field = cmp.Or(schema.Name, id), cmp.Or(column.Name, field)
	}
	err := fmt.Errorf("merge: %w: it has more than %d scattered changes that both sides have made", branch.FaultOrderSize, maxEqualRuns)
	return hint.With(err, fmt.Sprintf("if they count once, run aergo schema %s --equal %s, commit, and merge again; "+
		"otherwise merge fewer commits at a time", hint.Quote(name), hint.Quote(field+"=once")))
}

// maxEqualRuns is the number of runs of transactions that surely fit in an order.
const maxEqualRuns = 20_000

type equalFinder struct {
	*round
	schemas   map[string][]*table.Schema // those of both sides, by table
	isFromGit map[object.Hash]bool       // by batch
}

func newEqualFinder(r *round) equalFinder {
	return equalFinder{round: r, schemas: map[string][]*table.Schema{}, isFromGit: map[object.Hash]bool{}}
}

// findFields returns the sorted amounts of a row to which both sides have given one number. It looks only
// at what the merge has read anyway.
func (f equalFinder) findFields(row string) (fields []string) {
	ours := f.past.Only(f.Target(), f.Source(), row)
	var written map[string][][]byte // by field
	for _, op := range ours {
		if setsNumber(op) {
			lists.Put(&written, op.Field, append(written[op.Field], op.Value))
		}
	}
	theirs := f.past.Only(f.Source(), f.Target(), row)
	for _, op := range theirs {
		if setsNumber(op) && slices.ContainsFunc(written[op.Field], func(v []byte) bool { return value.Equal(v, op.Value) }) {
			fields = append(fields, op.Field)
		}
	}
	for _, op := range slices.Concat(ours, theirs) {
		if op.Kind == cellmerge.Add && f.findCommon(cell{row, op.Field}) != nil {
			fields = append(fields, op.Field)
		}
	}
	slices.Sort(fields)
	return slices.Compact(fields)
}

// findCommon returns the number that both sides show in a cell, if the merge gives another, and else nil.
func (f equalFinder) findCommon(at cell) []byte {
	merged := f.MergedRow(at.row)
	shown := merged.Ours.Cell(at.field).Shown()
	if !value.Equal(shown, merged.Theirs.Cell(at.field).Shown()) || value.Equal(shown, merged.Cell(at.field).Shown()) {
		return nil
	}
	return shown
}

// isImportedSum reports whether one side has imported that number, the other has no write of the cell, and
// the column is no counter.
func (f equalFinder) isImportedSum(at cell, theirs, ours rowWork) bool {
	if (theirs == nil) == (ours == nil) {
		return false
	}
	last := slices.Concat(theirs, ours)[len(theirs)+len(ours)-1]
	return last.Body.IsCopied() && value.Equal(last.Op.ValueOf(at.field), f.findCommon(at)) &&
		!slices.ContainsFunc(f.schemasOf(last.Op.Table), func(s *table.Schema) bool { c, _ := s.For(at.field); return c.Counter })
}

// isAsked reports whether a cell is an amount that nothing else decides.
func (f equalFinder) isAsked(at cell) bool {
	return !f.Corrected[at.row] && f.OpenCells(at.row)[at.field] == nil && f.isAmount(at) && !f.IsJoined(at.row, at.field)
}

// isAmount reports whether a cell's column is an amount on both sides.
func (f equalFinder) isAmount(at cell) bool {
	kind, name, _, err := key.Split([]byte(at.row))
	if err != nil || kind != key.KindRow {
		return false
	}
	return !slices.ContainsFunc(f.schemasOf(name), func(s *table.Schema) bool { return !f.IsAmount(name, s, at.field) })
}

func (f equalFinder) schemasOf(name string) []*table.Schema {
	if f.schemas[name] == nil {
		row, _ := key.Schema(name) // the name is that of a row's table
		for _, side := range [...]cellmerge.Block{f.Target(), f.Source()} {
			schema, _ := table.ParseSchema(f.past.Row(side, string(row)).Fields) // a damaged one exempts nothing
			f.schemas[name] = append(f.schemas[name], schema)
		}
	}
	return f.schemas[name]
}

// writesOf returns the steps that set a field, or nil if the row does not last through work.
func writesOf(work rowWork, field string) (writes rowWork) {
	for _, s := range work {
		switch {
		case s.Op.Code == operation.Del || s.AddsRow():
			return nil
		case !s.Op.Code.IsDelta() && s.Op.ValueOf(field) != nil:
			writes = append(writes, s)
		}
	}
	return writes
}

// areEqual reports whether the two sides' writes of a cell are different changes from one number to the
// same other one.
func (f equalFinder) areEqual(at cell, theirs, ours rowWork) bool {
	if len(theirs) == 0 || len(ours) == 0 {
		return false
	}
	a, b := theirs[len(theirs)-1], ours[len(ours)-1]
	result := a.Op.ValueOf(at.field)
	if !value.IsNumber(result) || !value.Equal(result, b.Op.ValueOf(at.field)) {
		return false
	}
	before := func(s step) []byte { return f.past.Row(f.past.Before(s.Tx), at.row).Cell(at.field).Shown() }
	if old := before(theirs[0]); !value.IsNumber(old) || value.Equal(old, result) || !value.Equal(old, before(ours[0])) {
		return false
	}
	return f.areTwo(at.field, a, b)
}

// areTwo reports whether two writes of a field are separate events.
func (f equalFinder) areTwo(field string, a, b step) bool {
	return f.areConcurrent(a.Tx, b.Tx) && !f.isRepeat(field, a) && !f.isRepeat(field, b) && !f.haveOneCause(a.Change, b.Change)
}

// AreTwoChanges reports whether a merge would ask about a number to which both sides of past have given the
// same value. work is all that they have done to its row, under any key.
func (p Policy) AreTwoChanges(ctx context.Context, l *branch.Ledger, past *cellwise.Outcome, field string, work lineage.Work) bool {
	f := newEqualFinder(p.newJob(ctx, l, branch.Sides{}).newRound(&cellwise.Attempt{Outcome: past}))
	var last [2]step
	for _, s := range work {
		for i, side := range [...]cellmerge.Block{f.Target(), f.Source()} {
			isLast := last[i].Change == nil || last[i].Position.Compare(s.Position) < 0
			if isLast && s.Op.ValueOf(field) != nil && !s.ByMerge && f.past.Has(side, s.Tx) {
				last[i] = s
			}
		}
	}
	return last[0].Change != nil && last[1].Change != nil && f.isAmount(cell{string(last[0].Op.Key), field}) &&
		f.areTwo(field, last[0], last[1])
}

// isRepeat reports whether a write of a field is no event of its own. It chooses a value in a conflict,
// belongs to a migration, or comes from git.
func (f equalFinder) isRepeat(field string, c step) bool {
	if c.ByMerge || isMigration(c.Change) || f.past.Open(f.past.Before(c.Tx), string(c.Op.Key))[field] != nil {
		return true
	}
	is, isKnown := f.isFromGit[c.Batch]
	if !isKnown {
		batch, err := f.ledger.Batch(f.ctx, c.Batch)
		is = !f.Fail(err) && object.ImportedIn(batch.Extensions).Commit != ""
		f.isFromGit[c.Batch] = is
	}
	return is
}

func isMigration(c *change) bool {
	return c.Body.IsTied() || c.RecordsVersion() || migration.ReadRecord(c.Body.Extensions) != nil
}

// haveOneCause reports whether two transactions are imports or reverts, or replace waiting ones.
func (f equalFinder) haveOneCause(a, b *change) bool {
	return a.Body.IsCopied() && b.Body.IsCopied() || len(f.ListReplaced(a)) > 0 && len(f.ListReplaced(b)) > 0
}
