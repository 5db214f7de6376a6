package sqlquery

import (
	"slices"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/sql/dialect"
)

// Narrow implements dialect.Catalogue. The returned table is valid for one run of a query, and not for a
// retry.
func (s *Session) Narrow(described *dialect.Table, want dialect.ScanRequest) (*dialect.Table, error) {
	base := s.modules[described.Name]
	if base == nil || want.Measures != nil && s.rowByRow[base.ref.name] {
		return nil, nil
	}

	t := *base
	t.measures, t.columns = want.Measures, nil
	for i, m := range want.Measures { // measures come first, where SQLite's mask of used columns has a bit for each
		t.columns = append(t.columns, column{Name: dialect.MeasureColumn(i), Type: typeOf(m.Kind), Key: -1, kind: m.Kind})
	}
	t.columns = append(t.columns, base.columns...)
	t.keys = keysAmong(t.columns)

	for i, c := range want.Conditions {
		k := term{column: t.columnIndex(c.Column), operator: columnar.OperatorOf(c.Operator), argument: i}
		k.literal = operand{typ: sqlite3.TEXT, bytes: []byte(c.Value), isLiteral: true}
		if !t.columns[k.column].isOrdered() {
			return nil, nil
		}
		t.literalTerms = append(t.literalTerms, k)
	}

	if want.Words != nil {
		t.candidateKeys = base.wordSearch(want.Words)
	}

	t.module = "n" + strconv.Itoa(s.narrowed)
	s.narrowed++
	out := *described
	out.Name = t.module
	return &out, s.declare(&t)
}

// columnIndex returns the position of the named column, or -1.
func (t *rowsTable) columnIndex(name string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.Name == name })
}

// columnIndexes returns the positions of columns, given their names in the schema. The position is -1 for a
// column that was omitted because the script does not name it.
func (t *rowsTable) columnIndexes(fields []string) []int {
	positions := make([]int, len(fields))
	for i, field := range fields {
		positions[i] = slices.IndexFunc(t.columns, func(c column) bool { return c.Field == field })
	}
	return positions
}
