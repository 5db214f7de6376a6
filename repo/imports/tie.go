package imports

import (
	"context"

	"aergo/branch"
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

// tieOf returns the put that says which file shows the table, and in which form; nil if none does.
func tieOf(req *Request, edition uint64, overlay *branch.Overlay, file form.File, schema *table.Schema) (*table.Spec, error) {
	if req.File == "" {
		return nil, nil
	}
	put := &table.Spec{
		Code: table.Put, Table: TiesTable, Key: []rowkey.Component{rowkey.Text(req.File)},
		Fields: []value.Field{{Name: TieField, Enc: value.AppendText(nil, req.Table)}},
	}
	if edition == 0 { // whose rows hold no long values
		return put, nil
	}
	k, err := rowkey.Row(TiesTable, put.Key...)
	if err != nil {
		return nil, err
	}
	row, _, err := overlay.Row(k)
	if err != nil {
		return nil, err
	}
	f, err := form.Of(file, schema)
	if err != nil {
		return nil, err
	}
	return put, f.Store(put, row)
}

// tie notes which file shows the table.
func (im *importer) tie(ctx context.Context, overlay *branch.Overlay, put *table.Spec) error {
	if put == nil {
		return nil
	}
	if err := im.short.Fields(put.Fields); err != nil {
		return err
	}
	payload, err := table.NewAuthor(im.ingest.Names()).Follow(im.edition).AppendPayload(nil, overlay, []table.Spec{*put})
	if err != nil {
		return err
	}
	return im.add(ctx, payload)
}
