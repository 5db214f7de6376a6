package sqledit

import (
	"context"
	"slices"

	"aergo/ops/edit"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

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

// DropTable drops a table with the rows that it has in the state of ctx, and returns their number.
func (w *Workspace) DropTable(ctx context.Context, name, id string) (count uint64, err error) {
	stored, err := w.Source.Reader().Table(ctx, name, "") // open the table before it loses its name
	if err != nil {
		return 0, err
	}

	// Merges recognize the deletions that belong to a drop because they follow this mark in the same batch.
	mark := value.Field{Name: table.DroppedField, Enc: value.AppendBool(nil, true)}
	if err := w.Script.Write([]table.Spec{{Code: table.Define, Table: id, Fields: []value.Field{mark}}}); err != nil {
		return 0, err
	}

	rows := stored.Rows(ctx)
	for ok := rows.Seek(nil, nil); ok; ok = rows.Next() {
		key, err := rowkey.Decode(slices.Clone(rows.Tuple()))
		if err != nil {
			return count, err
		}
		if err := w.Write(table.Spec{Code: table.Del, Table: id, Key: key}); err != nil {
			return count, err
		}
		count++
	}
	return count, rows.Err()
}
