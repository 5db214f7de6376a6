package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/format/formats"
	"aergo/internal/textfile"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/worktree/contents"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// WriteResult describes the outcome of updating a file from its table.
type WriteResult struct {
	Path, Table string
	Rows        uint64 // the number of rows changed in the file
	IsPlain     bool   // Rows counts lines
	Created     bool
	Removed     bool          // the branch does not have the file
	Rearranged  bool          // the file got the shared row order and spelling
	Disputed    change.Cells  // disputed cells, in which the file keeps the user's values
	Dropped     *DroppedError // columns that the file keeps because they have edits
	Left        error         // the reason why the file was not updated
	Notes       []string      // notes for the user
	IsUrgent    bool          // the notes tell of a conflict or of values that are put back, so --quiet must show them
	Recoded     string        // the file's old encoding, if it lacked a character and was replaced

	hasCalls bool        // see Cause.keepsCalls
	isBare   bool        // it is a new large CSV file without guards, so the default style cannot change it
	patch    rowPatch    // lets applyLayout skip the unchanged rows
	changes  change.List // what was written into the file's copy
	lines    *oldLines   // nil unless a row without a key was replaced by an equal one
	// LeftOut has those of Notes that say what a merged workbook may lack of one side.
	LeftOut []string
}

// A writer gives the files with rows their tables' changes, for one cause.
type writer struct {
	*clone
	drafts   *draft.Builder
	comparer *comparer

	cause   Cause
	changed changedTables
	first   *record.Step // see stampsBefore
}

func (t *Tree) newWriter(cause Cause) *writer {
	return &writer{clone: t.clone, drafts: t.drafts, comparer: t.comparer, cause: cause}
}

// writeAll updates the files to match their tables, preserving unstaged edits. It returns the files that it
// has changed or had to skip.
func (t *Tree) writeAll(ctx context.Context, wr *writer) (out []WriteResult, err error) {
	if t.IsOff() {
		return nil, nil
	}
	if _, err := t.tracking.Read(ctx); err != nil {
		return nil, err
	}
	if !t.tracking.HasAny && !t.HasFiles() && len(t.record.Claims) == 0 {
		return nil, nil
	}
	err = t.update(ctx, func() error {
		tracked, renames, err := t.finder.followRenames(ctx) // reread: a file may have been added while waiting for the lock
		if err != nil {
			return err
		}
		layouts, err := importer.ReadLayouts(ctx, t.api)
		if err != nil {
			return err
		}
		plain, err := tracking.PlainAt(ctx, t.api, "")
		if err != nil {
			return err
		}
		isGits := func(name, _ string) bool { return t.record.Git.Has(name) }
		maps.DeleteFunc(tracked, isGits)
		maps.DeleteFunc(plain, isGits)
		out = wr.removeLeftovers(ctx, tracked, plain)
		written, err := t.plain.writeAll(ctx, plain, tracked, &wr.changed, wr.cause.HeadMoved)
		if err != nil {
			return err
		}
		out = append(out, written...)

		wr.changed.keep(true)
		defer wr.changed.keep(false)
		for _, name := range sortedPaths(tracked) {
			if t.record.Claims[name].Untracked || filename.IsOtherTable(name) && t.record.Files[filename.Path(name)] != nil {
				continue
			}
			all := wr.writeTables(ctx, name, tracked[name], layouts)
			all[0].Notes = append(all[0].Notes, renames[name]...)
			for i := range all {
				if wr.isWorthReporting(&all[i]) {
					out = append(out, all[i])
				}
			}
		}
		return nil
	})
	return out, err
}

