package sqlite

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/vfs/readervfs"

	"aergo/format"
	"aergo/format/typed"
	"aergo/internal/lists"
	"aergo/table/value"
)

// Format implements format.Format for SQLite databases.
type Format struct{}

// Name implements format.Format.
func (Format) Name() string { return "sqlite" }

// Suffixes implements format.Format.
func (Format) Suffixes() []string { return []string{".sqlite", ".sqlite3", ".db"} }

// Begins implements format.Format.
func (Format) Begins(head []byte) bool { return strings.HasPrefix(string(head), "SQLite format 3\x00") }

func damagedError(err error) error {
	return &format.Error{Err: format.NewError(format.ErrFormat, "database cannot be read: %v", err)}
}

// sizedFile adapts a SectionReader to the interface that readervfs needs.
type sizedFile struct{ *io.SectionReader }

func (s sizedFile) Size() (int64, error) { return s.SectionReader.Size(), nil }

// Read implements format.Format.
func (Format) Read(in io.Reader, opt format.Options) (*format.Table, error) {
	file, err := format.OpenRandomAccess(in)
	if err != nil {
		return nil, err
	}
	logged, err := checkHead(file)
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("%p.db", file)
	readervfs.Create(name, sizedFile{file})
	defer readervfs.Delete(name)
	db, err := sqlite3.Open("file:" + name + "?vfs=reader&immutable=1")
	if err != nil {
		return nil, damagedError(err)
	}
	defer func() { _ = db.Close() }() // nothing was written
	return read(db, logged, opt)
}

// ReadFile reads a table from the committed content of the database at path, and copies nothing.
func (Format) ReadFile(ctx context.Context, path string, opt format.Options) (*format.Table, error) {
	if err := checkKind(path); err != nil {
		return nil, err
	}
	db, err := connectToRead(ctx, path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = db.Close() }() // nothing was written
	return read(db, false, opt)
}

// checkHead reports whether a database uses a write-ahead log. It refuses a truncated database.
func checkHead(file *io.SectionReader) (logged bool, err error) {
	head := make([]byte, 100)
	if _, err := file.ReadAt(head, 0); err != nil || !(Format{}).Begins(head) {
		return false, damagedError(errors.New("it has no SQLite header"))
	}
	pageBytes, pages := int64(binary.BigEndian.Uint16(head[16:])), int64(binary.BigEndian.Uint32(head[28:]))
	if pageBytes == 1 {
		pageBytes = 1 << 16
	}
	isCounted := string(head[24:28]) == string(head[92:96]) // the page count is valid only if these counters match
	if isCounted && file.Size() < pageBytes*pages {
		return false, damagedError(errors.New("it is truncated"))
	}
	return head[18] == 2, nil
}

// column is a column of a database table.
type column struct {
	name        string
	isBool      bool // declared as a boolean, and stored as integers
	isGenerated bool
}

// query runs sql and calls fn for each result row. SQLite's errors pass through wrap.
func query(db *sqlite3.Conn, wrap func(error) error, sql string, fn func(*sqlite3.Stmt) error) error {
	st, _, err := db.Prepare(sql)
	if err != nil {
		return wrap(err)
	}
	defer func() { _ = st.Close() }() // Close only repeats the result of Err
	for st.Step() {
		if err := fn(st); err != nil {
			return err
		}
	}
	if err := st.Err(); err != nil {
		return wrap(err)
	}
	return nil
}

// listTables returns the names of all tables but virtual ones, which cannot be read without their modules.
func listTables(db *sqlite3.Conn) (names []string, err error) {
	err = query(db, damagedError, `SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 AND name NOT LIKE 'sqlite\_%' ESCAPE '\' ORDER BY rowid`, func(st *sqlite3.Stmt) error {
		names = append(names, st.ColumnText(0))
		return nil
	})
	return names, err
}

func columnsOf(db *sqlite3.Conn, table string) (columns []column, err error) {
	err = query(db, damagedError, "SELECT name, type, hidden FROM pragma_table_xinfo("+sqlite3.Quote(table)+")", func(st *sqlite3.Stmt) error {
		columns = append(columns, column{st.ColumnText(0), strings.Contains(strings.ToUpper(st.ColumnText(1)), "BOOL"), st.ColumnBool(2)})
		return nil
	})
	return columns, err
}

