package sqlite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/format"
	"aergo/format/typed"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/table/value"
)

// table is a database table that is being written. If the table already exists, the new rows are first
// collected in the temporary table "fresh", whose columns are called c0, c1 and so on.
type table struct {
	db     *sqlite3.Conn
	name   string
	values *format.Values
	fields []field // the columns that are written
	insert *sqlite3.Stmt
	result UpdateResult

	isLossy        bool        // see format.Output
	asText, asNull typed.Tally // exceptions written as text and as null
	asNumber       typed.Tally // texts that lose their spelling

	// Properties of an existing table:
	stored   []storedColumn
	isStrict bool
	rowid    string // an expression for the rowid; empty if it does not exist or cannot be named
	alias    int    // index in stored of the column that aliases the rowid, or -1
}

// storedColumn is a column in the database.
type storedColumn struct {
	name, declared string
	isPrimary      bool
	isComputed     bool
}

// field describes a column that is written to the SQLite table.
type field struct {
	format.Column
	at       int    // index among the values of a row
	stored   int    // index in table.stored
	affinity string // the column's type affinity
	isDated  bool   // holds dates, which the existing column may write in its own layout
}

// foldName folds a name's case as SQLite does, for ASCII letters only.
func foldName(name string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, name)
}

// declaredType returns the type with which a column is created. Decimal columns get no type, so that SQLite
// does not round their values. Strict tables allow fewer type names.
func declaredType(t value.Type, isStrict bool) string {
	switch {
	case t == value.TypeInteger, t == value.TypeBool && isStrict:
		return "INTEGER"
	case t == value.TypeText, t == value.TypeList, t.IsDate() && isStrict:
		return "TEXT"
	case t == value.TypeTimestamp:
		return "DATETIME"
	case t.IsDate():
		return strings.ToUpper(t.String())
	case t == value.TypeBool:
		return "BOOLEAN"
	case t == value.TypeBytes:
		return "BLOB"
	case isStrict:
		return "ANY"
	}
	return ""
}

// affinity returns the type affinity of a column with a declared type. BLOB affinity converts nothing.
func affinity(declared string, isStrict bool) string {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(foldName(declared), p) })
	}
	switch {
	case has("int"):
		return "INTEGER"
	case has("char", "clob", "text"):
		return "TEXT"
	case has("blob"), declared == "", isStrict && has("any"):
		return "BLOB"
	case has("real", "floa", "doub"): //nolint:misspell // the letters that SQLite looks for
		return "REAL"
	}
	return "NUMERIC"
}

// qualifiedName returns the table's name with its schema, since a temporary table may have the same name.
func (t *table) qualifiedName() string { return "main." + sqlite3.QuoteIdentifier(t.name) }

func (t *table) addNote(text string, args ...any) {
	t.result.Notes = append(t.result.Notes, fmt.Sprintf(text, args...))
}

// wrapError adds the table's name to an error with which SQLite refused a statement.
func (t *table) wrapError(err error) error {
	if said, ok := statementMessage(err); ok {
		return refusalError(t.name, "%s", said)
	}
	return err
}

