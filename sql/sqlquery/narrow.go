package sqlquery

import (
	"slices"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/sql/dialect"
)

// Narrow implements dialect.Catalogue. The table that it returns is valid for one attempt at an answer.
func (s *Session) Narrow(described *dialect.Table, want dialect.ScanRequest) (*dialect.Table, error) {
	whole := s.modules[described.Name]
	if whole == nil || want.Measures != nil && s.rowByRow[whole.ref.name] {
		return nil, nil
	}

	t := *whole
	t.measures, t.columns = want.Measures, nil
	for i, m := range want.Measures { // in front, where SQLite tells them apart
		t.columns = append(t.columns, column{name: dialect.MeasureColumn(i), typ: typeOf(m.Kind), kind: m.Kind, key: -1})
	}
	t.columns = append(t.columns, whole.columns...)
	t.keys = keysAmong(t.columns)

	for i, c := range want.Conditions {
		k := term{column: t.columnIndex(c.Column), operator: columnar.OperatorOf(c.Operator), argument: i}
		k.given = operand{typ: sqlite3.TEXT, bytes: []byte(c.Value), isGiven: true}
		if !t.columns[k.column].isOrdered() {
			return nil, nil
		}
		t.given = append(t.given, k)
	}

	if want.Keys != nil {
		t.only = func() ([][]byte, bool, error) { return want.Keys, true, nil }
	} else if want.Words != nil {
		t.only = whole.wordSearch(want.Words)
	}

	t.module = "n" + strconv.Itoa(s.narrowed)
	s.narrowed++
	out := *described
	out.Name = t.module
	return &out, s.declare(&t)
}

// columnIndex returns the position of a column that the table has.
func (t *rowsTable) columnIndex(name string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.name == name })
}

// columnIndexes returns the positions of columns by their names in the schema; -1 for one that the script
// does not name.
func (t *rowsTable) columnIndexes(fields []string) []int {
	positions := make([]int, len(fields))
	for i, field := range fields {
		positions[i] = slices.IndexFunc(t.columns, func(c column) bool { return c.field == field })
	}
	return positions
}
