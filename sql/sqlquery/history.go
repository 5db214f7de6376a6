package sqlquery

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/table/decimal"
)

// historyTable presents a built-in table, or a view in Postgres' dialect, as an SQLite virtual table.
type historyTable struct {
	*builtin.Table
	session        *Session
	name           string
	columns        []dialect.Column
	widensIntegers bool // an integer beyond 64 bits makes the query run again with exact numbers
}

// keyCollation is the name of compareKeyTexts in SQLite.
const keyCollation = "key_text"

// compareKeyTexts sorts numbers by value. Different texts are never equal.
func compareKeyTexts(a, b []byte) int { return cmp.Or(decimal.Compare(a, b), bytes.Compare(a, b)) }

func (h *historyTable) declaration() string {
	var columns []string
	for i, c := range h.columns {
		declared := declarations[c.Kind]
		if h.Columns[i].IsKeyText {
			declared = "TEXT COLLATE " + keyCollation
		}
		columns = append(columns, lexer.Quote(c.Name)+" "+declared)
	}
	for _, a := range h.Arguments {
		columns = append(columns, lexer.Quote("of "+a)+" HIDDEN")
	}
	return "CREATE TABLE x (" + strings.Join(columns, ", ") + ")"
}

// BestIndex implements sqlite3.VTab. It sets IdxStr to one digit for each value that Filter will receive. The
// digit says which of the table's arguments the value is for.
func (h *historyTable) BestIndex(info *sqlite3.IndexInfo) error {
	var plan []byte
	for i, c := range info.Constraint {
		if c.Column < len(h.columns) || c.Op != sqlite3.INDEX_CONSTRAINT_EQ {
			continue
		}
		if !c.Usable {
			return sqlite3.CONSTRAINT
		}
		plan = append(plan, byte('0'+c.Column-len(h.columns)))
		info.ConstraintUsage[i] = sqlite3.IndexConstraintUsage{ArgvIndex: len(plan), Omit: true}
	}
	info.IdxStr = string(plan)
	info.EstimatedCost, info.EstimatedRows = 1000, 1000
	return nil
}

// Open implements sqlite3.VTab.
func (h *historyTable) Open() (sqlite3.VTabCursor, error) { return &historyCursor{table: h}, nil }

type historyCursor struct {
	table *historyTable
	next  func() ([][]byte, error, bool)
	stop  func()
	row   [][]byte
	n     int64
	ok    bool
}

// Filter implements sqlite3.VTabCursor.
func (c *historyCursor) Filter(_ int, plan string, args ...sqlite3.Value) error {
	h := c.table
	arguments := make([]string, len(h.Arguments))
	given := 0
	for i, a := range args {
		arguments[plan[i]-'0'] = a.Text()
		if a.Type() != sqlite3.NULL {
			given++
		}
	}
	if given < h.Required {
		return h.session.fail(dialect.ErrorAt("", 0, "aergo_changes('TABLE') has the history of all rows",
			"%s needs arguments: %s('%s')", h.name, h.name, strings.Join(h.Arguments, "', '")))
	}
	_ = c.Close()
	c.n = 0
	c.next, c.stop = iter.Pull2(func(yield func([][]byte, error) bool) {
		err := h.Rows(arguments, func(cells ...[]byte) error {
			if !yield(cells, nil) {
				return errRetry // only stops the iteration, and is never reported
			}
			return nil
		})
		if err != nil && err != errRetry { //nolint:errorlint // it is the very one
			yield(nil, err)
		}
	})
	return c.Next()
}

// Next implements sqlite3.VTabCursor.
func (c *historyCursor) Next() error {
	row, err, ok := c.next()
	c.row, c.ok = row, ok && err == nil
	c.n++
	return c.table.session.fail(err)
}

// Close implements io.Closer.
func (c *historyCursor) Close() error {
	if c.stop != nil {
		c.stop()
	}
	return nil
}

// EOF implements sqlite3.VTabCursor.
func (c *historyCursor) EOF() bool { return !c.ok }

// RowID implements sqlite3.VTabCursor.
func (c *historyCursor) RowID() (int64, error) { return c.n, nil }

// Column implements sqlite3.VTabCursor.
func (c *historyCursor) Column(to sqlite3.Context, n int) error {
	if n >= len(c.row) {
		return nil
	}
	s := c.table.session
	enc, err := s.loadLongValue(c.row[n])
	if err != nil {
		return err
	}
	typed := column{kind: c.table.columns[n].Kind}
	if !typed.setResult(to, enc, new([]byte)) && c.table.widensIntegers && !s.bigIntegers {
		s.needsRetry, s.bigIntegers = true, true
		return errRetry
	}
	return nil
}