// writeTables updates one working file, and returns a result for each of its tables.
func (wr *writer) writeTables(ctx context.Context, name, tableName string, layouts *importer.Layouts) []WriteResult {
	defer wr.disk.Examine(name)()
	wr.first = nil
	main := WriteResult{Path: name, Table: tableName}
	s, err := wr.beginSavedWrite(ctx, name, tableName, layouts)
	if err := cmp.Or(wr.owner.CheckPath(name), err); err != nil {
		return []WriteResult{{Path: name, Table: tableName, Left: err}}
	}
	if err := wr.owner.Acquire(ctx, name, wr.comparer.checkUncounted); err != nil {
		return []WriteResult{{Path: name, Table: tableName, Left: err}}
	}
	if isCreated, err := s.create(ctx, &main); isCreated || err != nil {
		main.Left, main.hasCalls = cmp.Or(err, s.reportMerge(ctx, &main)), s.file.HasCalls
		return []WriteResult{main}
	}

	all := wr.patchTables(ctx, name, tableName, layouts, s.keepsSpelling())
	if err := s.finish(ctx, &all[0]); all[0].Left == nil {
		all[0].Left = err
	}
	if all[0].Left == nil {
		all[0].Left = s.reportMerge(ctx, &all[0])
	}
	all[0].hasCalls = s.file.HasCalls
	for i := range all {
		if all[i].Left == nil {
			all[i].Left = wr.recordKeptLines(ctx, &all[i])
		}
	}
	return all
}

// patchTables writes the changes of its tables into a file. It writes the rows before the file's form, since
// the form's changes to individual cells ([form.Details]) may belong to new rows.
func (wr *writer) patchTables(ctx context.Context, name, tableName string, layouts *importer.Layouts, keepsSpelling bool) []WriteResult {
	main, err := wr.write(ctx, name, tableName)
	main.Left = err
	if err != nil && !errors.Is(err, repo.ErrNoTable) && !errors.Is(err, ErrKey) {
		return []WriteResult{main}
	}

	all := []WriteResult{main}
	for _, other := range wr.record.OtherTables(name) {
		w, err := wr.write(ctx, other, wr.record.Files[other].Table)
		w.Left = err
		all = append(all, w)
	}
	if main.Left == nil {
		all[0].Left = wr.applySharedForm(ctx, &all[0])
	}
	if all[0].Left == nil {
		all[0].Left = wr.dropErasedCopies(ctx, name)
	}
	for _, other := range wr.record.WithOtherTables(name) {
		i := slices.IndexFunc(all, func(w WriteResult) bool { return w.Path == other })
		if i < 0 { // the new form has added this table
			i, all = len(all), append(all, WriteResult{Path: other, Table: wr.record.Files[other].Table})
		}
		if all[i].Left == nil {
			all[i].Left = wr.applyLayout(ctx, &all[i], layouts, keepsSpelling)
		}
	}
	return all
}

// isWorthReporting reports whether a file has been changed, or skipped for a reason that the user can act on.
func (wr *writer) isWorthReporting(w *WriteResult) bool {
	isGone := errors.Is(w.Left, repo.ErrNoTable) || errors.Is(w.Left, ErrKey)
	if isGone && wr.record.Files[w.Path] != nil { // this branch has other tables, or the table has been dropped
		conflict := wr.comparer.droppedTable(w.Path)
		isDropped := errors.Is(w.Left, ErrKey)
		*w = WriteResult{Path: w.Path, Table: w.Table, Left: conflict}
		return conflict != nil && isDropped
	}
	if isGone && (filename.IsOtherTable(w.Path) || errors.Is(w.Left, ErrKey)) {
		return false
	}
	return w.Rows > 0 || w.Created || w.Rearranged || w.Left != nil || w.Dropped != nil || len(w.Disputed)+len(w.Notes) > 0
}

