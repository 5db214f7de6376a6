package importer

import (
	"cmp"
	"context"
	"slices"

	"aergo/format/formats"
	"aergo/format/frame"
	"aergo/format/spelling"
	"aergo/table"
)

// FirstNameField is the field in TrackedFilesTable that holds the original path of a renamed file. The file's
// layout stays stored under that path.
const FirstNameField = "added_as"

// Frame returns the content of a text file other than its rows, such as the lines above and below a CSV
// table. It returns nil if the file has no such content, or cannot be parsed as a [spelling.Document].
func (f File) Frame() frame.Frame {
	d, err := formats.NewDocument(cmp.Or(f.Format, csvName), f.Data, f.Rows, f.Options, spelling.Names{})
	if err != nil || d == nil {
		return nil
	}
	return d.Frame()
}

// withLayout returns the transaction that starts tracking a new file. The transaction consists of the
// operation given as put, extended to store the text around the file's rows, followed by the operations that
// store the file's [Layout]. Using a single transaction means that a crash cannot split these writes, and
// that aergo add makes as many transactions as in earlier releases.
func (im *importer) withLayout(ctx context.Context, put table.Spec, row []byte, schema *table.Schema) ([]table.Spec, error) {
	if !HasLayout(im.req.Format) {
		return []table.Spec{put}, nil
	}
	old, err := frame.FromRow(row, nil, func(enc []byte) ([]byte, error) { return im.before.ReadValue(ctx, enc) })
	if err != nil {
		return nil, err
	}
	im.file.Frame().Store(&put, old)

	layout, err := ReadLayout(ctx, im.before, im.req.Table, LayoutPath(im.req.File, row))
	if err != nil {
		return nil, err
	}
	entries, err := layout.Transactions(ctx, LayoutEdit{Schema: schema, File: im.file})
	return append([]table.Spec{put}, slices.Concat(entries...)...), err
}
