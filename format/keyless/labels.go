package keyless

import (
	"bytes"
	"slices"
	"unicode"

	"aergo/format"
	"aergo/table"
	"aergo/table/value"
)

// People know a row by a label, whatever its figures are: by the table's former key, or by the first column
// of distinct texts. A label with digits may be a numbering, or be given to another row, as Bo's is here:
//
//	before: 1 Ann, 2 Bo
//	after:  1 Ann, 2 Cy
//
// So it counts only if the row has kept one of its other labels, or has none.

// A role says what a column of a file tells about its rows.
type role int

const (
	plain      role = iota
	calculated      // it has the results of formulas, which change with other rows too
	worded          // most cells are texts without digits
	coded           // most cells are texts with digits, such as dates and article numbers
)

// sampleRows is the number of rows from which the role of a column is inferred.
const sampleRows = 256

// findRoles returns the roles of a file's columns, by name.
func findRoles(t *format.Table) (map[string]role, error) {
	rows, texts, codes := min(t.Len(), sampleRows), map[string]int{}, map[string]int{}
	err := t.EachIn(0, rows, func(_ int, _, row []byte) error {
		for name, enc := range table.Fields(row) {
			if text, _ := value.AsText(enc); len(text) > 0 && !value.IsDecimal(text) {
				texts[string(name)]++
				if bytes.ContainsFunc(text, unicode.IsDigit) {
					codes[string(name)]++
				}
			}
		}
		return nil
	})

	roles, isAllCalculated := map[string]role{}, true
	for _, c := range t.Columns() {
		switch {
		case 2*t.CountFormulas(c.Name) > t.Len():
			roles[c.Name] = calculated
			continue
		case 2*codes[c.Name] > rows:
			roles[c.Name] = coded
		case 2*texts[c.Name] > rows:
			roles[c.Name] = worded
		}
		isAllCalculated = false
	}
	if isAllCalculated {
		clear(roles)
	}
	return roles, err
}

// pairLabelled pairs the rows that have the same label. formerKey is the index of that column, or -1.
func (m *matcher) pairLabelled(formerKey int) {
	if !m.hasUnmatched() {
		return
	}
	var texts []int
	for c, r := range m.roles {
		if r != plain && c != formerKey && m.isDistinct(&m.old, c) && m.isDistinct(&m.now, c) {
			texts = append(texts, c)
		}
	}
	if formerKey >= 0 {
		if m.roles[formerKey] != worded && len(m.distinctColumns) > 2 { // rows that were only numbered again
			m.pairUnique(func(s *side, row int) uint64 { return s.sums[row] - s.cellWeight(formerKey, row) }, nil)
		}
		m.pairByLabel(formerKey, texts)
	}
	if len(texts) > 0 {
		m.pairByLabel(texts[0], texts[1:])
	}
}

// pairByLabel pairs rows by one column. others are the further columns of distinct texts.
func (m *matcher) pairByLabel(column int, others []int) {
	if m.roles[column] == worded {
		others = nil
	}
	others = slices.DeleteFunc(slices.Clone(others), func(c int) bool { return m.roles[c] != worded })
	m.pairUnique(func(s *side, row int) uint64 { return s.cells[column][row] }, func(old, now int) bool {
		return len(others) == 0 || slices.ContainsFunc(others, func(c int) bool { return m.old.cells[c][old] == m.now.cells[c][now] })
	})
}

// pairUnique pairs two unmatched rows if no other has their hash, and fits is nil or accepts them. The hash 0
// is that of an empty cell.
func (m *matcher) pairUnique(hash func(s *side, row int) uint64, fits func(old, now int) bool) {
	old := m.old.unmatchedByHash(hash)
	for h, rows := range m.now.unmatchedByHash(hash) {
		if h != 0 && len(rows) == 1 && len(old[h]) == 1 && (fits == nil || fits(old[h][0], rows[0])) {
			m.pair(old[h][0], rows[0])
		}
	}
}

// isDistinct reports whether at most one in ten of the values of a column repeats another.
func (m *matcher) isDistinct(s *side, column int) bool {
	values := slices.DeleteFunc(slices.Concat(append(m.omitted[column], s.cells[column])...), func(h uint64) bool { return h == 0 })
	seen := map[uint64]bool{}
	for i, h := range values {
		seen[h] = true
		if 10*(i+1-len(seen)) > len(values) {
			return false
		}
	}
	return len(values) > 1
}
