package pgtable

import (
	"bytes"
	"cmp"
	"math/big"
	"slices"

	"aergo/ops/edit"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Insert implements pgquery.Writer.
func (t *target) Insert(row []pgtype.Value) (err error) {
	if t.tableID == "" {
		if t.tableID, err = t.id(); err != nil {
			return err
		}
	}
	if err := t.checkRow(row); err != nil {
		return err
	}

	if misses, err := t.missesSoftKey(t.tableID, row); err != nil {
		return err
	} else if misses {
		return t.setAside(row)
	}

	spec := table.Spec{Code: table.Insert, Table: t.tableID, Whole: true, Fields: make([]value.Field, 0, len(t.columns)-len(t.Table.Key))}
	for column, c := range t.columns {
		if row[column] == nil || slices.Contains(t.Table.Key, column) {
			continue
		}
		enc, err := t.encode(column, row[column])
		if err != nil {
			return err
		}
		spec.Fields = append(spec.Fields, value.Field{Name: c.Name, Enc: enc})
	}
	if first := t.Table.Key[0]; t.hasGeneratedKey() && row[first] == nil {
		if row[first], err = t.newKey(t.tableID, spec.Fields); err != nil {
			return err
		}
	}
	if spec.Key, err = t.keyOf(row); err != nil {
		return err
	}
	if err := t.checkKeyFree(row, nil); err != nil {
		return err
	}
	if err := t.keepDigits(spec); err != nil {
		return err
	}
	row[len(row)-1] = idOf(spec.Key)
	return t.write(nil, row, spec)
}

func (t *target) hasGeneratedKey() bool {
	return len(t.Table.Key) == 1 && t.columns[t.Table.Key[0]].Name == hiddenkey.Column
}

// newKey generates a key for a new row. The key sorts after all existing keys of the table.
func (t *target) newKey(tableID string, fields []value.Field) (_ pgtype.Value, err error) {
	if t.keys == nil {
		if t.keys, err = t.db.workspace.HiddenKeys(t.db.ctx, tableID); err != nil {
			return nil, err
		}
	}
	return t.keys.Next(fields)
}

// Delete implements pgquery.Writer.
func (t *target) Delete(old []pgtype.Value) error {
	tableID, parts, err := t.locate(old[len(old)-1])
	if err != nil {
		return err
	}
	return t.write(old, nil, table.Spec{Code: table.Del, Table: tableID, Key: parts})
}

// rowUpdate collects the changes that an UPDATE makes to one row.
type rowUpdate struct {
	sqledit.RowUpdate
	movesKey bool
}

// Update implements pgquery.Writer. It writes only the columns that change. An addition to a number becomes
// an incr, which merges with increments on other branches.
func (t *target) Update(old, next []pgtype.Value, assigned []pgquery.Assigned) error {
	for _, a := range assigned {
		next[len(t.columns)+a.Column] = nil // an assignment overwrites any exception
	}
	if err := t.checkRow(next); err != nil {
		return err
	}
	tableID, parts, err := t.locate(old[len(old)-1])
	if err != nil {
		return err
	}
	var u rowUpdate
	for _, a := range assigned {
		if err := t.compareColumn(&u, a, old, next); err != nil {
			return err
		}
	}

	if u.movesKey {
		if misses, err := t.missesSoftKey(tableID, next); err != nil {
			return err
		} else if misses {
			return cmp.Or(t.Delete(old), t.setAside(next))
		}
		if err := t.checkKeyFree(next, old[len(old)-1]); err != nil {
			return err
		}
		if u.NewKey, err = t.keyOf(next); err != nil {
			return err
		}
		next[len(next)-1] = idOf(u.NewKey)
	}
	specs, err := u.Specs(t.db.workspace.Script, tableID, parts)
	if err != nil {
		return err
	}

	if specs == nil && t.db.opts.Explain == nil {
		t.db.workspace.NoteRewrite(edit.Rewrite{Table: tableID, Key: parts})
	}
	if specs == nil {
		t.db.unchanged++
		return nil
	}
	w := t.db.workspace
	computes := func(a pgquery.Assigned) bool { return !a.IsAddition && (a.ReadsRow || w.SetsFromOtherTables()) }
	if slices.ContainsFunc(assigned, computes) {
		specs[0].Update = w.DescribeUpdate(t.Table.Name, tableID, t.Table.Schema, t.listKeys)
	}
	return t.write(old, next, specs...)
}

// listKeys returns the names of the columns of the key, and of each unique constraint.
func (t *target) listKeys() (keys [][]string) {
	keys = append(keys, t.Names(t.Table.Key))
	for _, c := range t.Table.Constraints {
		if c.Kind == pgschema.Unique {
			keys = append(keys, t.Names(c.Columns))
		}
	}
	return keys
}

// compareColumn adds the change of one column to an update.
func (t *target) compareColumn(u *rowUpdate, a pgquery.Assigned, old, next []pgtype.Value) error {
	after, err := t.encode(a.Column, next[a.Column])
	if err != nil {
		return err
	}
	before, _ := t.encode(a.Column, old[a.Column]) // a value that cannot be encoded differs from after
	name, isKey := t.columns[a.Column].Name, slices.Contains(t.Table.Key, a.Column)

	// A stored value that does not fit its column's type reads as NULL. SET price = NULL clears such a value,
	// but SET price = price * 2 leaves it unchanged.
	mayClearException := next[a.Column] == nil && !a.ReadsRow && (t.exceptions != nil || old[len(t.columns)+a.Column] != nil)
	switch {
	case bytes.Equal(before, after) && !mayClearException: // the column stays as it is
	case isKey:
		u.movesKey = true
	case value.IsNumber(after) && value.Equal(before, after):
		u.Respelled = append(u.Respelled, value.Field{Name: name, Enc: after})
	default:
		var added []byte
		if a.IsAddition {
			added = difference(before, after)
		}
		if added != nil {
			u.Incr = append(u.Incr, value.Field{Name: name, Enc: added})
		} else {
			u.Put = append(u.Put, value.Field{Name: name, Enc: after})
			u.IsDerived = u.IsDerived || a.ReadsOwn
		}
	}
	return nil
}

// difference returns the shortest number that, added to before, gives exactly after, including its scale. It
// returns nil if there is none or the values are equal.
func difference(before, after []byte) []byte {
	from, fromScale, isSmall := value.AsSmall(before)
	to, toScale, isAlsoSmall := value.AsSmall(after)
	if isSmall && isAlsoSmall && fromScale == 0 && toScale == 0 && from != to && from < 0 == (to < 0) { // it cannot overflow
		return value.AppendInt(nil, to-from)
	}

	a, isNumber := value.AsNumber(before)
	b, isAlsoNumber := value.AsNumber(after)
	if !isNumber || !isAlsoNumber || b.Scale < a.Scale {
		return nil
	}
	ten := big.NewInt(10)
	n := new(big.Int).Exp(ten, big.NewInt(int64(b.Scale-a.Scale)), nil)
	n.Sub(b.Coefficient, n.Mul(n, a.Coefficient))
	if n.Sign() == 0 {
		return nil
	}

	scale := b.Scale
	for a.Scale == b.Scale && scale > 0 && new(big.Int).Rem(n, ten).Sign() == 0 {
		n.Quo(n, ten)
		scale--
	}
	enc, err := value.AppendDecimal(nil, n, scale)
	if err != nil {
		return nil
	}
	return enc
}
