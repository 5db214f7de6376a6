package merging

import (
	"context"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/format/formats"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/ops/filetext"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/equal"
	"aergo/table/hiddenkey"
	"aergo/table/operation"
)

// A table that comes from a text file can be merged in two ways: by the ledger's rules, and as the file that
// people have saved. This is the one place that compares the two.
//
//	the ledger's merge            the file's merge   result
//	clean                         the same rows      clean
//	clean                         other rows         the file's rows
//	clean                         a conflict         the incoming change waits
//	a key was corrected or moved  clean              the file's rows, so an edit follows its row
//	a conflict within a row       clean by line      the file's rows, as git would merge them
//	any other conflict            anything           the conflict stays
//
// The file has a say only about changes that came from saving it, in a table without a stated key. Counters,
// rules, calls, and changes by command or SQL go by the ledger. So a guess about the file's rows can add a
// conflict, but never lifts one: that takes git's merge, or a move that package lineage knows.

// fileMerge compares the two merges of one file.
type fileMerge struct {
	*job
	file   filetext.File
	sides  *cellwise.Outcome
	tracer *lineage.Tracer

	lines map[string][2]lineage.Line // the work of the target and the source on the table, by key
	// doubtful lists the keys that both sides have changed in a way which the file may merge differently.
	doubtful        []string
	isExcluded      map[string]bool // the keys under which the ledger's merge lists a conflict
	isAsked         map[string]bool // those of them whose conflict is a question about an equal number
	mayDecide       bool            // see hasSay
	followsText     bool            // see mayFollowText
	savedDrops      map[string]bool // see isSavedDrop
	hasFormConflict bool
	texts           [2]filetext.Text // the merged file with our side of its conflicts, and with theirs
}

// listFiles returns the working files of the target.
func (m *job) listFiles(ctx context.Context) ([]filetext.File, error) {
	l := edit.WithWriter(m.ledger, m.writer)
	return filetext.ListFiles(ctx, filetext.Ledger{Ledger: l, Present: l.State(m.plan.Target)}, "")
}

// selectTextFiles returns the text files of the wanted tables. It returns none for a merge that is imported,
// since git has merged the files then.
func (m *job) selectTextFiles(files []filetext.File, isWanted func(tableID string) bool) []filetext.File {
	return slices.DeleteFunc(slices.Clone(files), func(f filetext.File) bool {
		return m.Imported != (object.Imported{}) || f.Format == "" || formats.HasForm(f.Format) || !isWanted(f.Table)
	})
}

// compareFiles returns a correction for each file that may merge differently than its table.
func (m *job) compareFiles(ctx context.Context, d *merge.Draft, tracer *lineage.Tracer) (all []correction, _ error) {
	files := m.selectTextFiles(m.files, func(tableID string) bool { return !slices.Contains(m.movedTables, tableID) })
	if len(files) == 0 {
		return nil, nil
	}
	met := listMetKeys(d)
	for _, file := range files {
		f := &fileMerge{job: m, file: file, sides: d.Sides, tracer: tracer}
		c, err := f.compare(ctx, d, met[file.Table])
		if err != nil {
			return nil, err
		}
		all = append(all, c...)
	}
	return all, nil
}

// listMetKeys returns, by table, the keys whose rows the ledger could not simply take from one side.
func listMetKeys(d *merge.Draft) map[string]map[string]bool {
	met := map[string]map[string]bool{}
	note := func(row string, isContested bool) {
		if kind, name, _, err := key.Split([]byte(row)); err == nil && kind == key.KindRow {
			if met[name] == nil {
				met[name] = map[string]bool{}
			}
			met[name][row] = isContested
		}
	}
	for _, x := range d.Excluded() {
		note(string(x.Key), false)
	}
	for row := range d.Sides.ContestedRows() {
		note(row, true)
	}
	for row := range d.Sides.SparedRows() {
		note(row, true)
	}
	return met
}

