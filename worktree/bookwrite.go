package worktree

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
)

// bookDraft is a workbook that is about to be written, with the new [fileState] of each of its tables.
type bookDraft struct {
	tables           []draftTable // the main table first
	outline          workbook.Outline
	notes            []string
	isMerged         bool        // see buildMerged
	overridesAliases bool        // see filetext.OverridesAlias
	patched          change.List // the rows in which it differs from the saved version that it was made from
}

// draftTable is one table of a [bookDraft], a workbook that is about to be written.
type draftTable struct {
	name  string
	state *fileState
	shown *importer.Table
	file  importer.File
}

func (d *bookDraft) data() []byte { return d.tables[0].file.Data }

func (d *bookDraft) book() (book form.Book) {
	for _, table := range d.tables {
		book = append(book, table.file.File)
	}
	return book
}

// describeOthers returns the messages to print when a workbook is first written, including one for each table
// besides its main one.
func (d *bookDraft) describeOthers() []string {
	notes := d.notes
	for _, table := range d.tables[1:] {
		notes = append(notes, fmt.Sprintf("its sheet %q holds table %s", table.state.Reading.Sheet, table.state.Table))
	}
	return notes
}

// reread parses all tables of the workbook that is being written again, from the new file content data.
// sheets gives each table's sheet in data; nil means that the sheets are unchanged.
func (d *bookDraft) reread(data []byte, sheets []string) (err error) {
	for i := range d.tables {
		table := &d.tables[i]
		if sheets != nil {
			table.file.Reading.Sheet, table.file.Options.Sheet, table.state.Reading.Sheet = sheets[i], sheets[i], sheets[i]
		}
		if table.file, err = table.file.Reread(data); err != nil {
			return err
		}
	}
	return nil
}

// update rearranges the sheets, rows and columns of the workbook d to match the given outline. It also
// applies details, the changes to single parts such as cells and column widths.
func (d *bookDraft) update(to workbook.Outline, details form.Details) error {
	done, err := d.book().Update(workbook.Update{From: d.outline, To: to, Details: details})
	if err != nil {
		return err
	}
	d.outline, d.notes = to, append(d.notes, done.Notes...)
	return d.reread(done.Data, done.TableSheets)
}

// describeOverruled returns notes for the user about the workbook parts in overruled. One person removed each
// of these parts, but it was kept because another person edited a cell in it. A part gets a note only if the
// argument newer holds a change to the part or to something inside it.
func describeOverruled(o workbook.Outline, overruled []workbook.Address, newer form.Details) (notes []string) {
	for _, a := range overruled {
		at, ok := o.Locate(a)
		if ok && slices.ContainsFunc(newer.Addresses(), func(b workbook.Address) bool { return a == b || a.Contains(b) }) {
			notes = append(notes, fmt.Sprintf("kept %s: one person removed it, but another edited a cell in it", at))
		}
	}
	return notes
}

// rowOrder returns the shared order of the rows of w, a table of the named workbook. If that order cannot be
// read, new rows are appended, and applyLayout reports the error.
func (t *Tree) rowOrder(ctx context.Context, name string, w *fileState) workbook.Order {
	if isExternal(name) {
		return nil
	}
	return func(tuples [][]byte) []int {
		l, err := t.layoutOf(ctx, name, w)
		if err != nil {
			return nil
		}
		order, _ := l.Order(ctx, tuples, w.Layout.Adoption.Order || w.Copy == "")
		return order
	}
}

// buildBook returns a workbook as it would be written in a new clone: the workbook stored in the repository,
// filled with its tables' rows and with the shared changes ([form.Details]) applied. w is the new state of
// the main table.
func (t *Tree) buildBook(ctx context.Context, name string, w *fileState, shown *importer.Table) (*bookDraft, error) {
	f, err := t.formOf(ctx, name)
	if err != nil {
		return nil, err
	}
	m, err := f.Manifest(w.Reading.Format)
	if err != nil {
		return nil, err
	}
	f.Sheet, f.Order = m.MainSheet, t.rowOrder(ctx, name, w)
	file, err := t.fill(ctx, w, shown, f)
	if err != nil {
		return nil, err
	}

	d := &bookDraft{tables: []draftTable{{name, w, shown, file}}, outline: m.Outline}
	data := file.Data
	for _, sheet := range m.Tables {
		if data, err = t.fillOtherTable(ctx, d, sheet, data); err != nil {
			return nil, fmt.Errorf("table %s: %w", sheet.Table, err)
		}
	}
	if len(m.Tables) > 0 {
		err = d.reread(data, nil)
	}
	if err != nil || len(f.Details) == 0 {
		return d, err
	}
	to, _ := m.Outline.With(f.Details, m.TableSheets())
	return d, d.update(to, f.Details)
}

