package pgquery

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	musttest "aergo/internal/test/must"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// memoryStore is a Store that keeps its tables in memory and counts the rows that are read.
type memoryStore struct {
	tables map[string]*memoryTable
	views  map[string]string
	read   int
}

// memoryTable is a table whose key is its first column, an integer. Its rows must be inserted in key order.
type memoryTable struct {
	store   *memoryStore
	columns []Column
	rows    [][]value
}

// newStore returns a store with the tables of testdata/tables.sql.
func newStore(t *testing.T) *memoryStore {
	s := &memoryStore{tables: map[string]*memoryTable{}, views: map[string]string{}}
	s.create("people", "id int8, name text, boss int8, city text")
	s.create("sales", "id int8, person int8, amount numeric, day date")
	script, err := os.ReadFile("testdata/tables.sql")
	musttest.Do(t, err)
	for line := range strings.Lines(string(script)) {
		if strings.HasPrefix(line, "INSERT") {
			s.check(t, line, "")
		}
	}
	return s
}

func (s *memoryStore) create(name, columns string) {
	s.tables[name] = &memoryTable{store: s}
	for c := range strings.SplitSeq(columns, ", ") {
		column, typeName, _ := strings.Cut(c, " ")
		typ, mod, _ := pgtype.ParseType(typeName)
		s.tables[name].columns = append(s.tables[name].columns, Column{Name: column, Type: typ, Mod: mod})
	}
}

func (s *memoryStore) Relation(_, name, _ string) (*Relation, error) {
	if t := s.tables[name]; t != nil {
		return &Relation{Columns: t.columns, Table: t}, nil
	}
	if query := s.views[name]; query != "" {
		return &Relation{View: &View{Name: name, Query: query}}, nil
	}
	return nil, nil
}

func (s *memoryStore) Functions(_, _, _ string) ([]*pgtype.Function, error) { return nil, nil }

func (s *memoryStore) NewName(_, _, _ string) string { return "" }

func (s *memoryStore) History(string, []string, string) (*History, error) { return nil, nil }

func (s *memoryStore) Target(_, name string, _ []string) (*Target, error) {
	t := s.tables[name]
	if t == nil {
		return nil, MissingRelation("", name, 0)
	}
	return &Target{Name: name, Relation: Relation{Columns: t.columns, Table: t}, Rules: make([]ColumnRule, len(t.columns)), Writer: t}, nil
}

func (t *memoryTable) Count() (uint64, error)          { return uint64(len(t.rows)), nil }
func (t *memoryTable) Key() []int                      { return []int{0} }
func (t *memoryTable) Lock(string) error               { return nil }
func (t *memoryTable) IsLocked(string) (bool, error)   { return false, nil }
func (*memoryTable) Claim([]value, bool) (bool, error) { return true, nil }

func (t *memoryTable) Reload([]value) error { return nil }

func (t *memoryTable) Insert(row []value) error {
	t.rows = append(t.rows, row)
	return nil
}

func (t *memoryTable) Update(_, _ []value, _ []Assigned) error { return errors.ErrUnsupported }
func (t *memoryTable) Delete([]value) error                    { return errors.ErrUnsupported }

func (t *memoryTable) Conflicts([]int, *pgparse.Conflict, bool) (func([]value) ([]value, error), error) {
	return func([]value) ([]value, error) { return nil, nil }, nil
}

func isKeyTerm(k Term) bool { return k.Column == 0 && k.Operator == "=" }

func (t *memoryTable) Estimate(terms []Term) Access {
	if at := slices.IndexFunc(terms, isKeyTerm); at >= 0 {
		return Access{Method: "key", Terms: []int{at}, Rows: 1, Order: t.Key(), Fixed: 1}
	}
	return Access{Method: "scan", Rows: float64(len(t.rows)), Order: t.Key()}
}

func (t *memoryTable) Open(r Request) Search {
	return func(_ string, values []value, yield func([]value) bool) error {
		rows := slices.Clone(t.rows)
		if at := slices.IndexFunc(r.Terms, isKeyTerm); at >= 0 {
			rows = slices.DeleteFunc(rows, func(row []value) bool { return row[0] != values[at] })
		}
		if r.IsBackwards {
			slices.Reverse(rows)
		}
		sparse := make([]value, 2*len(t.columns)+1)
		for _, row := range rows {
			t.store.read++
			for _, at := range r.Values {
				sparse[at] = row[at]
			}
			if !yield(sparse) {
				break
			}
		}
		return nil
	}
}

func (s *memoryStore) options() Options { return Options{Env: &pgtype.Env{}, Store: s} }

// queryLines runs a statement and returns a line of column names followed by one line for each row. If the
// statement fails, the only line is "ERROR" and the SQLSTATE.
func queryLines(t *testing.T, sql string, opts Options) (lines []string) {
	st, err := pgparse.Parse(sql)
	var plan *Plan
	if err == nil {
		plan, err = Compile(t.Context(), st, opts)
	}
	if err == nil {
		var names []string
		for _, c := range plan.Columns {
			names = append(names, c.Name)
		}
		lines = []string{strings.Join(names, "|")}
		_, err = plan.Run(opts.Values, func(row []value) error {
			cells := slices.Repeat([]string{"NULL"}, len(row))
			for i, v := range row {
				if v != nil {
					cells[i] = pgtype.Show(opts.Env, plan.Columns[i].Type, v)
				}
			}
			lines = append(lines, strings.Join(cells, "|"))
			return nil
		})
	}

	if coded := new(pgparse.Error); errors.As(err, &coded) {
		t.Log(sql[:min(len(sql), 60)], ": ", err)
		return []string{"ERROR " + coded.Code}
	}
	musttest.Do(t, err)
	return lines
}

// check runs sql and compares its rows, joined by "; ", or its error with want.
func (s *memoryStore) check(t *testing.T, sql, want string) {
	t.Helper()
	lines := queryLines(t, sql, s.options())
	if !strings.HasPrefix(lines[0], "ERROR") {
		lines = lines[1:]
	}
	if got := strings.Join(lines, "; "); got != want {
		t.Errorf("%.200s\n got %.200s\nwant %s", sql, got, want)
	}
}
