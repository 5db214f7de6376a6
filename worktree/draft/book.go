package draft

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/ops/filetext"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// BuildBook is [filetext.Book.FromForm] for a working file. w becomes the state of its main table.
func (b *Builder) BuildBook(ctx context.Context, name string, w *record.File) (*Draft, error) {
	built, err := b.OpenBook(name, w.Table, nil).FromForm(ctx, func(tableID string) workbook.Order {
		state := w
		if tableID != w.Table {
			state = cmp.Or(b.record.Files[name+filename.TableSeparator+tableID], &record.File{Table: tableID})
		}
		return b.tracking.RowOrder(ctx, name, state)
	})
	if err != nil {
		return nil, err
	}
	return b.adopt(ctx, name, built, w)
}

// OpenBook returns the workbook of a working file that has the given versions.
func (b *Builder) OpenBook(name, tableName string, versions []filetext.Version) *filetext.Book {
	file := filetext.File{Name: b.tracking.NameOf(name, tableName), Path: name, Row: b.tracking.Rows[name]}
	own := cmp.Or(b.record.Files[name], &record.File{}).Saved.From
	return &filetext.Book{Tables: b.api, File: file, Versions: versions, Own: own}
}

// PatchBook returns the workbook d with other people's changes to its cells, formats, sheets and charts
// ([form.Details]) applied. Everything else stays as the user saved it. The exception is a change that
// restores a sheet, row or column whose contents the file no longer has: the workbook is then rebuilt.
func (b *Builder) PatchBook(ctx context.Context, d *Draft, shared form.Details) (*Draft, error) {
	main := d.Tables[0]
	f, err := b.tracking.Form(ctx, main.Name)
	if err != nil {
		return nil, err
	}
	m, err := f.Manifest(main.State.Reading.Format)
	if err != nil {
		return nil, err
	}
	to, overruled := m.Outline.With(shared, m.TableSheets())
	newer, gone := form.CompareDetails(main.State.Form.Details, shared)
	d.Notes = describeOverruled(to, overruled, newer)
	if len(gone) == 0 && !d.Outline.Restores(to) {
		return d, d.Update(to, newer)
	}

	// Some stored changes to the workbook's cells or formats were withdrawn, or parts of the workbook were
	// restored, as after an undo or a checkout. Take the affected content from the workbook that a new clone
	// would get.
	state := *main.State
	built, err := b.BuildBook(ctx, main.Name, &state)
	if err != nil {
		return nil, err
	}
	if d.Outline.Restores(to) {
		built.Notes = append(built.Notes, d.Notes...)
		return built, nil
	}
	stored, err := built.Book().Strip()
	if err != nil {
		return nil, err
	}
	texts := stored.Snapshot(to)
	for a := range gone {
		if _, isThere := to.Locate(a); isThere {
			newer[a] = texts.Text(a)
		}
	}
	return d, d.Update(to, newer)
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
