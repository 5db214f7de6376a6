package importer

import (
	"cmp"
	"context"
	"slices"

	"aergo/format/formats"
	"aergo/format/frame"
	"aergo/format/spelling"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// FirstNameField of a renamed file's row in TrackedFilesTable has the path that the file was added under. Its
// layout stays under that path.
const FirstNameField = "added_as"

// HasTitleField reports whether the title of a CSV file is stored in its frame. In the editions that aergo
// 0.3 opens it is part of the form, where that release reads and writes it.
func HasTitleField(edition uint64) bool { return editions.Of(edition).ListMoves }

// Frame returns the frame of a file. It returns nil for a file that has none, or cannot be taken apart.
func (f File) Frame() frame.Frame {
	d, err := formats.NewDocument(cmp.Or(f.Format, csvName), f.Data, f.Rows, f.Options, spelling.Names{})
	if err != nil || d == nil {
		return nil
	}
	return d.Frame()
}

// withLayout returns the transaction that tracks a new file: put, extended by the file's frame, and the
// entries of its layout. So no crash parts them, and an add has as many transactions as in earlier releases.
func (im *importer) withLayout(ctx context.Context, put table.Spec, schema *table.Schema) ([]table.Spec, error) {
	if !HasLayout(im.req.Format, im.before.Edition) {
		return []table.Spec{put}, nil
	}
	row, _, err := im.before.view.Row(key.RowFromEncoded(TrackedFilesTable, key.Append(nil, put.Key...)))
	if err != nil {
		return nil, err
	}
	old, err := frame.FromRow(row, nil, func(enc []byte) ([]byte, error) { return im.before.ReadValue(ctx, enc) })
	if err != nil {
		return nil, err
	}
	own := im.file.Frame()
	if !im.file.OmitsTitle {
		own = own.WithoutTitle()
	}
	own.Store(&put, old)

	layouts, err := ReadLayouts(ctx, im.before)
	if err != nil {
		return nil, err
	}
	enc, _ := table.Lookup(row, FirstNameField)
	firstName, _ := value.AsText(enc)
	layout := layouts.Of(im.req.Table, cmp.Or(string(firstName), im.req.File))
	entries, err := layout.Transactions(ctx, LayoutEdit{Schema: schema, File: im.file})
	return append([]table.Spec{put}, slices.Concat(entries...)...), err
}
