package draft

import (
	"bytes"
	"context"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/frame"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// Arrange returns a file in the layout that all clones share, and records in its state how to read the
// result. It reports whether the order of the columns, or the frame, has changed. With remembers, the state
// also gets what these were, so that an editor that saves them again makes no edit.
func (b *Builder) Arrange(
	ctx context.Context, part Table, l *importer.Layout, req importer.ArrangeRequest, remembers bool,
) (data []byte, isRestructured bool, err error) {
	name, w := part.Name, part.State
	f, damage := b.tracking.Form(ctx, name)
	if damage != nil && req.IsNewForm {
		return nil, false, damage
	}
	if damage == nil && (req.IsNewForm || w.Form.Shared == b.tracking.FormDigest(name)) {
		req.Columns = filetext.SharedColumns(f, part.Shown.Schema)
	}
	_, hasTitle := table.Lookup(b.tracking.Rows[name], frame.Title)
	req.KeepTitle = !hasTitle && (damage != nil || w.Form.Shared == "" && !req.IsNewForm)
	req.Schema, req.Adoption = part.Shown.Schema, w.Layout.Adoption
	if req.Frame, err = b.tracking.Frame(ctx, name); err != nil {
		return nil, false, err
	}

	a, err := l.Arrange(ctx, part.File, req)
	w.Layout.Adoption = a.Adoption
	isAllShared := !req.KeepsSpelling && a.Adoption == importer.Adoption{Order: true, Spelling: true, Frame: true}
	if err == nil && isAllShared && (req.IsNewForm || req.HasOtherDecimals && b.needsTableDecimals(part)) {
		a.Data = b.rebuiltOr(ctx, part, l, a)
	}
	if err != nil || bytes.Equal(a.Data, part.File.Data) {
		return a.Data, false, err
	}
	arranged, err := readArranged(w, part, a)
	if err != nil {
		return nil, false, err
	}

	if !part.File.IsExcerpt() { // an excerpt keeps the order of its rows, and so their keys
		b.contents.PutIndex(contents.Name(a.Data), arranged)
		err = b.record.StoreRowKeys(w, arranged)
	}

	var columns form.Difference
	if req.IsNewForm {
		columns = form.Compare(part.File.File, arranged.File, part.File.Names, arranged.Names)
	}
	if columns.Changed {
		w.Past = nil // past copies have the old form
	}
	if remembers {
		w.Layout.RecordFrame(a.Before, a.After)
		if columns.Changed {
			w.Form.Replaced = columns.Before
		}
	}
	return a.Data, columns.Changed || len(frame.Changed(a.Before, a.After)) > 0, err
}

// needsTableDecimals reports whether a text file has a decimal column, and the form that a rebuild gives.
func (b *Builder) needsTableDecimals(part Table) bool {
	return formats.HasStyle(filename.Format(part.Name)) &&
		part.State.Form.Shared == b.tracking.FormDigest(part.Name) && HasDecimals(part.Shown.Schema)
}

// rebuiltOr returns the file as a new clone writes it, or a.Data if that has other columns or values than the
// copy. Arranging moves only the columns that have a name, and a new form may add or remove empty ones.
func (b *Builder) rebuiltOr(ctx context.Context, part Table, l *importer.Layout, a importer.Arrangement) []byte {
	arranged, w := a.Data, *part.State
	var err error
	if a.Data, err = b.Rebuild(ctx, part.Name, w.Table, l); err != nil {
		return arranged
	}
	if _, err := readArranged(&w, part, a); err != nil {
		return arranged
	}
	return a.Data
}

// readArranged reads an arrangement of a file's copy, and records in w how to read it.
func readArranged(w *record.File, part Table, a importer.Arrangement) (importer.File, error) {
	p := filetext.Part{View: &w.View, Shown: part.Shown, File: part.File}
	err := p.ReadArranged(a)
	return p.File, err
}

// HasDecimals reports whether a table has a decimal column.
func HasDecimals(schema *table.Schema) bool {
	return slices.ContainsFunc(schema.Columns, func(c table.Column) bool { return c.Type == value.TypeDecimal })
}
