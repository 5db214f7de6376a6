package merging

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"aergo/branch/conflicts"
	"aergo/format/form"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// This file turns the outcome of files.go into changes of the merged rows, and into conflicts.

// differences holds, by key, the effects that would give a merged table the rows of a text.
type differences map[string]execution.Effect

// findDifferences compares the merged table with each of f.texts. It leaves out the rows that go by the
// ledger.
func (f *fileMerge) findDifferences(ctx context.Context, merged state.Tree) (both [2]differences, _ error) {
	shown, err := f.openTable(ctx, merged)
	if err != nil {
		return both, err
	}
	isTwin := f.findEqualNewRows()
	for i, text := range f.texts {
		if i > 0 && slices.Equal(text.Data, f.texts[0].Data) {
			both[i] = both[0]
			break
		}
		if err := f.checkNoLostMembers(ctx, merged, text, shown); err != nil {
			return both, err
		}
		effects, err := text.FindEffects(ctx, f.file.Format, shown)
		if err != nil {
			return both, err
		}
		both[i] = differences{}
		for _, e := range effects {
			row := string(e.Key)
			if !f.isOfFile(row) && f.stepsOn(row) != nil {
				e = f.keepRemovalsOfDropped(e)
			}
			if e.Key != nil && (e.Kind != execution.EffectDelete || !isTwin[row]) {
				both[i][row] = e
			}
		}
	}
	return both, nil
}

// findEqualNewRows returns the keys of the rows that each side has added under a key of its own, with the
// same values. A file has one line for two of them, but they may be two events: settleTwins decides.
func (f *fileMerge) findEqualNewRows() map[string]bool {
	past, heads := f.sides.History(), [...]cellmerge.Block{f.sides.Target(), f.sides.Source()}
	byValues := map[string][2][]string{}
	for row, lines := range f.lines {
		for i, line := range lines {
			if lines[1-i] == nil && line.Has(lineage.Creates) {
				values := string(past.Row(heads[i], row).Fields)
				keys := byValues[values]
				keys[i] = append(keys[i], row)
				byValues[values] = keys
			}
		}
	}
	isEqual := map[string]bool{}
	for _, keys := range byValues {
		for _, row := range slices.Concat(keys[:]...) {
			isEqual[row] = keys[0] != nil && keys[1] != nil
		}
	}
	return isEqual
}

func (f *fileMerge) openTable(ctx context.Context, merged state.Tree) (*importer.Table, error) {
	r := f.repository()
	r.Present = merged
	return filetext.OpenTable(ctx, r, f.file.Name, "")
}

// correctRows gives the table all rows of the merged file, and so resolves their conflicts.
func (f *fileMerge) correctRows(ctx context.Context, merged state.Tree) ([][]execution.Effect, error) {
	both, err := f.findDifferences(ctx, merged)
	if err != nil {
		return nil, asUncorrectable(err)
	}
	if !reflect.DeepEqual(both[0], both[1]) {
		return nil, errUncorrectable
	}
	effects := both[0]
	for row, e := range effects {
		if !f.isOfFile(row) && !reflect.DeepEqual(e, f.keepRemovalsOfDropped(e)) { // the file would undo what neither side has touched
			return nil, errUncorrectable
		}
		if effects[row], err = turnIntoEdit(ctx, merged, e); err != nil {
			return nil, err
		}
	}

	for _, row := range slices.Sorted(maps.Keys(listShared(correction{lines: f.lines}))) {
		if err := f.checkEditFollows(ctx, merged, effects, row); err != nil {
			return nil, err
		}
		r, err := conflicts.Row(ctx, merged, row)
		if err != nil {
			return nil, err
		}
		if r.Open != nil {
			effects[row] = closeCells(row, r, effects[row])
		}
	}
	return f.listTransactions(ctx, merged, effects)
}

// turnIntoEdit rewrites an effect that replaces a row without conflicts as one that sets its cells. If a
// later deletion of a replaced row waits, the rules show the values from before the replacement.
func turnIntoEdit(ctx context.Context, merged state.Tree, e execution.Effect) (execution.Effect, error) {
	if e.Kind != execution.EffectPut {
		return e, nil
	}
	old, err := conflicts.Row(ctx, merged, string(e.Key))
	if err != nil {
		return e, err
	}
	if old.Shown() == nil || old.Open != nil {
		return e, nil
	}
	cells := execution.Effect{Key: e.Key}
	for _, field := range roweffect.FieldNames(old.Shown(), e.Row) {
		roweffect.AddField(&cells, field, roweffect.Value(e.Row, field))
	}
	return cells, nil
}