// chooseTable returns the table that is named, or the only one with the key's columns.
func chooseTable(db *sqlite3.Conn, opt format.Options) (string, []column, error) {
	all, err := listTables(db)
	if err != nil {
		return "", nil, err
	}
	var found []string
	for _, name := range all {
		columns, err := columnsOf(db, name)
		if err != nil {
			return "", nil, err
		}
		names := namesOf(columns, opt)
		hasKey := !slices.ContainsFunc(opt.Key, func(k string) bool { return !slices.Contains(names, k) })
		if opt.Sheet != "" && foldName(name) == foldName(opt.Sheet) || opt.Sheet == "" && hasKey {
			found = append(found, name)
		}
	}
	switch {
	case len(found) == 0 && opt.Sheet != "":
		return "", nil, format.NewError(format.ErrSheet, "there is no table %q; the tables are %q", opt.Sheet, all)
	case len(found) == 0:
		return "", nil, format.NewError(format.ErrSheet, "no table has the key columns %q; the tables are %q", opt.Key, all)
	case len(found) > 1:
		return "", nil, format.NewError(format.ErrSheet, "the table could be %q or %q", found[0], found[1])
	}
	columns, err := columnsOf(db, found[0])
	return found[0], columns, err
}

// namesOf returns the names that the columns get in the imported table.
func namesOf(columns []column, opt format.Options) []string {
	names := lists.Map(columns, func(c column) string { return c.name })
	return typed.Names(names, opt)
}

// computableColumns omits the generated columns that need an application-defined function, and returns a note
// for each.
func computableColumns(db *sqlite3.Conn, table string, all []column) (columns []column, notes []string) {
	for _, c := range all {
		probe := "SELECT " + sqlite3.QuoteIdentifier(c.name) + " FROM " + sqlite3.QuoteIdentifier(table) + " LIMIT 0"
		if c.isGenerated && db.Exec(probe) != nil {
			notes = append(notes, c.name+": skipped this column, since it is generated by a function that aergo does not have")
		} else {
			columns = append(columns, c)
		}
	}
	return columns, notes
}

func read(db *sqlite3.Conn, logged bool, opt format.Options) (*format.Table, error) {
	table, columns, err := chooseTable(db, opt)
	if err != nil {
		return nil, err
	}
	columns, notes := computableColumns(db, table, columns)
	names, quoted := namesOf(columns, opt), make([]string, len(columns))
	for i, c := range columns {
		quoted[i] = sqlite3.QuoteIdentifier(c.name)
	}
	rows, err := format.NewTypedRows(names, opt)
	if err != nil {
		return nil, err
	}
	if logged {
		rows.Note("changes in the database's write-ahead log are not read; close the programs that use the database first")
	}
	byName := make([]int, len(columns))
	for i := range byName {
		byName[i] = i
	}
	slices.SortFunc(byName, func(a, b int) int { return strings.Compare(names[a], names[b]) })
	size, err := queryInt(db, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
	if err != nil {
		return nil, damagedError(err)
	}
	expansion := format.Expansion{FileBytes: size} // defaults and generated columns take no room in the file
	floats := typed.Floats{Null: opt.Null}
	number, fields := 0, make([]value.Field, 0, len(columns))
	err = query(db, damagedError, "SELECT "+strings.Join(quoted, ", ")+" FROM "+sqlite3.QuoteIdentifier(table), func(st *sqlite3.Stmt) error {
		number++
		fields = fields[:0]
		for _, i := range byName {
			enc, err := valueOf(st, i, columns[i], &floats)
			if err != nil {
				return &format.Error{Line: number, Column: i + 1, Name: names[i], Err: err}
			}
			if err := expansion.Add(1, int64(len(enc))); err != nil {
				return err
			}
			fields = append(fields, value.Field{Name: names[i], Enc: enc})
		}
		return rows.Add(number, fields)
	})
	if err != nil {
		return nil, err
	}
	for _, note := range append(notes, floats.Notes()...) {
		rows.Note(note)
	}
	return rows.Table()
}

// valueOf returns the encoded value of column i in the current row.
func valueOf(st *sqlite3.Stmt, i int, c column, floats *typed.Floats) ([]byte, error) {
	switch st.ColumnType(i) {
	case sqlite3.INTEGER:
		n := st.ColumnInt64(i)
		if c.isBool && (n == 0 || n == 1) {
			return value.AppendBool(nil, n == 1), nil
		}
		return value.AppendInt(nil, n), nil
	case sqlite3.FLOAT:
		return floats.Value(c.name, st.ColumnFloat(i), 64)
	case sqlite3.TEXT:
		return value.ParsePlain(nil, value.TypeText, []byte(st.ColumnText(i)))
	case sqlite3.BLOB:
		return value.AppendBytes(nil, st.ColumnBlob(i, nil)), nil
	}
	return value.AppendNull(nil), nil
}