// fillOtherTable adds a table other than the main table to d, a workbook that is being built. It returns the
// workbook with that table's rows filled in. If the table no longer exists, its sheet stays empty.
func (t *Tree) fillOtherTable(ctx context.Context, d *bookDraft, sheet workbook.TableSheet, data []byte) ([]byte, error) {
	name := d.tables[0].name + tableSeparator + sheet.Table
	shown, w, err := t.newFileState(ctx, name, sheet.Table)
	if errors.Is(err, repo.ErrNoTable) || errors.Is(err, ErrKey) {
		kind, _ := formats.Workbook(formatOf(name)) // known to exist, since its manifest was read
		return kind.SkipGap(data)
	}
	if err != nil {
		return nil, err
	}
	if old := t.record.Files[name]; old != nil {
		at := w.Shows
		*w = *old
		w.Shows = at
	}
	f := form.NextTable(data, sheet)
	f.Order = t.rowOrder(ctx, d.tables[0].name, w)
	file, err := t.fill(ctx, w, shown, f)
	d.tables = append(d.tables, draftTable{name, w, shown, file})
	return file.Data, err
}

// share updates the file states of d's tables to record that the workbook being written consists of
// sharedForm plus the separately stored changes in details. sharedForm is the version of the workbook that is
// stored in the repository.
func (d *bookDraft) share(sharedForm string, details form.Details) {
	state := bookState{Details: details, Outline: d.outline}
	for i, table := range d.tables {
		table.state.Past = nil // past copies have the old form
		if i > 0 {
			state.Tables = append(state.Tables, table.state.Table)
		}
	}
	slices.Sort(state.Tables)
	d.tables[0].state.Form.Shared, d.tables[0].state.Form.bookState = sharedForm, state
}

// recordDraft is called once the workbook that d describes has been written. It stores the [fileState] of
// each of the workbook's tables in the clone's record of working files.
func (t *Tree) recordDraft(d *bookDraft) error {
	main := d.tables[0]
	old := t.record.Files[main.name]
	t.forget(main.name)
	for _, table := range d.tables {
		if err := t.recordCopy(table.name, table.state, d.data()); err != nil {
			return err
		}
		t.record.Files[table.name] = table.state
	}
	if old != nil { // update in place, because callers hold this pointer
		*old, t.record.Files[main.name] = *main.state, old
	}
	return nil
}

// applySharedBook does the work of applySharedForm for a workbook. It patches other people's changes
// ([form.Details]) into the file, and rebuilds the file only if they have stored a whole new workbook.
func (t *Tree) applySharedBook(ctx context.Context, out *WriteResult, w *fileState) error {
	if !hasTrackingRow(out.Path) {
		return nil
	}
	shared, err := t.sharedDetails(ctx, out.Path)
	needsRebuild := t.hasNewerForm(out.Path, w)
	if err != nil || !needsRebuild && maps.Equal(shared, w.Form.Details) {
		return err
	}
	e, err := t.edits(ctx, out.Path)
	if err == nil {
		err = t.readCopy(ctx, w, e)
	}
	if err != nil {
		return err
	}
	others, err := t.openOtherTables(ctx, out.Path)
	switch {
	case err != nil:
		return err
	case w.Form.Shared == "" || needsRebuild && e.book != nil && len(e.book.own.otherChanges) > 0:
		out.Notes = append(out.Notes, keepsOwnForm)
		return nil
	case e.hasEdits(w) || e.hasOldForm || slices.ContainsFunc(others, func(o sheetTable) bool { return o.edits.hasEdits(o.state) }):
		out.Notes = append(out.Notes, waitsForEdits)
		return nil
	}

	before, err := e.latestBook(others).Strip()
	if err != nil {
		return err
	}
	d := &bookDraft{outline: before.Snapshot(w.Form.Outline).Outline}
	for _, table := range append([]sheetTable{{out.Path, w, e}}, others...) {
		state := *table.state // the record stays as it is unless the file is written
		d.tables = append(d.tables, draftTable{table.name, &state, table.edits.Table, table.edits.latestFile()})
	}
	if needsRebuild {
		d, err = t.buildBook(ctx, out.Path, d.tables[0].state, e.Table)
	} else {
		d, err = t.patchBook(ctx, d, shared)
	}
	if err != nil {
		w.Form.Shared, w.Form.Details = t.sharedForm(out.Path), shared // so that the note is shown only once
		out.Notes = append(out.Notes, fmt.Sprintf(formDoesNotFit, err))
		return ctx.Err()
	}
	return t.writeDraft(out, d, before.Snapshot(w.Form.Outline), e.latestFile().Data, shared)
}

