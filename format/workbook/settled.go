package workbook

import (
	"slices"
	"strings"

	"aergo/internal/lists"
)

// IsSettled reports whether [Excerpts] show that MergeFormulas would find nothing. It needs no m.Edited.
//
// Without merged it tells only that there are no conflicts. If at most one side has new rows, and the others
// agree with it, then rows from elsewhere move their formulas alike.
func (f Format) IsSettled(merged []byte, m Merge) bool {
	changes, conflicts, ok := f.mergeExcerpts(merged, m)
	return ok && len(changes)+len(conflicts) == 0
}

// mergeExcerpts merges the formulas of [Excerpts], and reports whether the whole files have the same result.
func (f Format) mergeExcerpts(merged []byte, m Merge) (changes Changes, conflicts []Address, ok bool) {
	x := f.CutCommonRows(m.files(merged), m.Keys)
	if x == nil {
		return nil, nil, false
	}
	all, err := f.readVersions(x.Files)
	if err != nil {
		return nil, nil, false
	}
	if merged == nil { // the side with the most cells stands for it
		i := slices.Index(all, slices.MaxFunc(all[1:], func(a, b *version) int { return len(a.Details) - len(b.Details) }))
		all, x.omitted = append(all, all[i]), append(x.omitted, x.omitted[i])
	}

	g, last := newMerger(all, m), len(all)-1
	ok = slices.Equal(g.merged.Sheets, g.base.Sheets) && x.arePaired(g.base.Sheets, g.toMerged, 0, last)
	for i, s := range g.sides {
		ok = ok && slices.Equal(s.Sheets, g.base.Sheets) && (merged != nil || g.keepsRows(s, s.version == g.merged)) &&
			x.arePaired(s.Sheets, s.fromBase, 0, i+1) && x.arePaired(s.Sheets, s.toMerged, i+1, last)
	}

	// The formula above a gap stands for its copies in the gap, so it must be neither changed nor edited.
	changes, conflicts = g.merge()
	isAboveGap := func(a Address) bool {
		sheet := slices.Index(g.merged.Sheets, a.Sheet)
		return sheet >= 0 && x.omitted[last][sheet].Of(a.Row+1) > 0
	}
	return changes, conflicts, ok && !slices.ContainsFunc(slices.Concat(changes.Addresses(), conflicts, m.Edited), isAboveGap)
}

// arePaired reports whether p pairs the omitted rows of two versions as they were cut, in the same columns.
// Blank rows at the end of a sheet have no pairs.
func (x *Excerpts) arePaired(sheets []string, p pairing, from, to int) bool {
	for i, name := range sheets {
		s := p[strings.ToLower(name)]
		hasSameColumns := s.columns.isWhole && s.columns.keepsAll()
		for row, inBase := range x.omitted[from][i] {
			if inBase > 0 && (!hasSameColumns || row <= s.rows.oldEnd && x.omitted[to][i].Of(s.rows.to.Of(row)) != inBase) {
				return false
			}
		}
	}
	return true
}

// keepsRows reports whether a side has all rows, columns and keys of the base in order. With mayAdd, it may
// have new rows too.
func (g *merger) keepsRows(side mergeSide, mayAdd bool) bool {
	for _, s := range side.fromBase {
		old, now := readKeys(g.base.cells[s.old], g.keys[s.old]), readKeys(side.cells[s.name], g.keys[s.old])
		hasSameKeys := old == nil || now != nil && !now.hasFormulas &&
			!slices.ContainsFunc(s.rows.old, func(row int) bool { return old.ofRow[row] != now.ofRow[s.rows.to[row]] })
		if !hasSameKeys || !s.rows.keepsAll() || !s.rows.isWhole && !mayAdd || !s.columns.keepsAll() || !s.columns.isWhole {
			return false
		}
	}
	return true
}

// keepsAll reports whether the new version has all lines of the old one, in their order.
func (l *linePairs) keepsAll() bool {
	return len(l.old) == l.oldEnd && slices.Equal(l.now, lists.Map(l.old, func(line int) int { return l.to[line] }))
}
