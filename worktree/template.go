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

// fillTemplate returns the document that results from filling the template in f with a table's rows.
func (t *Tree) fillTemplate(ctx context.Context, shown *importer.Table, formatName string, f form.Form) ([]byte, error) {
	var out bytes.Buffer
	columns := func() ([]format.Column, error) { return format.SchemaColumns(shown.Schema), nil }
	w, err := f.NewTemplateWriter(formatName, &out, format.Output{Table: shown.Name, Columns: columns}, shown.Schema)
	if err != nil {
		return nil, err
	}
	err = t.api.Rows(ctx, shown.Name, "", query.ExpandRows(ctx, t.api, func(row query.Row) error { return w.WriteRow(row.Tuple, row.Data) }))
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}
