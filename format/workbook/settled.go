package workbook

import (
	"maps"
	"slices"

	"aergo/internal/lists"
)

// IsSettled reports whether no row or key has moved since the base, and MergeFormulas would find nothing. A
// row that is the same in all versions then needs no correction, so it reads only the others.
//
// It needs no m.Keys, but takes each sheet for a table whose key is among the named columns. Without merged
// it tells only that there are no conflicts: if the sides agree, rows from elsewhere move their formulas
// alike.
func (f Format) IsSettled(merged []byte, m Merge, key []string) bool {
	cutter, canCut := f.Kind.(Excerpter)
	b, err := f.OpenBytes(m.Base)
	if !canCut || err != nil {
		return false
	}
	files := append([][]byte{m.Base}, lists.Map(m.Sides, func(side Side) []byte { return side.Data })...)
	if merged != nil {
		files = append(files, merged)
	}
	cut := Merge{Sides: slices.Clone(m.Sides), Keys: map[string][]string{}}
	for i, s := range b.Sheets() {
		cut.Keys[s.Name] = key
		isLong := false
		_ = s.Each(func(n int, _ []Cell) (bool, error) { // newMerger reports the error
			isLong = n > TitleRows
			return !isLong, nil
		})
		if isLong {
			if files, err = cutter.CutCommonRows(files, i); err != nil {
				return false
			}
		}
	}
	cut.Base = files[0]
	for i := range cut.Sides {
		cut.Sides[i].Data = files[1+i]
	}

	g, err := f.newMerger(files[len(files)-1], cut)
	if err != nil {
		return false
	}
	changes, conflicts := g.merge()
	return len(changes)+len(conflicts) == 0 && g.keepsPlaces(g.merged, g.toMerged) &&
		!slices.ContainsFunc(g.sides, func(s mergeSide) bool { return !g.keepsPlaces(s.version, s.fromBase) })
}

// keepsPlaces reports whether v has all sheets, rows, columns and keys where the base has them.
func (g *merger) keepsPlaces(v *version, fromBase pairing) bool {
	hasMoved := func(l linePairs) bool {
		return !l.isWhole || slices.ContainsFunc(l.old, func(line int) bool { return l.to[line] != line })
	}
	for _, s := range fromBase {
		old, now := readKeys(g.base.cells[s.old], g.keys[s.old]), readKeys(v.cells[s.name], g.keys[s.old])
		hasSameKeys := old == nil || now != nil && !now.hasFormulas && maps.Equal(old.ofRow, now.ofRow)
		if !hasSameKeys || hasMoved(s.rows) || hasMoved(s.columns) {
			return false
		}
	}
	return slices.Equal(g.base.Sheets, v.Sheets)
}
