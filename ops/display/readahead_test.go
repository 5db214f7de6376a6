package display

import (
	"context"
	"fmt"
	"testing"

	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// numbers is a table whose rows hold their own keys.
type numbers struct{ rows, lookups int }

func numberRow(key string) query.Row {
	fields := []value.Field{{Name: "n", Enc: value.AppendText(nil, "row "+key)}}
	return query.Row{Tuple: rowkey.Append(nil, rowkey.Text(key)), Data: largevalue.AppendInputRow(nil, fields), Fields: fields}
}

func (n *numbers) Get(_ context.Context, _, key, _ string) (query.Row, error) {
	n.lookups++
	return numberRow(key), nil
}

func (*numbers) Schema(context.Context, string, string) (*table.Schema, error) {
	return &table.Schema{Key: []string{hiddenkey.Column}}, nil
}

func (n *numbers) Tables(context.Context, string) ([]query.Table, error) {
	return []query.Table{{Name: "t", Rows: uint64(n.rows)}}, nil
}

func (*numbers) ReadValue(_ context.Context, enc []byte) ([]byte, error) { return enc, nil }

func (n *numbers) Rows(_ context.Context, name, _ string, fn func(query.Row) error) (err error) {
	if name != "t" {
		return query.ErrNoTable
	}
	for i := 0; i < n.rows && err == nil; i++ {
		err = fn(numberRow(fmt.Sprintf("%07d", i)))
	}
	return err
}

func TestManyRowsAreNamedByAScan(t *testing.T) {
	rows := &numbers{rows: 20_000}
	names := NewNamer(rows, "")
	for i := range rows.rows {
		key := fmt.Sprintf("%07d", i)
		if got := names.RowName(t.Context(), "t", []rowkey.Component{rowkey.Text(key)}); got.WithKey() != key+" (row "+key+")" {
			t.Fatalf("row %d is called %s", i, got.WithKey())
		}
	}
	if rows.lookups != rows.rows/rowsPerLookup {
		t.Errorf("%d lookups", rows.lookups)
	}
}