// open creates the table or, if it already exists, the temporary table for its new rows.
func (t *table) open(columns []format.Column) (err error) {
	if t.values, err = format.NewValues(columns); err != nil {
		return err
	}
	if err := t.checkNames(columns); err != nil {
		return err
	}
	if err := t.loadSchema(); err != nil {
		return err
	}
	t.result.Created = len(t.stored) == 0
	for i, c := range columns {
		if err := t.locateColumn(i, c); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(t.fields, func(f field) bool { return f.Key }) {
		return refusalError(t.name, "it has no key")
	}
	into, unique, name := "temp.fresh", "UNIQUE", func(i int, _ field) string { return fmt.Sprint("c", i) }
	kind := func(f field) string { return f.affinity } // so that values are compared as they would be stored
	if t.result.Created {
		into, unique, name = t.qualifiedName(), "PRIMARY KEY", func(_ int, f field) string { return sqlite3.QuoteIdentifier(f.Name) }
		kind = func(f field) string { return t.stored[f.stored].declared }
	}
	defined := t.joinFields(", ", anyField, func(i int, f field) string { return strings.TrimSpace(name(i, f) + " " + kind(f)) })
	if err := t.db.Exec("CREATE TABLE " + into + " (" + defined + ", " + unique + " (" + t.joinFields(", ",
		keyField, name) + "))"); err != nil {
		return err
	}
	t.insert, _, err = t.db.Prepare("INSERT INTO " + into + " VALUES (?" + strings.Repeat(", ?", len(t.fields)-1) + ")")
	return err
}

func anyField(field) bool     { return true }
func keyField(f field) bool   { return f.Key }
func otherField(f field) bool { return !f.Key }

// joinFields calls text for each field for which the filter function returns true, and joins the results with
// the separator between.
func (t *table) joinFields(between string, which func(field) bool, text func(i int, f field) string) string {
	var all []string
	for i, f := range t.fields {
		if which(f) {
			all = append(all, text(i, f))
		}
	}
	return strings.Join(all, between)
}

// checkNames refuses names that SQLite cannot store or cannot distinguish.
func (t *table) checkNames(columns []format.Column) error {
	seen := map[string]string{}
	for _, c := range columns {
		if strings.ContainsRune(t.name+c.Name, 0) {
			return format.NewError(format.ErrRefused, "table %q, column %q: a name contains a zero byte", t.name, c.Name)
		}
		if other, ok := seen[foldName(c.Name)]; ok {
			return format.NewError(format.ErrRefused, "table %s: SQLite treats %s and %s as the same column", t.name, other, c.Name)
		}
		seen[foldName(c.Name)] = c.Name
	}
	return nil
}

// loadSchema reads the table's definition, if the table exists.
func (t *table) loadSchema() error {
	name := sqlite3.Quote(t.name)
	kind := ""
	err := eachRow(t.db, "SELECT iif(type = 'table' AND rootpage = 0, 'virtual table', type) FROM main.sqlite_schema "+
		"WHERE type <> 'trigger' AND name = "+name+" COLLATE NOCASE", func(st *sqlite3.Stmt) { kind = st.ColumnText(0) })
	switch {
	case err != nil || kind == "":
		return err
	case kind != "table":
		return refusalError(t.name, "the name belongs to an existing %s, which cannot be written", kind)
	case strings.HasPrefix(foldName(t.name), "sqlite_"):
		return refusalError(t.name, "the name is reserved by SQLite")
	}
	err = eachRow(t.db, "SELECT name, type, pk, hidden FROM pragma_table_xinfo("+name+", 'main')", func(st *sqlite3.Stmt) {
		t.stored = append(t.stored, storedColumn{st.ColumnText(0), st.ColumnText(1), st.ColumnBool(2), st.ColumnBool(3)})
	})
	if err != nil {
		return err
	}
	t.alias = -1
	isNumbered := false
	err = eachRow(t.db, "SELECT wr, strict, EXISTS (SELECT 1 FROM pragma_index_list("+name+", 'main') WHERE origin = 'pk') "+
		"FROM pragma_table_list("+name+") WHERE schema = 'main'", func(st *sqlite3.Stmt) {
		isNumbered, t.isStrict = !st.ColumnBool(0), st.ColumnBool(1)
		if isNumbered && !st.ColumnBool(2) { // a primary key without an index aliases the rowid
			t.alias = slices.IndexFunc(t.stored, func(c storedColumn) bool { return c.isPrimary })
		}
	})
	if isNumbered {
		t.rowid = t.rowIDName()
	}
	return err
}

// rowIDName returns a name for the rowid that no column hides, or "" if there is none.
func (t *table) rowIDName() string {
	if t.alias >= 0 {
		return sqlite3.QuoteIdentifier(t.stored[t.alias].name)
	}
	return lists.First([]string{"_rowid_", "rowid", "oid"}, func(name string) bool { return t.find(name) < 0 })
}

func (t *table) find(name string) int {
	return slices.IndexFunc(t.stored, func(c storedColumn) bool { return foldName(c.name) == foldName(name) })
}

// locateColumn finds the column of the SQLite table that has the name of c, and adds such a column if it is
// missing.
func (t *table) locateColumn(at int, c format.Column) error {
	i := t.find(c.Name)
	switch {
	case i < 0:
		i = len(t.stored)
		t.stored = append(t.stored, storedColumn{name: c.Name, declared: declaredType(c.Type, t.isStrict)})
		if err := t.addColumn(c, t.stored[i].declared); err != nil {
			return err
		}
	case t.stored[i].isComputed && c.Key:
		return refusalError(t.name, "the database computes column %s, which is part of the key", c.Name)
	case t.stored[i].isComputed:
		t.addNote("column %s is computed by the database, and was not written", c.Name)
		return nil
	}
	f := field{c, at, i, affinity(t.stored[i].declared, t.isStrict), c.Type.IsDate() && !t.result.Created}
	t.fields = append(t.fields, f)
	if f.isDated {
		return t.learnDates(len(t.fields)-1, f)
	}
	return nil
}

func (t *table) addColumn(c format.Column, declared string) error {
	if t.result.Created {
		return nil
	}
	if c.Key {
		if rows, err := queryInt(t.db, "SELECT EXISTS (SELECT 1 FROM "+t.qualifiedName()+")"); err != nil {
			return err
		} else if rows > 0 {
			return refusalError(t.name, "the database's table has rows, but no column %s, which is part of the key", c.Name)
		}
	}
	if t.alias < 0 && t.rowid != "" { // the new column may hide the name
		t.rowid = t.rowIDName()
	}
	t.addNote("added column %s to the database", c.Name)
	return t.db.Exec("ALTER TABLE " + t.qualifiedName() + " ADD COLUMN " + sqlite3.QuoteIdentifier(c.Name) + " " + declared)
}

// add inserts a row into the table if the table is new, and otherwise into the temporary table "fresh", which
// collects all rows to be written.
func (t *table) add(tuple, row []byte) error {
	all, err := t.values.Of(tuple, row)
	if err != nil {
		return err
	}
	for i, f := range t.fields {
		enc, err := t.fit(tuple, f, f.widenDate(all[f.at]))
		if err != nil {
			return err
		}
		if err := bind(t.insert, i+1, tuple, f, enc); err != nil {
			return err
		}
	}
	t.result.Rows++
	err = t.insert.Exec()
	if err == nil {
		return nil
	}
	said, ok := statementMessage(err)
	switch {
	case !ok:
		return err
	case errors.Is(err, sqlite3.CONSTRAINT):
		return format.UnsupportedValueError(tuple, t.fields[0].Name, "the database treats it as a duplicate of another row's key")
	}
	return format.UnsupportedValueError(tuple, t.fields[0].Name, "%s", said)
}

// fit returns the value to bind for a cell. It refuses a text that the column would not give back, unless the
// export is lossy.
func (t *table) fit(tuple []byte, f field, enc []byte) ([]byte, error) {
	text, _ := value.AsText(enc)
	refuse := func(why, instead string) error {
		err := format.UnsupportedValueError(tuple, f.Name, "the database's column %s %.40q", why, text)
		return hint.With(err, "nothing was changed; correct the cell, make that column TEXT, or add --lossy to write "+instead)
	}
	switch {
	case isRespelled(text, f.affinity):
		if !t.isLossy {
			return nil, refuse("would make a number of", "the number")
		}
		t.asNumber.Add(f.Name)
	case f.Key || !f.Type.IsException(enc): // it is stored as it is
	case t.isStrict && (f.affinity == "INTEGER" || f.affinity == "REAL"):
		if !t.isLossy {
			return nil, refuse("is strict, and cannot hold", "null")
		}
		t.asNull.Add(f.Name)
		return nil, nil
	default:
		t.asText.Add(f.Name)
	}
	return enc, nil
}

// eachRow runs sql and calls fn for each result row. It returns SQLite's errors unchanged.
func eachRow(db *sqlite3.Conn, sql string, fn func(*sqlite3.Stmt)) error {
	return query(db, func(err error) error { return err }, sql, func(st *sqlite3.Stmt) error {
		fn(st)
		return nil
	})
}

// queryInt returns the result of a query for one integer, or 0 for null.
func queryInt(db *sqlite3.Conn, sql string) (n int64, err error) {
	err = eachRow(db, sql, func(st *sqlite3.Stmt) { n = st.ColumnInt64(0) })
	return n, err
}

// queryTexts returns the results of a query for one column.
func queryTexts(db *sqlite3.Conn, sql string) (all []string, err error) {
	err = eachRow(db, sql, func(st *sqlite3.Stmt) { all = append(all, st.ColumnText(0)) })
	return all, err
}
