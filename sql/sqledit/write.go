package sqledit

import (
	"context"

	"aergo/ops/edit"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// This file turns the changes of both dialects into operations, so that merges treat them alike.

// RowUpdate holds the changes that an UPDATE makes to one row.
type RowUpdate struct {
	Put, Incr []value.Field
	Respelled []value.Field      // equal numbers with different digits, which an ordinary put would ignore
	NewKey    []rowkey.Component // nil unless the key changes
	IsDerived bool               // see table.Spec
}

// Specs returns the operations that apply u to a row, or nil if it changes nothing.
func (u RowUpdate) Specs(s *edit.Script, tableID string, key []rowkey.Component) (specs []table.Spec, err error) {
	if u.NewKey != nil {
		fields, _, err := s.Row(tableID, key)
		if err != nil {
			return nil, err
		}
		specs = []table.Spec{
			{Code: table.Del, Table: tableID, Key: key},
			{Code: table.Insert, Table: tableID, Key: u.NewKey, Fields: fields, Whole: true},
		}
		key = u.NewKey
	}
	for _, spec := range [...]table.Spec{
		{Code: table.Put, Fields: u.Put, IsDerived: u.IsDerived},
		{Code: table.Put, Fields: u.Respelled, Literal: true, Flags: table.Exact},
		{Code: table.Incr, Fields: u.Incr},
	} {
		if len(spec.Fields) > 0 {
			spec.Table, spec.Key = tableID, key
			specs = append(specs, spec)
		}
	}
	return specs, nil
}

// DropTable drops a table with the rows that it has in the state of ctx.
func (w *Workspace) DropTable(ctx context.Context, name, id string) error {
	return w.tx.x.dropTable(ctx, target{name: name, id: id}, &Effect{})
}

func (x *executor) dropTable(ctx context.Context, t target, effect *Effect) error {
	stored, err := x.source.Reader().Table(ctx, t.name, "") // open the table before it loses its name
	if err != nil {
		return err
	}
	clear(x.tables)
	return x.script.DropTable(t.id, func() error { return x.deleteRows(t, stored.Rows(ctx), effect) })
}
