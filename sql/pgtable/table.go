package pgtable

import (
	"slices"

	"aergo/internal/lists"
	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/ops/query"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/value"
)

// storedTable is a table at a revision. It implements pgquery.Table.
type storedTable struct {
	*pgschema.Table
	db       *Database
	revision string
	rows     *query.TableReader
	columns  []pgquery.Column

	hasInferredColumns bool  // the columns are inferred and have no IDs, so fields are read by name
	sorted             []int // the leading key columns whose stored order matches the order of their values
	indexes            []tableIndex
	count              *uint64 // nil until it is needed

	read       []string // the names of the columns that the statement has read
	exceptions []table.Exceptions
	isNoted    map[cell]bool // the cells already counted in exceptions
}

type tableIndex struct {
	index.Definition
	columns []int
}

type cell struct {
	tuple  string
	column int
}

func (db *Database) newTable(name, revision string, rows *query.TableReader) (*storedTable, error) {
	t := &storedTable{Table: pgschema.Read(rows), db: db, revision: revision, rows: rows}
	if t.Table == nil {
		found, err := db.builtins().InferColumns(rows)
		if err != nil {
			return nil, err
		}
		t.Table, t.hasInferredColumns = pgschema.OfColumns(name, rows.Schema, found), true
	}

	t.widen()
	if err := t.LinkEnums(db.findEnum); err != nil {
		return nil, err
	}

	isOrdered, err := t.checkKeyKinds()
	if err != nil {
		return nil, err
	}
	for _, at := range t.Table.Key {
		if !isOrdered || !isKeyed(&t.Columns[at]) {
			break
		}
		t.sorted = append(t.sorted, at)
	}
	t.columns = t.QueryColumns()

	if !t.hasInferredColumns && index.IsSupported(rows.Repository()) {
		all := index.Of(name, rows.Schema)
		if isOrdered && len(t.sorted) < len(t.Table.Key) {
			all = append(all, index.OfKey(name, rows.Schema))
		}
		for _, d := range all {
			t.indexes = append(t.indexes, tableIndex{Definition: d, columns: lists.Map(d.Columns, t.Column)})
		}
	}
	return t, nil
}

func (db *Database) findEnum(t pgtype.Type) (*pgtype.Enum, error) {
	if db.opts.Env == nil || db.opts.Env.Catalog == nil {
		return nil, nil
	}
	return db.opts.Env.Catalog.Enum(t)
}

// firstInteger is a key byte that sorts after all encoded texts and before all encoded integers (see package
// key).
const firstInteger = 0x03

// checkKeyKinds reports whether all keys begin with the kind of value that their column has. A column whose
// type has widened keeps its old keys, and integers are not sorted among texts.
func (t *storedTable) checkKeyKinds() (bool, error) {
	first := &t.Columns[t.Table.Key[0]]
	if first.IsDeclared || first.Storage == value.TypeBytes {
		return true, nil
	}
	from, to := []byte{firstInteger}, []byte(nil)
	if first.Storage == value.TypeInteger {
		from, to = nil, from
	}
	cursor := t.rows.Rows(t.db.ctx)
	return !cursor.Seek(from, to), cursor.Err()
}

func isInteger(t pgtype.Type) bool { return t == pgtype.Int2 || t == pgtype.Int4 || t == pgtype.Int8 }

func isText(t pgtype.Type) bool { return t == pgtype.Text || t == pgtype.Varchar || t == pgtype.Name }

// isOrdered reports whether aergo compares the stored values of a column as Postgres does.
func isOrdered(c *pgschema.Column) bool {
	if c.Storage != c.Type.Storage() {
		return false
	}
	switch c.Type {
	case pgtype.Numeric, pgtype.Bool, pgtype.Bytea, pgtype.UUID, pgtype.Date, pgtype.Timestamp, pgtype.TimestampZ:
		return true
	}
	return isInteger(c.Type) || isText(c.Type)
}

// isKeyed reports whether keys are sorted by the values of a column, and equal values have equal keys.
func isKeyed(c *pgschema.Column) bool {
	return isOrdered(c) && c.Type != pgtype.Numeric && c.Type != pgtype.TimestampZ && c.Type != pgtype.Bool
}

// IsCountEstimated reports whether Count is only an estimate for the query planner, so that count(*) has to
// search the table.
func (t *storedTable) IsCountEstimated() bool {
	_, isExact, _ := t.rows.EstimateRows(t.db.ctx) // an error will recur in the search
	return !isExact
}

