package tracking

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
)

// ChangeSchema applies a schema change. If a table gets another key, its files keep their order.
func ChangeSchema(ctx context.Context, api repo.API, req repo.SchemaChange) (repo.SchemaChangeResult, error) {
	t := Of(api)
	layouts, transactions, err := t.planNewKey(ctx, req)
	if err != nil {
		return repo.SchemaChangeResult{}, err
	}
	req.ListsMoves = len(layouts) > 0
	if req.ListsMoves && !hiddenkey.Is(req.Key) {
		notes := map[string]string{table.FileOrderNote: "true"}
		maps.Copy(notes, req.Notes)
		req.Notes = notes
	}
	done, err := api.ChangeSchema(ctx, req)
	if err != nil || len(done.Moves) == 0 {
		return done, err
	}

	tuples, newKeys := make([][]byte, len(done.Moves)), make(map[string][]byte, len(done.Moves))
	for i, move := range done.Moves {
		tuples[i], newKeys[string(move.From)] = move.From, move.To
	}
	for _, layout := range layouts {
		more, err := layout.KeepPlaces(ctx, tuples, newKeys)
		if err != nil {
			return done, err
		}
		transactions = append(transactions, more...)
	}
	kept, err := api.Apply(ctx, "schema", transactions)
	done.Pending = kept.Pending
	return done, err
}

// planNewKey returns the layouts of the files whose table gets a key from req, and the transactions that keep
// the order of their columns.
func (t *Files) planNewKey(ctx context.Context, req repo.SchemaChange) (layouts []*importer.Layout, pins [][]table.Spec, _ error) {
	if len(req.Key) == 0 {
		return nil, nil, nil
	}
	tracked, err := t.Read(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(tracked)) {
		if tracked[name] != req.Table && journal.PresentName(ctx, t.api, tracked[name]) != req.Table {
			continue
		}
		shown, err := importer.Open(ctx, t.api, req.Table, "")
		if errors.Is(err, repo.ErrNoTable) || errors.Is(err, importer.ErrKey) { // req gives the table its first key
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		if !importer.HasLayout(filename.Format(name)) {
			continue
		}

		layout, err := t.Layout(ctx, name, &record.File{Table: tracked[name]})
		if err != nil {
			return nil, nil, err
		}
		put, err := t.pinColumns(ctx, name, shown.Schema)
		if err != nil {
			return nil, nil, err
		}
		layouts = append(layouts, layout)
		if put != nil && len(req.Order) == 0 {
			pins = append(pins, put)
		}
	}
	return layouts, pins, nil
}

// pinColumns returns the transaction that stores the order of a CSV file's columns, or nil if it is stored
// already. By default the key comes first.
func (t *Files) pinColumns(ctx context.Context, name string, schema *table.Schema) ([]table.Spec, error) {
	if !formats.IsSeparated(filename.Format(name)) {
		return nil, nil
	}
	f, err := t.Form(ctx, name)
	if err != nil || len(f.Columns) > 0 {
		return nil, err
	}
	fields := maps.Collect(maps.All(f.Fields))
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
	put := importer.TrackingPut(name)
	put.Fields = []value.Field{{Name: form.LayoutField, Enc: value.AppendText(nil, string(text))}}
	return []table.Spec{put}, err
}
