package importer

import (
	"context"
	"slices"

	"aergo/format/form"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The table of working files, and its field that names a file's table.
const (
	TrackedFilesTable = query.TrackedFilesTable
	TrackedTableField = query.TrackedTableField
)

// FormPut returns the put operation that stores a file's form, everything in the file except the table's
// values, in the file's row of TrackedFilesTable. row is that row, or nil if there is none yet. The operation
// sets no fields if the form is unchanged.
func FormPut(path string, row []byte, file form.File, schema *table.Schema) (table.Spec, error) {
	put := TrackingPut(path)
	f, err := form.FromFile(file, schema)
	if err == nil {
		err = f.Store(&put, row)
	}
	return put, err
}

// TrackingPut returns a put without fields on a file's row of TrackedFilesTable.
func TrackingPut(path string) table.Spec {
	return table.Spec{Code: table.Put, Table: TrackedFilesTable, Key: []key.Component{key.Text(path)}}
}

// TrackingDel returns the operation that deletes a file's row of the table of tracked files.
func TrackingDel(path string) table.Spec {
	return table.Spec{Code: table.Del, Table: TrackedFilesTable, Key: []key.Component{key.Text(path)}}
}

// trackingTransaction returns the transaction that records the table's working file and its form. It returns
// nil if the import names no working file.
func (im *importer) trackingTransaction(ctx context.Context, schema *table.Schema) ([][]table.Spec, error) {
	if im.req.File == "" {
		return nil, nil
	}
	put := TrackingPut(im.req.File)
	row, _, err := im.before.view.Row(key.RowFromEncoded(TrackedFilesTable, key.Append(nil, put.Key...)))
	if err == nil {
		put, err = FormPut(im.req.File, row, im.file.File, schema)
	}
	if err != nil {
		return nil, err
	}
	put.Fields = append(put.Fields, value.Field{Name: TrackedTableField, Enc: value.AppendText(nil, im.req.Table)})
	specs, err := im.withLayout(ctx, put, row, schema)
	return [][]table.Spec{specs}, err
}

// isTrackedAs reports whether a transaction only repeats what the file's row in TrackedFilesTable says.
func (im *importer) isTrackedAs(specs []table.Spec) bool {
	put := specs[0]
	if len(specs) > 1 || put.Table != TrackedFilesTable || len(put.Unset) > 0 {
		return false
	}
	row, _, err := im.before.view.Row(key.RowFromEncoded(TrackedFilesTable, key.Append(nil, put.Key...)))
	return err == nil && !slices.ContainsFunc(put.Fields, func(f value.Field) bool {
		old, _ := table.Lookup(row, f.Name)
		return !value.Equal(old, f.Enc)
	})
}
