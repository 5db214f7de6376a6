package pgtable

import (
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/edit"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/table"
	"aergo/table/value"
)

// target is a table that a statement changes. It implements pgquery.Writer.
type target struct {
	*storedTable
	checks   func(row []pgtype.Value) error
	keys     *sqledit.HiddenKeys // nil until it is needed
	uniques  []*uniqueRows       // lookups for unique constraints, updated on each write
	tableID  string              // empty until the first insertion
	replaced *state.Tree         // see keepDigits; nil until it is needed
	keyRows  *uniqueRows         // one of uniques; nil unless hasLooseKey

	uniqueIndexes []*indexRows // those that are partial or on expressions

	outgoing, incoming []*keyChanges // see findKeys
	foundKeys, defers  bool          // whether findKeys has run, and whether references were deferred at that time
}

// Target implements pgquery.Store.
func (s store) Target(schema, name string, columns []string) (*pgquery.Target, error) {
	found, err := s.findTable(pgschema.StoredName(schema, name), "")
	if err != nil {
		return nil, err
	}
	if found == nil {
		if view, _ := s.findView(pgschema.StoredName(schema, name), ""); view != nil {
			return nil, pgparse.Unsupported("changing the view %q", name).WithHint("change the rows of its tables")
		}
		return nil, pgquery.MissingRelation(schema, name, 0)
	}
	if found, err = s.refreshSoftKey(found); err != nil {
		return nil, err
	}
	if found.hasInferredColumns && found.rows.Schema.IsOpen() {
		found = found.withColumns(columns)
	}

	t, err := s.newTarget(found)
	if err != nil {
		return nil, err
	}
	s.relations++
	if err := s.lock(WritesTable, t.Name); err != nil {
		return nil, err
	}
	out := &pgquery.Target{Name: t.Name, Relation: pgquery.Relation{Columns: t.columns, Table: found}, Writer: t, HasSoftKey: t.HasSoftKey}
	out.OID, out.Rules = pgschema.OID(t.Name), t.ColumnRules()
	return out, nil
}

// withColumns returns a copy of a table that declares no columns, extended by the named columns, which accept
// any type.
func (t *storedTable) withColumns(names []string) *storedTable {
	wider, described := *t, *t.Table
	wider.Table = &described
	for _, name := range names {
		if !slices.ContainsFunc(wider.columns, func(c pgquery.Column) bool { return strings.EqualFold(c.Name, name) }) {
			c := pgschema.Column{Name: name, Storage: value.TypeAny, Type: pgtype.Text, Mod: pgtype.NoMod}
			wider.Columns, wider.columns = append(slices.Clip(wider.Columns), c), append(slices.Clip(wider.columns), c.ForQuery())
		}
	}
	return &wider
}

func (db *Database) newTarget(stored *storedTable) (*target, error) {
	checks, err := stored.CompileChecks(db.opts.Env, db.CompileExpr)
	if err != nil {
		return nil, err
	}

	t := &target{storedTable: stored, checks: checks}
	for _, index := range t.Indexes {
		if !index.IsUnique {
			continue
		}
		x, err := t.newIndexRows(index)
		if err != nil {
			return nil, err
		}
		t.uniqueIndexes = append(t.uniqueIndexes, x)
	}
	if t.hasLooseKey() {
		t.keyRows = t.newUniqueRows(t.Constraints[0])
		t.uniques = append(t.uniques, t.keyRows)
	}
	return t, nil
}

// id returns the ID under which the table's rows are stored. Renaming the table does not change it.
func (t *storedTable) id() (string, error) {
	schemas, err := t.db.workspace.Script.Schemas()
	if err != nil {
		return "", err
	}
	return schemas.TableID(t.Name)
}

// locate returns the ID of the table, and the key of the row with the given row ID.
func (t *storedTable) locate(rowID pgtype.Value) (tableID string, parts []key.Component, err error) {
	tuple, _ := rowID.(string)
	if parts, err = key.Decode([]byte(tuple)); err != nil {
		return "", nil, err
	}
	tableID, err = t.id()
	return tableID, parts, err
}

func idOf(parts []key.Component) string {
	var memory [64]byte
	return string(key.Append(memory[:0], parts...))
}

