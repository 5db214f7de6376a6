package sheet

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/draft"
	"aergo/ops/edit"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// describeNewKey adds the edited key cells of an existing row to c.
func (g *grid) describeNewKey(c *Change, r *draft.Row) error {
	key, err := rowkey.Decode(c.tuple)
	if err != nil {
		return err
	}
	for _, column := range g.columns {
		cell, typed := r.Cell(column.field)
		if !typed || !column.Key || column.keyIndex >= len(key) {
			continue
		}
		was, err := format.ValueOf(nil, key[column.keyIndex])
		if err != nil {
			return err
		}
		c.Kind, c.Cells = Changed, append(c.Cells, newCellChange(column, c.tuple, was, cell.Value))

		part, ok := format.KeyOf(column.declared.Type, cell.Value)
		if c.Problem == "" && (!ok || isEmpty(cell.Value)) {
			c.Problem = NoKey
		}
		key[column.keyIndex], c.keyTypedAt = part, cell.At
	}
	if c.Problem != "" {
		return nil
	}
	if tuple := rowkey.Append(nil, key...); !bytes.Equal(tuple, c.tuple) {
		c.newKey = tuple
	}
	return nil
}

// changesKey reports whether c gives an existing row another key.
func (c *Change) changesKey() bool { return c.Kind == Changed && c.newKey != nil }

// moveRow returns the transaction that deletes a row and inserts it under its new key. put holds the row's
// old key and its edited fields.
func (g *grid) moveRow(ctx context.Context, c *Change, put table.Spec) ([]table.Spec, error) {
	open, err := g.openRows(ctx)
	if err != nil {
		return nil, err
	}
	if open[c.Row] != nil { // deleting the row would resolve the conflict unseen
		message := fmt.Sprintf("row %s of %s has a conflict, so its key cannot be changed", inputerr.Abbreviate(c.Name), c.Table)
		return nil, userError{edit.ErrConflict, message, "resolve the conflict first"}
	}

	kept := table.FieldList(g.Schema.Show(c.stored))
	for _, f := range edit.DefaultsOf(g.ID(), g.Schema) { // an empty cell stays empty
		kept = append(kept, value.Field{Name: g.Schema.NameOf(f.Name), Enc: value.AppendNull(nil)})
	}
	insert := table.Spec{Code: table.Insert, Table: c.Table, Fields: put.Fields}
	for _, f := range kept {
		if slices.ContainsFunc(insert.Fields, func(other value.Field) bool { return other.Name == f.Name }) {
			continue
		}
		if f.Enc, err = g.session.reader.ReadValue(ctx, f.Enc); err != nil {
			return nil, err
		}
		insert.Fields = append(insert.Fields, f)
	}
	insert.Key, err = rowkey.Decode(c.newKey)
	return []table.Spec{{Code: table.Del, Table: c.Table, Key: put.Key}, insert}, err
}

// keepPlaces returns the transactions that give rows the places in the file that they had in the sheet: a row
// whose key changes stays, and new rows follow all others.
func (g *grid) keepPlaces(ctx context.Context, changes []*Change) ([][]table.Spec, error) {
	newKeys, deleted := map[string][]byte{}, map[string]bool{}
	var added []*Change
	for _, c := range changes {
		switch {
		case c.Table != g.Name:
		case c.changesKey():
			newKeys[string(c.tuple)] = c.newKey
		case c.Kind == Added && !g.keyless:
			added = append(added, c)
		case c.Kind == Deleted:
			deleted[string(c.tuple)] = true
		}
	}
	if len(newKeys)+len(added) == 0 {
		return nil, nil
	}

	layout, tuples, err := g.readLayout(ctx, true)
	if layout == nil {
		return nil, err
	}
	slices.SortFunc(added, func(a, b *Change) int { return strings.Compare(a.Row, b.Row) }) // as in the sheet
	appended := lists.Map(added, func(c *Change) []byte { return c.newKey })
	return layout.KeepPlaces(ctx, slices.DeleteFunc(tuples, func(tuple []byte) bool { return deleted[string(tuple)] }), newKeys, appended...)
}
