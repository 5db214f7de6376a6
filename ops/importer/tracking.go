package importer

import (
	"aergo/format/form"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The table of working files, and its field that names a file's table.
const (
	TrackedFilesTable = query.TrackedFilesTable
	TrackedTableField = query.TrackedTableField
)

// FormPut returns the put that stores a file's form in its row of TrackedFilesTable. row is nil if there is
// none yet. The put has no fields if the form is unchanged.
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

// trackingTransaction returns the transaction that notes which file shows the table, and in which form; none
// if no file does.
func (im *importer) trackingTransaction(schema *table.Schema) ([][]table.Spec, error) {
	if im.req.File == "" {
		return nil, nil
	}
	put := TrackingPut(im.req.File)
	if editions.Of(im.before.Edition).LongValues { // else rows hold no long values
		row, _, err := im.before.view.Row(key.RowFromEncoded(TrackedFilesTable, key.Append(nil, put.Key...)))
		if err == nil {
			put, err = FormPut(im.req.File, row, im.file.File, schema)
		}
		if err != nil {
			return nil, err
		}
	}
	put.Fields = append(put.Fields, value.Field{Name: TrackedTableField, Enc: value.AppendText(nil, im.req.Table)})
	return [][]table.Spec{{put}}, nil
}
