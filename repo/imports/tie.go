package imports

import (
	"context"

	"aergo/contract/table"
	"aergo/contract/table/form"
	"aergo/contract/value"
	rowkey "aergo/repo/state/key"
)

// TiesTable has a row for each working file, by its path, with the table that it shows in TieField, and with the
// fields of its form (see package form).
const (
	TiesTable = "aergo-files"
	TieField  = "table"
)

// FormPut returns the put that gives the row of a working file, nil if there is none yet, the form of the file.
// It has no fields if the row has that form.
func FormPut(path string, row []byte, file form.File, schema *table.Schema) (table.Spec, error) {
	put := tiePut(path)
	f, err := form.Of(file, schema)
	if err == nil {
		err = f.Store(&put, row)
	}
	return put, err
}

func tiePut(path string) table.Spec {
	return table.Spec{Code: table.Put, Table: TiesTable, Key: []rowkey.Component{rowkey.Text(path)}}
}

// tie notes which file shows the table, if one does, and in which form.
func (im *importer) tie(ctx context.Context) error {
	if im.req.File == "" {
		return nil
	}
	put := tiePut(im.req.File)
	if im.edition > 0 { // else rows hold no long values
		row, _, err := im.overlay.Row(rowkey.RowFromEncoded(TiesTable, rowkey.Append(nil, put.Key...)))
		if err == nil {
			put, err = FormPut(im.req.File, row, im.file, im.schema)
		}
		if err != nil {
			return err
		}
	}
	put.Fields = append(put.Fields, value.Field{Name: TieField, Enc: value.AppendText(nil, im.req.Table)})
	if err := im.short.Fields(put.Fields); err != nil {
		return err
	}
	return im.author(ctx, put)
}
