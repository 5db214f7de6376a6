package worktree

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/roworder"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// ChangeKey applies a schema change that gives a table other key columns, and keeps the order of the rows and
// columns in the table's file, since both are stored relative to the key. If it fails, the key may have been
// changed.
func ChangeKey(ctx context.Context, api repo.API, req repo.SchemaChange) error {
	t := &Tree{api: api}
	tracked, err := t.trackedFiles(ctx)
	if err != nil {
		return err
	}
	var transactions [][]table.Spec
	for _, name := range sortedPaths(tracked) {
		if presentName(ctx, api, tracked[name]) != req.Table {
			continue
		}
		more, err := t.planNewKey(ctx, name, tracked[name], req)
		if err != nil {
			return err
		}
		transactions = append(transactions, more...)
	}

	if _, err := api.ChangeSchema(ctx, req); err != nil || len(transactions) == 0 {
		return err
	}
	_, err = api.Apply(ctx, "schema", transactions)
	return err
}

// planNewKey returns the transactions that keep the layout of a file when req changes the key of its table.
func (t *Tree) planNewKey(ctx context.Context, name, tableID string, req repo.SchemaChange) ([][]table.Spec, error) {
	shown, err := importer.Open(ctx, t.api, req.Table, "")
	if err != nil || !importer.HasLayout(formatOf(name), shown.Edition) || slices.Equal(shown.Schema.Key, req.Key) {
		return nil, err
	}
	tuples, newKeys, err := readNewKeys(ctx, t.api, req)
	if err != nil || tuples == nil {
		return nil, err
	}
	layout, err := t.layoutOf(ctx, name, &fileState{Table: tableID})
	if err != nil {
		return nil, err
	}
	transactions, err := layout.KeepPlaces(ctx, tuples, newKeys)
	if err != nil {
		return nil, err
	}
	put, err := t.pinColumns(ctx, name, shown.Schema)
	if put != nil {
		transactions = append(transactions, put)
	}
	return transactions, err
}

// pinColumns returns the transaction that stores the order of a CSV file's columns, or nil if it is stored
// already. By default the key comes first.
func (t *Tree) pinColumns(ctx context.Context, name string, schema *table.Schema) ([]table.Spec, error) {
	if !formats.IsSeparated(formatOf(name)) {
		return nil, nil
	}
	f, err := t.formOf(ctx, name)
	if err != nil || len(f.Columns) > 0 {
		return nil, err
	}
	fields := map[string]string{}
	maps.Copy(fields, f.Fields)
	for _, c := range format.SchemaColumns(schema) {
		if declared, ok := schema.Column(c.Name); ok && c.Name != hiddenkey.Column {
			f.Columns = append(f.Columns, c.Name)
			if declared.Field() != c.Name {
				fields[c.Name] = declared.Field()
			}
		}
	}
	f.Fields = fields

	text, err := json.Marshal(f.Layout)
	layout := value.Field{Name: form.LayoutField, Enc: value.AppendText(nil, string(text))}
	put := table.Spec{Code: table.Put, Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(name)}, Fields: []value.Field{layout}}
	return []table.Spec{put}, err
}

// readNewKeys returns the keys of a table's rows, and maps them to the keys that req will give the rows. It
// returns nothing if the new keys are not unique, which ChangeSchema reports.
func readNewKeys(ctx context.Context, api repo.API, req repo.SchemaChange) (tuples [][]byte, newKeys map[string][]byte, err error) {
	schema, err := api.Schema(ctx, req.Table, "")
	if err != nil {
		return nil, nil, err
	}
	newKeys = map[string][]byte{}
	taken := map[roworder.Mark]bool{}
	err = api.Rows(ctx, req.Table, "", func(row repo.Row) error {
		old, err := key.Decode(row.Tuple)
		var tuple []byte
		for _, name := range req.Key {
			column, _ := schema.Column(name)
			enc, _ := table.Lookup(row.Data, name)
			if i := slices.Index(schema.Key, name); i >= 0 && i < len(old) {
				tuple = key.Append(tuple, old[i])
			} else if part, ok := format.KeyOf(column.Type, enc); ok { // if not, ChangeSchema names the row
				tuple = key.Append(tuple, part)
			}
		}
		tuples, newKeys[string(row.Tuple)] = append(tuples, bytes.Clone(row.Tuple)), tuple
		taken[roworder.MarkOf(tuple)] = true
		return err
	})
	if len(taken) < len(tuples) {
		return nil, nil, err
	}
	return tuples, newKeys, err
}