// patchBook returns the workbook d with other people's changes to its cells, formats, sheets and charts
// ([form.Details]) applied. Everything else stays as the user saved it. The exception is a change that
// restores a sheet, row or column whose contents the file no longer has: the workbook is then rebuilt.
func (t *Tree) patchBook(ctx context.Context, d *bookDraft, shared form.Details) (*bookDraft, error) {
	main := d.tables[0]
	f, err := t.formOf(ctx, main.name)
	if err != nil {
		return nil, err
	}
	m, err := f.Manifest(main.state.Reading.Format)
	if err != nil {
		return nil, err
	}
	to, overruled := m.Outline.With(shared, m.TableSheets())
	newer, gone := main.state.Form.newerDetails(shared)
	d.notes = describeOverruled(to, overruled, newer)
	if len(gone) == 0 && !d.outline.Restores(to) {
		return d, d.update(to, newer)
	}

	// Some stored changes to the workbook's cells or formats were withdrawn, or parts of the workbook were
	// restored, as after an undo or a checkout. Take the affected content from the workbook that a new clone
	// would get.
	state := *main.state
	built, err := t.buildBook(ctx, main.name, &state, main.shown)
	if err != nil {
		return nil, err
	}
	if d.outline.Restores(to) {
		built.notes = append(built.notes, d.notes...)
		return built, nil
	}
	stored, err := built.book().Strip()
	if err != nil {
		return nil, err
	}
	texts := stored.Snapshot(to)
	for a := range gone {
		if _, isThere := to.Locate(a); isThere {
			newer[a] = texts.Text(a)
		}
	}
	return d, d.update(to, newer)
}

// writeDraft overwrites a workbook with the new version in d, and remembers the form that the overwritten
// version had.
func (t *Tree) writeDraft(out *WriteResult, d *bookDraft, before *workbook.Snapshot, old []byte, shared form.Details) error {
	data, err := docversion.Renew(d.data())
	if err != nil {
		return err
	}
	d.tables[0].file.Data = data
	state := &d.tables[0].state.Form
	earlier := earlierForm{bookState: state.bookState, Shared: state.Shared, Version: docversion.Read(old), Next: docversion.Read(data)}
	d.share(t.sharedForm(out.Path), shared)
	// Forget the overwritten versions of the workbook's form in two cases. If the user has discarded their
	// own form, they may make the same edits again. If the replaced form has other tables than the new form,
	// the two cannot be compared.
	if t.cause.Discards || earlier.Shared == outdatedForm || !slices.Equal(earlier.Tables, state.Tables) {
		state.Earlier = nil
	} else {
		snapshot, err := json.Marshal(before)
		if err == nil {
			earlier.Snapshot, err = t.storeContent(snapshot)
		}
		if err != nil {
			return err
		}
		state.Earlier = append(slices.Clone(state.Earlier), earlier)
	}
	if len(state.Earlier) > maxEarlierForms {
		state.Earlier = slices.Delete(state.Earlier, 1, 2)
	}

	if err := t.putDraft(d, earlier.Version, earlier.Next); err != nil {
		return err
	}
	out.Notes = append(append(out.Notes, d.notes...), hasSharedForm)
	return nil
}

// putDraft writes the workbook d over the working file, and updates the recorded state of each of its tables.
// The workbook's version stamp changes from oldVersion to version.
func (t *Tree) putDraft(d *bookDraft, oldVersion, version string) error {
	main := d.tables[0]
	id, err := t.storeContent(d.data())
	if err != nil {
		return err
	}
	next := &intent{Then: main.state, File: id, Others: map[string]*fileState{}}
	for _, table := range d.tables {
		table.state.Copy, table.state.sighting = id, sighting{}
		table.state.addAlias(oldVersion, version)
		next.Others[table.name] = table.state
	}
	delete(next.Others, main.name)

	w := t.record.Files[main.name]
	w.Intent = next
	err = t.writeRecord()
	if err == nil {
		err = t.writeFile(main.name, d.data())
	}
	w.Intent = nil
	if err != nil {
		return err
	}
	return t.recordDraft(d)
}

// dropErasedCopies removes the remains of erased values from a workbook: in strings that no cell shows, and
// in previews. It does nothing while the file has edits, that is, while it differs from aergo's stored copy.
func (t *Tree) dropErasedCopies(name string) error {
	w := t.record.Files[name]
	if w == nil || !w.MayHoldErased {
		return nil
	}
	if _, isEdited, err := t.readIfTouched(name, w); err != nil || isEdited {
		return err
	}
	kind, _ := formats.Workbook(formatOf(name)) // NoticeErasures has checked that it is a workbook
	data, err := t.loadContent(w.Copy)
	if err == nil {
		data, err = kind.DropCopies(data)
	}
	if err == nil {
		err = t.writeWithCopy(name, w, data, data)
	}
	w.MayHoldErased = err != nil
	return err
}
