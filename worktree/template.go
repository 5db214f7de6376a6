package worktree

import (
	"bytes"
	"context"
	"errors"

	"aergo/format"
	"aergo/format/form"
	"aergo/ops/importer"
	"aergo/ops/query"
)

// fillTemplate returns a table as the document whose template is in f.
func (t *Tree) fillTemplate(ctx context.Context, shown *importer.Table, formatName string, f form.Form) ([]byte, error) {
	var out bytes.Buffer
	columns := func() ([]format.Column, error) { return format.SchemaColumns(shown.Schema), nil }
	w, err := f.NewTemplateWriter(formatName, &out, format.Output{Table: shown.Name, Columns: columns}, shown.Schema)
	if err != nil {
		return nil, err
	}
	err = t.api.Rows(ctx, shown.Name, "", query.WholeRows(ctx, t.api, func(row query.Row) error { return w.WriteRow(row.Tuple, row.Data) }))
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}