// Count implements pgquery.Table.
func (t *storedTable) Count() (uint64, error) {
	if t.count == nil {
		n, _, err := t.rows.EstimateRows(t.db.ctx)
		if err != nil {
			return 0, err
		}
		t.count = &n
	}
	return *t.count, nil
}

// Key implements pgquery.Table. It prefers the primary key constraint, because a table whose primary key was
// added later is still stored under a hidden key.
func (t *storedTable) Key() []int {
	for _, c := range t.Constraints {
		if c.Kind == pgschema.PrimaryKey {
			return c.Columns
		}
	}
	return t.Table.Key
}

// field returns the columnar field for reading a column. If byName is set, the field is found by the column's
// name instead of its ID.
func (t *storedTable) field(column int, byName bool) columnar.Field {
	f := t.Field(column)
	if byName && !f.InKey {
		f.Name, f.IsCell = t.Columns[column].Name, false
	}
	return f
}

func errMisfit(c pgquery.Column, enc []byte) error {
	err := pgparse.Errorf(pgparse.CodeOutOfRange, "column %s: %.40s is not a value of type %s", c.Name, value.AppendPlain(nil, enc), c.Type)
	return err.WithHint("convert it with CAST(x AS NUMERIC) or CAST(x AS TEXT)")
}

// decodeSlow sets a column of row from a stored value that pgtype.Decode alone may not handle, such as a long
// value, an enum label or an exception. If showsException is set, the text of an exception is stored in the
// extra element of row that is reserved for the exceptions of that column.
func (t *storedTable) decodeSlow(row []pgtype.Value, column int, enc, tuple []byte, showsException bool) error {
	enc, err := t.db.reader.ReadValue(t.db.ctx, enc)
	if err != nil {
		return err
	}
	c := &t.Columns[column]
	var ok bool
	if row[column], ok = c.Decode(enc); ok {
		return nil
	}

	text := string(value.AppendPlain(nil, enc))
	if slices.Contains(t.Table.Key, column) { // keys store decimals and booleans as text
		if v, err := pgtype.Parse(t.db.opts.Env, c.Type, text); err == nil {
			row[column] = v
			return nil
		}
	}
	if showsException && !t.db.opts.ShowsExceptions {
		row[len(t.columns)+column] = text
		return nil
	}
	tuple = slices.Clone(tuple)
	row[column], err = t.db.exception(enc, func(enc []byte) error {
		if value.KindOf(enc) != value.KindText {
			return t.misfit(column, enc)
		}
		t.noteException(column, enc, tuple)
		return nil
	})
	return err
}

// exception returns the value of a cell that does not fit its column. leaveOut runs if it counts as NULL.
func (db *Database) exception(enc []byte, leaveOut func(enc []byte) error) (pgtype.Value, error) {
	if !db.opts.ShowsExceptions {
		return nil, leaveOut(enc)
	}
	stored, text := slices.Clone(enc), string(value.AppendPlain(nil, enc))
	return &pgquery.Exception{Stored: stored, Text: text, LeaveOut: func() error { return leaveOut(stored) }}, nil
}

// A WideColumn is a column of aergo's integers, which have up to 77 digits, in which one exceeds a bigint.
type WideColumn struct{ Table, Column string }

// misfit returns the error for a stored value that is no text and does not fit its column.
func (t *storedTable) misfit(column int, enc []byte) error {
	c := &t.Columns[column]
	if wide := t.db.opts.Wide; wide != nil && !c.IsDeclared && c.Type == pgtype.Int8 {
		wide[WideColumn{t.Name, c.Name}] = true
	}
	return errMisfit(t.columns[column], enc)
}

// widen gives the columns of Options.Wide the type numeric.
func (t *storedTable) widen() {
	for i, c := range t.Columns {
		if t.db.opts.Wide[WideColumn{t.Name, c.Name}] {
			t.Table = t.Clone()
			t.Columns[i].Type = pgtype.Numeric
		}
	}
}

// maxNotedCells limits the number of cells that are remembered so that an exception is counted only once,
// however often it is read.
const maxNotedCells = 1 << 16

func (t *storedTable) noteException(column int, enc, tuple []byte) {
	at := cell{string(tuple), column}
	if t.isNoted[at] {
		return
	}
	if t.isNoted == nil {
		t.isNoted = map[cell]bool{}
	}
	if len(t.isNoted) < maxNotedCells {
		t.isNoted[at] = true
	}
	c := &t.Columns[column]
	t.exceptions = table.AddException(t.exceptions, t.Name, &table.Column{Name: c.Name, Type: c.Storage}, tuple, enc)
}