// History implements dialect.Catalogue.
func (s *Session) History(name string, arguments []string, revision string) (*dialect.Table, error) {
	name, isQualified := cutBuiltinSchema(name)
	if !builtin.IsRowHistory(name) {
		return nil, nil
	}
	if !isQualified && len(arguments) < 2 { // the one argument of a user's table would be its revision
		at := revision
		if len(arguments) == 1 && !strings.Contains(arguments[0], "..") {
			at = cmp.Or(arguments[0], at)
		}
		if isOwn, err := s.isUsersName(name, at); isOwn {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
	}
	found, err := s.catalog.RowHistory(builtin.RowHistoryRequest{Name: name, Arguments: arguments, At: revision, LeftOut: &s.inViews.LeftOut})
	if found == nil {
		return nil, err
	}
	if len(found.Columns) > maxColumns {
		return nil, fmt.Errorf("%w: %s has more than %d columns", ErrLimit, name, maxColumns)
	}

	h := &historyTable{Table: found, name: "aergo_rows_" + strconv.Itoa(len(s.histories)), widensIntegers: true}
	err = s.declareHistory(h)
	return s.histories[h.name], err
}

func cutBuiltinSchema(name string) (rest string, isQualified bool) {
	if schema, rest, ok := strings.Cut(name, "."); ok && strings.EqualFold(schema, builtin.Schema) {
		return rest, true
	}
	return name, false
}

// isUsersName reports whether a table or a view has the name.
func (s *Session) isUsersName(name, revision string) (bool, error) {
	t, err := s.catalog.OpenTable(name, revision)
	if err := plumbing.Ignore(err, query.ErrNoTable); err != nil {
		return false, err
	}
	v, err := s.catalog.View(name, revision)
	return t != nil || v.Name != "", err
}

// Function implements dialect.Catalogue.
func (s *Session) Function(name string) (*dialect.Table, error) {
	if name == "json_each" || name == "json_tree" {
		return jsonTable(name), nil
	}
	name = strings.TrimPrefix(name, builtin.Schema+".")
	if t := s.histories[name]; t != nil {
		return t, nil
	}
	t := s.catalog.Table(name)
	if t == nil {
		return nil, nil
	}
	err := s.declareHistory(&historyTable{Table: t, name: name})
	return s.histories[name], err
}

// IsHidden implements dialect.Catalogue. A user's table may be older than a built-in name, and then must keep
// answering. Only the names that came with SQL itself have never meant anything else. Never add to them.
func (s *Session) IsHidden(name, revision string) (bool, error) {
	switch strings.ToLower(name) {
	case "aergo_blame", "aergo_branches", "aergo_columns", "aergo_diff", "aergo_excluded", "aergo_history", "aergo_log", "aergo_tables",
		"aergo_tags", "json_each", "json_tree":
		return false, nil
	}
	tables, err := s.reader.Tables(s.ctx, revision)
	return slices.ContainsFunc(tables, func(t query.ListedTable) bool { return strings.EqualFold(t.Name, name) }), err
}

// declareHistory registers the virtual table h with SQLite, and records it so that [Session.Function] finds
// it.
func (s *Session) declareHistory(h *historyTable) error {
	h.session = s
	for _, c := range h.Columns {
		kind := kindsOfTypes[c.Type]
		if kind == dialect.Integer && h.widensIntegers && s.bigIntegers {
			kind = dialect.Number
		}
		h.columns = append(h.columns, dialect.Column{Name: c.Name, Kind: kind})
	}

	connect := func(db *sqlite3.Conn, _, _, _ string, _ ...string) (*historyTable, error) {
		return h, db.DeclareVTab(h.declaration())
	}
	err := sqlite3.CreateModule(s.conn, h.name, nil, connect) //nolint:staticcheck // as in Table
	if err == nil {
		takesAsOf := slices.Equal(h.Arguments, []string{"REVISION"})
		s.histories[h.name] = &dialect.Table{Name: h.name, Columns: h.columns, Takes: true, TakesAsOf: takesAsOf}
	}
	return err
}

// jsonTable describes SQLite's table-valued functions json_each and json_tree.
func jsonTable(name string) *dialect.Table {
	t := &dialect.Table{Name: name, Takes: true}
	for _, c := range [...]string{"key", "value", "type", "atom", "id", "parent", "fullkey", "path"} {
		t.Columns = append(t.Columns, dialect.Column{Name: c})
	}
	return t
}