// compare returns the corrections of the file's table and form. met has the table's entry of listMetKeys.
func (f *fileMerge) compare(ctx context.Context, d *merge.Draft, met map[string]bool) ([]correction, error) {
	if err := f.findFormConflict(ctx, d.State()); err != nil {
		return nil, err
	}
	mayMeanMore, err := f.mayChangeMeaning(ctx)
	if err != nil {
		return nil, err
	}
	if len(met) == 0 && !mayMeanMore && !f.hasFormConflict {
		return nil, nil
	}
	if f.mayDecide, err = f.hasSay(ctx); err != nil {
		return nil, err
	}
	if f.mayDecide {
		f.doubtful = slices.DeleteFunc(slices.Sorted(maps.Keys(met)), func(row string) bool { return !f.mayDiffer(row, met[row]) })
	}
	if len(f.doubtful) == 0 && !mayMeanMore && !f.hasFormConflict {
		return nil, nil
	}

	f.lines = f.tracer.TraceSides(func(op *operation.Op) bool { return op.Table == f.file.Table && op.Code != operation.Define })
	f.doubtful = slices.DeleteFunc(f.doubtful, func(row string) bool {
		return f.lines[row][0] == nil || f.lines[row][1] == nil || !slices.ContainsFunc(f.stepsOn(row), isSaved)
	})
	if f.mayDecide {
		f.doubtful = append(f.doubtful, f.listRowsOfDrops()...)
	}
	mayMeanMore = mayMeanMore && f.hasWorkOf(0) && f.hasWorkOf(1)
	if len(f.doubtful) == 0 && !mayMeanMore && !f.hasFormConflict || f.isDecidedBefore() {
		return nil, nil
	}
	f.isExcluded, f.isAsked = map[string]bool{}, map[string]bool{}
	for _, x := range d.Excluded() {
		f.isExcluded[string(x.Key)] = true
		if x.Reason == object.ReasonHeld && equal.QuestionOf(string(x.Found)) == equal.Number {
			f.isAsked[string(x.Key)] = true
		}
	}
	if err := f.mergeTexts(ctx); err != nil {
		return nil, err
	}

	rows := correction{name: f.file.Path, message: "Merge the rows of " + f.file.Path + " as its text merges", find: f.correctCells}
	text := correction{name: f.trackingKey(), message: "Merge the text of " + f.file.Path, find: f.correctForm}
	rows.check = f.checkNothingLost
	f.followsText = f.mayFollowText()
	if !f.followsText {
		return []correction{rows, text}, nil
	}
	rows.lines, rows.find = f.lines, f.correctRows
	columns := correction{name: rows.name, message: "Merge the columns of " + f.file.Path + " as its text merges", find: f.correctColumns}
	return []correction{columns, rows, text}, nil
}

// findFormConflict sets f.hasFormConflict.
func (f *fileMerge) findFormConflict(ctx context.Context, merged state.Tree) error {
	past, row := f.sides.History(), f.trackingKey()
	open, err := conflicts.Cells(ctx, merged, row)
	f.hasFormConflict = open != nil && past.Open(f.sides.Target(), row) == nil && past.Open(f.sides.Source(), row) == nil
	return err
}

// hasSay reports whether the file may decide about the table's rows: nobody has stated their key, and no
// resolver decides. The names of a mapping's members are no guess, but they are the file's own.
func (f *fileMerge) hasSay(ctx context.Context) (bool, error) {
	if f.hasLogic {
		return false, nil
	}
	schema, past := schemaRow(f.file.Table), f.sides.History()
	for _, side := range [...]cellmerge.Block{f.sides.Target(), f.sides.Source()} {
		if !f.tracer.IsGuessed(side, f.file.Table) && !hiddenkey.Is(table.ReadStoredSchema(past.Row(side, schema).Fields).Key()) {
			has, err := f.file.HasIDs(ctx, f.repository())
			return has, filetext.IgnoreNoText(err)
		}
	}
	return true, nil
}

// hasWorkOf reports whether the target (0) or the source (1) has saved a change, or dropped a member.
func (f *fileMerge) hasWorkOf(side int) bool {
	for _, lines := range f.lines {
		if slices.ContainsFunc(lines[side], isSaved) {
			return true
		}
	}
	return f.dropsMembers(side)
}

// isDecidedBefore reports whether a side has left out some of the other's work in an earlier merge. The file
// at the merge base may have that work, and the side's file would then seem to take it back.
func (f *fileMerge) isDecidedBefore() bool {
	past, heads := f.sides.History(), [...]cellmerge.Block{f.sides.Target(), f.sides.Source()}
	for _, lines := range f.lines {
		for i, line := range lines {
			if slices.ContainsFunc(line, func(s lineage.Step) bool { return past.Lacks(heads[1-i], s.Tx) }) {
				return true
			}
		}
	}
	return false
}

