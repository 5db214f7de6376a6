package pgtable

import (
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// A table with a soft key (see pgschema.Table.HasSoftKey) must take any row. A row whose key is taken or NULL
// is set aside until the end of the statement, since the statement's plan depends on the table's key. Then
// the key may be free, as after SET id = id + 1. If not, all rows move to a hidden key.

// asideRows are the rows that a statement could not write under the soft key of a table.
type asideRows struct {
	columns []string
	rows    [][]pgtype.Value
	bytes   int64
}

// ReleaseKey returns the change that gives a table with a soft key a hidden one.
func ReleaseKey(t *pgschema.Table) edit.SchemaChange {
	req := edit.SchemaChange{
		Table: t.Name, Key: []string{hiddenkey.Column}, Notes: map[string]string{pgschema.SoftKeyNote: "", pgschema.OrderNote: "true"},
	}
	req.Order = lists.Map(t.Columns, func(c pgschema.Column) string { return c.Name })
	return req
}

// refreshSoftKey returns t, or its new definition if an earlier part of the statement has released its key.
func (db *Database) refreshSoftKey(t *storedTable) (*storedTable, error) {
	if !t.HasSoftKey || db.workspace.Script == nil {
		return t, nil
	}
	now, err := db.workspace.Script.Schema(t.Name)
	if err != nil {
		return nil, err
	}
	if now.Note(pgschema.SoftKeyNote) != "" {
		return t, nil
	}
	ctx, err := db.workspace.Latest(db.ctx)
	if err != nil {
		return nil, err
	}
	rows, err := db.workspace.Source.Reader().Table(ctx, t.Name, "")
	if err != nil {
		return nil, err
	}
	return db.newTable(t.Name, "", rows)
}

// missesSoftKey reports whether the table has a soft key under which row cannot be written.
func (t *target) missesSoftKey(tableID string, row []pgtype.Value) (bool, error) {
	if !t.HasSoftKey || t.db.opts.Explain != nil {
		return false, nil
	}
	parts, err := t.keyOf(row)
	if err == nil {
		_, err = key.Row(tableID, parts...)
	}
	if err != nil {
		return true, nil //nolint:nilerr // the values are no key
	}
	_, isTaken, err := t.db.workspace.Script.Find(tableID, parts)
	return isTaken, err
}

// setAside keeps a row for the end of the statement. It has no ID until then.
func (t *target) setAside(row []pgtype.Value) error {
	pending := t.db.pending
	if pending.aside == nil {
		pending.aside = map[string]*asideRows{}
	}
	a := pending.aside[t.Name]
	if a == nil {
		a = &asideRows{columns: lists.Map(t.columns, func(c pgquery.Column) string { return c.Name })}
		pending.aside[t.Name] = a
	}

	row[len(row)-1] = nil
	values := slices.Clone(row[:len(t.columns)])
	size := int64(pgtype.Size(pgtype.Array{Elements: values}))
	a.rows, a.bytes = append(a.rows, values), a.bytes+size
	if limit := t.db.workspace.MemoryBytes; limit > 0 && a.bytes > limit {
		return pgparse.Errorf(pgparse.CodeLimit, "the statement writes more than %d MiB", limit>>20).WithHint("write fewer rows at a time")
	}
	return t.db.reserve(size)
}

// writeAside writes the rows that the statement has set aside.
func (db *Database) writeAside() error {
	for len(db.pending.aside) > 0 {
		name := slices.Min(slices.Collect(maps.Keys(db.pending.aside)))
		t, err := db.retryAside(name)
		if err != nil {
			return err
		}
		if db.pending.aside[name] == nil {
			continue
		}
		if err := db.workspace.ChangeSchema(ReleaseKey(t.Table)); err != nil {
			return err
		}
		if _, err := db.retryAside(name); err != nil {
			return err
		}
	}
	return nil
}

// retryAside inserts the rows that were set aside for a table. Those that still miss its key stay aside.
func (db *Database) retryAside(name string) (*target, error) {
	a := db.pending.aside[name]
	delete(db.pending.aside, name)
	found, err := store{db}.Target("", name, nil)
	if err != nil {
		return nil, err
	}
	t := found.Writer.(*target)
	row := make([]pgtype.Value, 2*len(t.columns)+1)
	for _, values := range a.rows {
		clear(row)
		for i, v := range values {
			row[t.Column(a.columns[i])] = v
		}
		if err := t.Insert(row); err != nil {
			return nil, err
		}
	}
	return t, db.reserve(-a.bytes)
}

// keepDigits gives the floats of a new row the digits that the replaced row of its key had, where the numbers
// are equal. A data frame turns 19.90 into 19.9, which is no change.
func (t *target) keepDigits(spec table.Spec) error {
	isFloat := func(c pgschema.Column) bool { return c.Type == pgtype.Float8 || c.Type == pgtype.Float4 }
	if !t.HasSoftKey || !slices.ContainsFunc(t.Columns, isFloat) {
		return nil
	}
	if t.replaced == nil {
		schema, tree, err := t.db.workspace.FindReplaced(t.db.ctx, spec.Table)
		if schema == nil {
			return err
		}
		t.replaced = &tree
	}
	k, err := key.Row(spec.Table, spec.Key...)
	if err != nil {
		return err
	}
	old, _, err := t.replaced.Get(t.db.ctx, k)
	for i, f := range spec.Fields {
		c := t.Columns[t.Column(f.Name)]
		if was, _ := table.Lookup(old, c.ID); isFloat(c) && value.IsNumber(was) && value.Equal(was, f.Enc) {
			spec.Fields[i].Enc = slices.Clone(was)
		}
	}
	return err
}