// write updates one file to match its table.
func (wr *writer) write(ctx context.Context, name, tableName string) (out WriteResult, err error) {
	out = WriteResult{Path: name, Table: tableName}
	if err := wr.owner.CheckPath(name); err != nil {
		return out, err
	}
	if main := wr.record.Files[filename.Path(name)]; main != nil && filename.IsOtherTable(name) && wr.disk.IsMissing(name) {
		return wr.write(ctx, filename.Path(name), main.Table)
	}
	w := wr.record.Files[name]
	if w != nil && len(wr.record.OtherTables(name)) > 0 && wr.disk.IsMissing(name) { // its tables' copies may have different rows
		wr.record.Forget(name)
		w = nil
	}
	if w == nil {
		return wr.create(ctx, out)
	}
	out.Created = wr.disk.IsMissing(name)
	if !out.Created {
		isCurrent, err := wr.changed.isCurrent(ctx, wr.api, w)
		if err != nil {
			return out, err
		}
		if isCurrent {
			w.SetShows(wr.changed.at)
			return out, nil
		}
	}
	at, err := wr.api.Now(ctx)
	if err != nil {
		return out, err
	}
	if err := wr.comparer.followHiddenKeys(ctx, name); err != nil {
		return out, err
	}
	if wr.comparer.hasNewKeyColumn(ctx, w) || wr.comparer.hasKeyAgain(ctx, w) {
		return wr.recreate(ctx, out)
	}
	since, _ := importer.ChangedSince(ctx, wr.api, w.Table, w.Shows.Block) // on error, all rows are compared
	if out.Created || !since.IsAll || len(since.Changes) > 0 {
		err = wr.catchUp(ctx, &out, at.Block, since)
	}
	if err == nil {
		w.SetShows(at)
	}
	if formats.HasStyle(filename.Format(name)) && slices.ContainsFunc(since.Changes, changesZeros) {
		w.Layout.Copy, w.Saved.Copy = "", "" // catchUp skips equal numbers, so the file must be built again
	}
	return out, err
}

// catchUp updates a working file, and the stored copy against which its edits are detected, to match the
// table. block is the branch's head, or empty if there are uncommitted changes.
func (wr *writer) catchUp(ctx context.Context, out *WriteResult, block string, since importer.TableChanges) error {
	if since.IsAll && !out.Created {
		e, err := wr.comparer.editsNear(ctx, out.Path, since.Changes)
		if err == nil {
			err = wr.writeChanges(ctx, out, e, block, since)
		}
		if !errors.Is(err, importer.ErrExcerpt) {
			return err
		}
	}
	e, err := wr.comparer.edits(ctx, out.Path)
	if err != nil {
		return err
	}
	return wr.writeChanges(ctx, out, e, block, since)
}

// writeChanges updates a working file to match its table, as catchUp does, given e, the user's edits to the
// file.
func (wr *writer) writeChanges(ctx context.Context, out *WriteResult, e *edits, block string, since importer.TableChanges) error {
	w := wr.record.Files[out.Path]
	in, err := wr.readForWrite(ctx, out.Path, e, block, since)
	if err != nil {
		return err
	}
	if !out.Created && in.isUpToDate() {
		delete(wr.comparer.cache, out.Path)
		return wr.record.StoreRowKeys(w, e.Copy) // the cells' types may have changed
	}
	wr.comparer.keepQuestions(ctx, out.Path, e)
	if e.question != nil {
		if len(e.doubted) == 0 || len(e.doubted.Then(in.changes)) > 0 { // the file would then contain a later change, and pass for new
			return e.questionAbout(out.Path)
		}
		if e, err = wr.comparer.compare(ctx, out.Path, statedBase{answer: copies.Before}, false, true); err != nil {
			return err
		}
		return wr.writeChanges(ctx, out, e, block, since) // the changes in question have been undone
	}
	d, err := in.decide()
	if err != nil {
		return err
	}
	if alike := e.findEqualChanges(w, d.merged.ForTable); len(alike) > 0 && !wr.cause.Discards {
		w.Disputed, w.Provisional = w.Disputed.With(alike), w.Provisional.With(alike)
		return fmt.Errorf("%w: %s", ErrDisputed, e.NameRows(alike).Summary())
	}
	if err := wr.carryOut(ctx, out.Path, e, &d); err != nil {
		return err
	}

	out.Rows, out.Disputed, out.Notes = uint64(len(d.wrote)), e.NameRows(d.merged.Disputed), append(e.noteOnVersion(), d.notes...)
	out.Recoded = e.replacedEncoding(d.file)
	out.lines = findOldLines(e, in.state.Copy, d.wrote)
	out.IsUrgent = len(e.unseen)+len(e.dropped)+len(e.WasCalled) > 0
	if since.IsAll && d.isRowPatch {
		out.patch = rowPatch{in.state.Copy, in.changes}
	}
	out.changes, out.Dropped = in.changes, e.droppedColumns(out.Path, w.Table)
	if added, _, removed := in.changes.Count(); out.Created {
		out.Rows = uint64(e.Copy.Rows.Len()) + added - removed
	}
	return nil
}