// checkEditFollows fails unless the file takes one side's edits of a row to where the other side has shifted
// it. The file and package lineage each guess where that is, and must agree.
func (f *fileMerge) checkEditFollows(ctx context.Context, merged state.Tree, effects differences, row string) error {
	past, heads := f.sides.History(), [...]cellmerge.Block{f.sides.Target(), f.sides.Source()}
	for mover, line := range f.lines[row] {
		if f.texts[0].IsByLine || !onlyEdits(f.lines[row][1-mover]) {
			continue
		}
		seen, edited := past.Row(f.plan.Bases[0].ID, row).Fields, past.Row(heads[1-mover], row).Fields
		to, isShifted := f.tracer.FollowShifts(line, seen, func(key string) lineage.Line { return f.lines[key][mover] })
		if !isShifted {
			continue
		}
		if to == "" {
			return errUncorrectable
		}
		result, _, err := merged.Get(ctx, []byte(to))
		if err != nil {
			return err
		}
		for _, name := range listEditedFields(seen, edited) {
			got, _ := table.Lookup(result, name)
			if at := slices.IndexFunc(effects[to].Fields, func(e execution.FieldEffect) bool { return e.Name == name }); at >= 0 {
				got = effects[to].Fields[at].Value
			} else if effects[to].Kind != execution.EffectFields {
				got, _ = table.Lookup(effects[to].Row, name)
			}
			if wanted, _ := table.Lookup(edited, name); !value.Equal(got, wanted) {
				return errUncorrectable
			}
		}
	}
	return nil
}

// closeCells extends the effect on a row, which may be the zero Effect, so that it writes all open cells.
func closeCells(key string, row cellmerge.Row, e execution.Effect) execution.Effect {
	switch {
	case e.Kind == execution.EffectDelete || e.Kind == execution.EffectPut:
		return e
	case row.Shown() == nil:
		return replaceRow(key, nil)
	}
	e.Key = []byte(key)
	for _, field := range slices.Sorted(maps.Keys(row.Open)) {
		if field != cellmerge.Existence && !slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Name == field }) {
			roweffect.AddField(&e, field, row.Open[field].Shown())
		}
	}
	return e
}

// correctCells is for a merge in which the ledger's conflicts stay. It corrects the cells that the ledger has
// joined in another way than the file. Wherever else the two disagree in silence, the incoming change waits.
func (f *fileMerge) correctCells(ctx context.Context, merged state.Tree) ([][]execution.Effect, error) {
	var both [2]differences
	isCompared := f.hasText()
	if isCompared {
		var err error
		both, err = f.findDifferences(ctx, merged)
		if filetext.IgnoreNoText(err) != nil {
			return nil, err
		}
		isCompared = err == nil
	}

	disputed, err := f.listDisputedDrops(ctx, merged)
	if err != nil {
		return nil, err
	}
	effects, waiting := differences{}, map[string]bool{}
	for _, row := range f.doubtful {
		waiting[row] = !isCompared && len(disputed) == 0 && f.isOfFile(row) && f.isOnlyEdited(row) && !f.isInConflict(row)
	}
	for _, row := range slices.Concat(slices.Collect(maps.Keys(both[0])), slices.Collect(maps.Keys(both[1]))) {
		open, err := conflicts.Cells(ctx, merged, row)
		if err != nil {
			return nil, err
		}
		ours, theirs := withoutCells(both[0][row], open, disputed), withoutCells(both[1][row], open, disputed)
		switch {
		case !f.isApplied(row) || open[cellmerge.Existence] != nil || ours.Key == nil && theirs.Key == nil:
			continue
		case reflect.DeepEqual(ours, theirs) && ours.Fields != nil && f.isOnlyEdited(row) && f.mayWrite(f.file.Path):
			effects[row] = ours
		case f.mayDecide:
			waiting[row] = true
		}
	}
	if err := f.blameRows(waiting); err != nil {
		return nil, err
	}
	return f.listTransactions(ctx, merged, effects)
}

// withoutCells returns an effect without its changes of some cells, or the zero Effect if it has no others.
func withoutCells(e execution.Effect, open, dropped map[string]cellmerge.Cell) execution.Effect {
	if e.Fields == nil {
		return e
	}
	return withoutFields(e, func(f execution.FieldEffect) bool { return open[f.Name] != nil || dropped[f.Name] != nil })
}