func (f *fileMerge) repository() filetext.Ledger {
	return filetext.Ledger{Ledger: edit.WithWriter(f.ledger, f.writer)}
}

// mergeTexts sets f.texts. It leaves them empty if a version is missing, or the file cannot be merged.
func (f *fileMerge) mergeTexts(ctx context.Context) (err error) {
	var texts [3]filetext.Text
	for i, at := range [...]object.Hash{f.plan.Bases[0].ID, f.sides.Target(), f.sides.Source()} {
		if texts[i], err = filetext.ReadWithRows(ctx, f.repository(), f.file.Name, at.String()); err != nil {
			return filetext.IgnoreNoText(err)
		}
		texts[i].IsByLine, texts[i].HasConflicts = true, false // only this merge counts
	}
	if f.texts, err = filetext.Merge(f.file.Format, texts[0], texts[1], texts[2]); err != nil {
		return filetext.IgnoreNoText(err)
	}
	switch f.Mode {
	case object.ModeOurs:
		f.texts[1] = f.texts[0]
	case object.ModeTheirs:
		f.texts[0] = f.texts[1]
	}
	return nil
}

func (f *fileMerge) hasText() bool { return f.texts[0].Views != nil }

// mayFollowText reports whether the merged file may decide all rows, also those that are in conflict.
func (f *fileMerge) mayFollowText() bool {
	if !f.mayLift(f.file.Path) || !f.hasText() || !f.mayDecide {
		return false
	}
	for row, lines := range f.lines {
		if lines[0] != nil && lines[1] != nil && !f.mayFollowRow(row) {
			return false
		}
	}
	return true
}

// mayFollowRow concerns a key that both sides have changed.
func (f *fileMerge) mayFollowRow(row string) bool {
	past, ours, theirs := f.sides.History(), f.lines[row][0], f.lines[row][1]
	isSure := f.texts[0].IsByLine || f.choosesSide()
	switch {
	case f.isAsked[row]: // git takes two equal changes for one
		return false
	case past.Open(f.sides.Target(), row) != nil || past.Open(f.sides.Source(), row) != nil:
		return false
	case ours.Has(lineage.Creates) || theirs.Has(lineage.Creates): // rivals, or a key that is used again
		return cellmerge.SameFields(past.Row(f.sides.Target(), row).Fields, past.Row(f.sides.Source(), row).Fields)
	case ours.Has(lineage.Moves) || theirs.Has(lineage.Moves):
		return f.isOfFile(row) && (isSure || onlyEdits(ours) || onlyEdits(theirs) || moveAlike(ours, theirs))
	}
	return !f.isInConflict(row) || isSure && f.isOfFile(row)
}

// onlyEdits reports whether a line leaves its row under its key.
func onlyEdits(l lineage.Line) bool {
	return !slices.ContainsFunc(l, func(s lineage.Step) bool { return s.Event != lineage.Edits && !s.ByMerge })
}

// moveAlike reports whether two lines end by making the same correction of a key.
func moveAlike(a, b lineage.Line) bool {
	x, y := a[len(a)-1], b[len(b)-1]
	return x.Event == lineage.Moves && y.Event == lineage.Moves && x.IsAtomic && y.IsAtomic && x.Destination() == y.Destination()
}

// isInConflict reports whether the ledger's merge opens a cell of a row, or leaves out one of its changes.
func (f *fileMerge) isInConflict(row string) bool {
	return f.isExcluded[row] || f.sides.OpenCells(row) != nil ||
		slices.ContainsFunc(f.stepsOn(row), func(s lineage.Step) bool { return f.sides.Status(s.Tx).IsAbsent })
}

// isOfFile reports whether the changes of a row came from saving the file. A single edit by command also
// counts, where it merely follows a row that the other side has moved.
func (f *fileMerge) isOfFile(row string) bool {
	lines := f.lines[row]
	for i, line := range lines {
		for _, s := range line {
			follows := lines[1-i].Has(lineage.Moves) && s.Event == lineage.Edits && s.Op.Code == operation.Put && !s.IsAtomic
			if !isSaved(s) && !s.ByMerge && !follows {
				return false
			}
		}
	}
	return lines[0] != nil || lines[1] != nil
}

func isSaved(s lineage.Step) bool { return s.Body.IsSaved() && !s.Op.Code.IsDelta() }

func (f *fileMerge) stepsOn(row string) lineage.Line {
	return slices.Concat(f.lines[row][0], f.lines[row][1])
}