// replacedEncoding returns the file's encoding if its next version has had to become UTF-8, and otherwise "".
func (e *edits) replacedEncoding(next []byte) string {
	if textfile.MarkedEncoding(next) != textfile.UTF8 {
		return ""
	}
	return e.Latest().Options.Encoding
}

func (wr *writer) readForWrite(
	ctx context.Context, name string, e *edits, block string, since importer.TableChanges,
) (_ *writeInput, err error) {
	w := wr.record.Files[name]
	if err := wr.comparer.readCopy(ctx, w, e); err != nil {
		return nil, err
	}
	in := &writeInput{state: *w, edits: e, order: wr.tracking.RowOrder(ctx, name, w), discards: wr.cause.Discards}
	if in.base, err = filetext.WithTableColumns(w.Columns, e.Table, e.Copy, filetext.OwnColumns{KeepsMembers: w.KeepsMembers}); err != nil {
		return nil, err
	}
	for _, part := range wr.record.WithOtherTables(filename.Path(name)) {
		in.base.TableSheets = append(in.base.TableSheets, wr.record.Files[part].Reading.Sheet)
	}
	if in.changes, err = e.Table.Beyond(ctx, e.Copy, since, in.base); err != nil {
		return nil, err
	}
	if in.withheld, err = wr.record.LoadChanges(w.Withheld, &e.Edits); err != nil {
		return nil, err
	}
	if e.File.Rows != nil && len(in.changes) > 0 {
		if in.spellings, err = wr.tracking.ReadSpellings(ctx, name, w.Table); err != nil {
			return nil, err
		}
	}
	i := slices.IndexFunc(w.Past, func(p record.PastCopy) bool { return p.Block == block })
	if i < 0 || e.File.Rows != nil || len(wr.record.OtherTables(filename.Path(name))) > 0 { // a past copy would lack the other tables' rows
		return in, nil
	}
	in.past = &pastVersion{reading: w.Past[i].Reading}
	in.past.data, err = wr.contents.Load(w.Past[i].Copy)
	return in, err
}

// carryOut writes a file, and stores what its record names. The record stays as it is unless all succeeds.
func (wr *writer) carryOut(ctx context.Context, name string, e *edits, d *writeDecision) (err error) {
	w, now := wr.record.Files[name], d.state
	if now.Deleted, err = wr.record.StoreChanges(d.kept, e.Table.Schema); err != nil {
		return err
	}
	if now.Withheld, err = wr.record.StoreChanges(d.withheld, e.Table.Schema); err != nil {
		return err
	}
	if err := wr.recordStep(ctx, &now, e, d.wrote, d.merged.ForTable); err != nil {
		return err
	}
	now.Reading, now.Columns = d.reading, change.NamesIn(e.Table.Schema)
	if d.excerpt.Rows != nil {
		err = wr.record.StoreRowKeys(&now, d.excerpt)
	} else {
		err = wr.record.StoreTableKeys(ctx, &now, e.Table, d.copied)
	}
	if err != nil {
		return err
	}

	defer func() { w.Intent = nil }()
	if err := wr.logWrite(w, e, now, d); err != nil {
		return err
	}
	if err := wr.record.WriteWithCopy(name, &now, d.copied, d.file); err != nil {
		return err
	}
	if d.excerpt.Rows != nil {
		wr.contents.PutIndex(now.Copy, d.excerpt)
	}
	*w = now
	return nil
}

// logWrite saves a [record.Intent] for a working file that is about to be overwritten, if it needs one.
func (wr *writer) logWrite(w *record.File, e *edits, next record.File, d *writeDecision) error {
	if !e.needsIntent(d.wrote) {
		return nil
	}
	if err := wr.record.LogIntent(w, next, d.copied, record.Intent{File: contents.Name(d.file)}); err != nil {
		return err
	}
	return wr.owner.SaveRecord()
}