// isApplied reports whether a row has changes, and the merge leaves none of them out.
func (f *fileMerge) isApplied(row string) bool {
	steps := f.stepsOn(row)
	return steps != nil && !slices.ContainsFunc(steps, func(s lineage.Step) bool { return f.sides.Status(s.Tx).IsAbsent })
}

// isOnlyEdited reports whether a key has one and the same row on both sides.
func (f *fileMerge) isOnlyEdited(row string) bool {
	isOther := func(s lineage.Step) bool { return s.Event != lineage.Edits && s.Event != lineage.Chooses }
	return (f.lines[row][0] == nil || f.lines[row][1] == nil) && !f.mayDecide || !slices.ContainsFunc(f.stepsOn(row), isOther)
}

// blameRows makes the incoming changes of some rows wait. It returns nil if they have none.
func (f *fileMerge) blameRows(rows map[string]bool) error {
	words := "both sides have changed the same part of " + f.file.Path
	var faults []hold.Fault
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		fault := hold.Fault{Rows: []string{row}, Words: words}
		for _, s := range f.lines[row][1] {
			fault.Txs = append(fault.Txs, s.Tx)
		}
		fault.Txs = append(fault.Txs, f.listIncomingDrops(row)...)
		if rows[row] && fault.Txs != nil {
			faults = append(faults, fault)
		}
	}
	return blameFaults(faults...)
}

// listTransactions returns a transaction for each effect. Deletions come first, since they may free a unique
// value.
func (f *fileMerge) listTransactions(ctx context.Context, merged state.Tree, effects differences) ([][]execution.Effect, error) {
	var deletions, others []execution.Effect
	for _, row := range slices.Sorted(maps.Keys(effects)) {
		old, _, err := merged.Get(ctx, []byte(row))
		if err != nil {
			return nil, err
		}
		e, err := filetext.StoreLongValues(effects[row], old, f.writer)
		if err != nil {
			return nil, err
		}
		if e.Kind == execution.EffectDelete {
			deletions = append(deletions, e)
		} else {
			others = append(others, e)
		}
	}
	return merge.OneByOne(append(deletions, others...)), nil
}

func (f *fileMerge) trackingKey() string {
	return string(key.RowFromEncoded(query.TrackedFilesTable, key.Append(nil, key.Text(f.file.Path))))
}

// correctForm resolves the conflicts in the form of a document by the form of its merged text. The ledger
// joins two forms only by line, and they lack the lines of the rows.
func (f *fileMerge) correctForm(ctx context.Context, merged state.Tree) ([][]execution.Effect, error) {
	if !f.hasFormConflict || !f.hasText() || f.texts[0].HasConflicts || !f.mayWrite(f.trackingKey()) {
		return nil, nil
	}
	row, err := conflicts.Row(ctx, merged, f.trackingKey())
	if err != nil {
		return nil, err
	}
	shown, err := f.openTable(ctx, merged)
	if err != nil {
		return nil, filetext.IgnoreNoText(err)
	}
	file, _, err := f.texts[0].Compare(ctx, f.file.Format, shown)
	if err != nil {
		return nil, filetext.IgnoreNoText(err)
	}
	put, err := importer.FormPut(f.file.Path, row.Fields, file.File, filetext.ColumnsIn(file, shown.Schema))
	if err != nil {
		return nil, nil //nolint:nilerr // a form that cannot be stored stays in conflict
	}

	e := execution.Effect{}
	for _, field := range put.Fields {
		roweffect.AddField(&e, field.Name, field.Enc)
	}
	for _, name := range put.Unset {
		roweffect.AddField(&e, name, nil)
	}
	isForm := func(field string) bool {
		return field == form.TemplateField || field == form.LayoutField || form.IsAmendment(field)
	}
	row.Open = maps.Clone(row.Open)
	maps.DeleteFunc(row.Open, func(field string, _ cellmerge.Cell) bool { return !isForm(field) })
	if len(row.Open) == 0 || row.Shown() == nil {
		return nil, nil
	}
	return f.listTransactions(ctx, merged, differences{f.trackingKey(): closeCells(f.trackingKey(), row, e)})
}

func listEditedFields(seen, edited []byte) []string {
	if edited == nil {
		return nil
	}
	names := roweffect.FieldNames(seen, edited)
	return slices.DeleteFunc(names, func(name string) bool { return !differIn(seen, edited, name) })
}
