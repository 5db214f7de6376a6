package document

import (
	"bytes"
	"slices"
)

// minExcerptRows is the number of rows from which leaving some out saves more than it costs.
const minExcerptRows = 100

// withoutCommonRows returns two versions of a file without the rows that are written alike in both, between
// the same neighbours. Comparing their layouts then costs only as much as they differ. It returns a and b
// themselves if the rest does not parse, as when it needs an anchor.
func withoutCommonRows(a, b *file) (_, _ *file) {
	inA, inB := a.rowSpans(), b.rowSpans()
	if len(inA) < minExcerptRows || len(inB) < minExcerptRows {
		return a, b
	}
	isSame := func(i, j int) bool {
		return j >= 0 && j < len(inB) && bytes.Equal(a.text[inA[i].from:inA[i].to], b.text[inB[j].from:inB[j].to])
	}
	positions := map[string]int{}
	for j, e := range b.rows.entries {
		positions[b.idOf(e.name, e.value)] = j
	}

	var fromA, fromB []splice
	for i := 2; i+1 < len(inA); i++ {
		j := positions[a.idOf(a.rows.entries[i].name, a.rows.entries[i].value)]
		if len(a.key) == 0 { // such rows take the layout of their position
			j = i
		}
		if isSame(i-1, j-1) && isSame(i, j) && isSame(i+1, j+1) {
			fromA, fromB = append(fromA, splice{span: inA[i]}), append(fromB, splice{span: inB[j]})
		}
	}
	shortA, okA := a.reopen(a.apply(fromA))
	shortB, okB := b.reopen(b.apply(fromB))
	if !okA || !okB {
		return a, b
	}
	return shortA, shortB
}

// rowSpans returns the text from the start of each row to the start of the next.
func (f *file) rowSpans() (spans []span) {
	rows := f.rows.entries
	if f.rows.isOpaque || slices.ContainsFunc(rows, func(e *entry) bool { return e.isInherited }) {
		return nil
	}
	for i := 1; i < len(rows); i++ {
		if rows[i].from < rows[i-1].to { // the parts of a TOML table may be anywhere
			return nil
		}
		spans = append(spans, span{rows[i-1].from, rows[i].from})
	}
	return spans
}
