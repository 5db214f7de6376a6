package importer

import (
	"context"

	"aergo/internal/lists"
	"aergo/ops/query"
	"aergo/table"
)

// TableOf returns a table that has the given rows and belongs to no repository. It can be shown and read, but
// not compared or changed. The rows are in the order of their keys, and hold their long values.
func TableOf(name string, schema *table.Schema, rows []query.Row) *Table {
	return &Table{Name: name, Schema: schema, from: memoryRows{rows: rows}}
}

// WithRows returns t as if it had only some of its rows, in the given order. It is for showing, like TableOf.
func (t *Table) WithRows(rows []query.Row) *Table {
	some := *t
	some.from = memoryRows{t.from, rows}
	return &some
}

type memoryRows struct {
	values query.ValueReader // nil if the rows hold their long values
	rows   []query.Row
}

func (m memoryRows) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	if m.values == nil {
		return enc, nil
	}
	return m.values.ReadValue(ctx, enc)
}

func (m memoryRows) Rows(_ context.Context, _, _ string, fn func(query.Row) error) error {
	return lists.Each(m.rows, fn)
}