// checkRow refuses a row that breaks NOT NULL or a CHECK.
func (t *target) checkRow(row []pgtype.Value) error {
	env, row, exceptions := t.db.opts.Env, row[:len(t.columns)], row[len(t.columns):]
	for i, v := range row {
		if c := &t.Columns[i]; v == nil && c.NotNull && !c.IsHidden && exceptions[i] == nil {
			return t.CheckNotNull(env, row)
		}
	}
	return t.checks(row)
}

// encode returns the stored encoding of a column's value. Clients see a column of the type any as text, so in
// such a column a text that spells a number or a boolean is stored as that number or boolean.
func (t *target) encode(column int, v pgtype.Value) ([]byte, error) {
	c := &t.Columns[column]
	if text, ok := v.(string); ok && c.Storage == value.TypeAny && !c.IsDeclared {
		if enc, err := value.ParsePlain(nil, value.TypeAny, []byte(text)); err == nil && string(value.AppendPlain(nil, enc)) == text {
			return enc, nil
		}
	}
	return pgtype.EncodeFor(nil, c.Storage, c.Type, v)
}

// keyOf builds the stored key from the values of a row.
func (t *target) keyOf(row []pgtype.Value) (parts []key.Component, err error) {
	for _, column := range t.Table.Key {
		c := &t.Columns[column]
		if row[column] == nil {
			return nil, pgparse.Errorf("23502", "null value in column %q of relation %q violates not-null constraint", c.Name, t.Name)
		}
		enc, err := t.encode(column, row[column])
		if err != nil {
			return nil, err
		}
		part, ok := format.KeyOf(c.Storage, enc)
		if !ok {
			return nil, pgparse.Unsupported("%.40s in the key column %q", value.AppendPlain(nil, enc), c.Name)
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// Reload implements pgquery.Writer.
func (t *target) Reload(row []pgtype.Value) error {
	if t.db.opts.Explain != nil || row[len(row)-1] == nil { // see setAside
		return nil
	}
	_, err := t.load(row, row[len(row)-1])
	return err
}

// load fills row with the current values stored under an ID, and reports whether that row exists. A long
// value that the statement has just written is left unchanged in row.
func (t *storedTable) load(row []pgtype.Value, rowID pgtype.Value) (bool, error) {
	tableID, parts, err := t.locate(rowID)
	if err != nil {
		return false, err
	}
	script := t.db.workspace.Script
	parts, exists, err := script.Find(tableID, parts)
	if err != nil || !exists {
		return false, err
	}
	fields, _, err := script.Row(tableID, parts)
	if err != nil {
		return false, err
	}

	id := idOf(parts)
	row[len(row)-1] = id
	for column, c := range t.columns {
		var enc []byte
		if part := slices.Index(t.Table.Key, column); part >= 0 && part < len(parts) {
			if enc, err = format.ValueOf(nil, parts[part]); err != nil {
				return false, err
			}
		} else if at := slices.IndexFunc(fields, func(f value.Field) bool { return f.Name == c.Name }); at >= 0 {
			enc = fields[at].Enc
		}

		switch {
		case enc == nil:
			row[column] = nil
		case !value.IsLong(enc) || row[column] == nil:
			if err := t.decodeSlow(row, column, enc, []byte(id), row[len(t.columns)+column] != nil); err != nil {
				return false, err
			}
		}
	}
	return true, nil
}

// write adds the operations that take a row from old to next, either of which may be nil. All changes of a
// statement pass through here. The rows are valid only during the call.
func (t *target) write(old, next []pgtype.Value, specs ...table.Spec) error {
	db := t.db
	if db.opts.Explain != nil {
		return db.opts.Explain(specs)
	}
	if err := t.lockWrite(old, next); err != nil {
		return err
	}
	if err := Write(db.workspace, specs...); err != nil {
		row := next
		if row == nil {
			row = old
		}
		return t.Explain(db.opts.Env, edit.WrapRefusal(err), row[:len(t.columns)])
	}
	if next != nil {
		for _, u := range t.uniques {
			u.add(next)
		}
		for _, x := range t.uniqueIndexes {
			if err := x.noteWritten(next); err != nil {
				return err
			}
		}
	}
	return t.noteWrite(old, next)
}
