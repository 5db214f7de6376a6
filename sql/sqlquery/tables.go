package sqlquery

import (
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
)

// rowsTable presents a table of the repository as an SQLite virtual table.
type rowsTable struct {
	session   *Session
	ref       tableRef
	module    string // the table's name in SQLite
	columns   []column
	keys      []int // the column of each part of the key
	count     uint64
	isPartial bool // the table is too wide for SQLite, so columns has only the key and the columns that the script names

	data        *columnar.Table
	readsByName bool // fields are read by column name rather than by ID
}

func (s *Session) newTable(ref tableRef) (*rowsTable, error) {
	rows, err := s.catalog.OpenTable(ref.name, ref.revision)
	if err != nil {
		return nil, err
	}
	ref.name = rows.Name
	t := &rowsTable{session: s, ref: ref}
	if t.columns, err = s.columnsOf(rows); err != nil {
		return nil, err
	}
	if len(t.columns) > maxColumns {
		t.isPartial = true
		t.columns = slices.DeleteFunc(t.columns, func(c column) bool { return c.Key < 0 && !s.isMentioned(c.Name) })
	}
	for i, c := range t.columns {
		if c.Key >= 0 {
			t.keys = append(t.keys, i)
		}
	}
	inKey := builtin.Misfit{Table: ref.name, InKey: true}
	if !s.catalog.Misfits[inKey] && len(t.keys) > 0 {
		// In key order, texts and integers occupy separate ranges. Use that to check that the first component
		// of every key has the kind of the first key column.
		from, to := []byte(nil), []byte{firstInteger}
		if first := &t.columns[t.keys[0]]; first.kind == dialect.Text || first.Type.IsDate() {
			from, to = to, nil
		}
		if n, err := rows.Count(s.ctx, from, to); err != nil {
			return nil, err
		} else if n > 0 && t.columns[t.keys[0]].isKeyed() && t.columns[t.keys[0]].kind != dialect.Bytes {
			s.catalog.Misfits[inKey] = true
			return s.newTable(ref)
		}
	}

	t.readsByName = ref.revisionVaries || slices.ContainsFunc(t.columns, func(c column) bool { return c.Key < 0 && c.ID == "" })
	for i := range t.columns {
		t.columns[i].read = t.columns[i].asField(t.readsByName)
		t.columns[i].read.IsCell = !t.readsByName && rows.Schema.IsCell(t.columns[i].read.Name)
	}
	t.data = columnar.NewTable(rows, t.readsByName)
	t.count, _, err = rows.EstimateRows(s.ctx)
	return t, err
}

// firstInteger is a key byte that sorts after all encoded texts and before all encoded integers (see package
// key).
const firstInteger = 0x03

// isMentioned reports whether the script contains a column's name, or every dot-separated part of it.
func (s *Session) isMentioned(name string) bool {
	for part := range strings.SplitSeq(strings.ToLower(name), ".") {
		if !s.words[part] && !s.words[strings.ToLower(name)] {
			return false
		}
	}
	return true
}

func (t *rowsTable) describe() *dialect.Table {
	out := &dialect.Table{Name: t.module, Takes: t.ref.revisionVaries, Part: t.isPartial}
	for _, c := range t.columns {
		out.Columns = append(out.Columns, dialect.Column{Name: c.Name, Kind: c.kind, Odd: c.exceptions != nil})
	}
	return out
}

// declaration returns the statement that declares the table to SQLite. Its primary key identifies rows in
// place of a rowid.
func (t *rowsTable) declaration() string {
	var columns, keys []string
	for _, c := range t.columns {
		columns = append(columns, lexer.Quote(c.Name)+" "+declarations[c.kind])
		if c.Key >= 0 {
			keys = append(keys, lexer.Quote(c.Name))
		}
	}
	revision := "revision"
	for slices.ContainsFunc(t.columns, func(c column) bool { return strings.EqualFold(c.Name, revision) }) {
		revision += "~"
	}
	return "CREATE TABLE x (" + strings.Join(columns, ", ") + ", " + lexer.Quote(revision) + " HIDDEN, " +
		"PRIMARY KEY (" + strings.Join(keys, ", ") + ")) WITHOUT ROWID"
}

// isKeyed reports whether the values of c, a key column, are stored in the same order in which SQLite sorts
// them.
func (c *column) isKeyed() bool {
	return c.kind == dialect.Integer || c.kind == dialect.Text || c.kind == dialect.Bytes || c.Type.IsDate() && c.kind != dialect.TimestampZ
}

// isSorted reports whether reading the table forwards or backwards gives the requested order. fixed is the
// number of leading key columns that have the same value in all rows read.
func (t *rowsTable) isSorted(by []sqlite3.IndexOrderBy, fixed int) bool {
	part := 0
	for _, o := range by {
		for part < fixed && t.keys[part] != o.Column {
			part++
		}
		if part == len(t.keys) || t.keys[part] != o.Column || o.Desc != by[len(by)-1].Desc || !t.columns[o.Column].isKeyed() {
			return false
		}
		part++
	}
	return len(by) > 0
}
