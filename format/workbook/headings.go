package workbook

import (
	"cmp"
	"maps"
	"slices"

	"aergo/format"
)

// joinHeaderRows joins the header with the row below or above it, if the table then finds more of its
// columns. If it finds as many, the shape of the two rows decides; see joinHeadings.
func (p *Location) joinHeaderRows(rows map[int][]string, opt format.Options) {
	known := slices.AppendSeq(slices.Clone(opt.Key), maps.Keys(opt.Found))
	countLost := func(names []string) int {
		return len(slices.DeleteFunc(slices.Clone(known), func(name string) bool { return slices.Contains(names, name) }))
	}
	keepsNames := slices.Contains(known, format.IndexName) || slices.ContainsFunc(known, format.IsUnnamed)
	for _, lower := range []int{p.Header + 1, p.Header} {
		names, isUpper, hasShape := joinHeadings(rows[lower-1], rows[lower])
		gain := countLost(p.Names) - countLost(names)
		if cmp.Or(opt.HeaderRow, lower) == lower && (gain > 0 || gain == 0 && hasShape && !keepsNames) {
			p.Header, p.Names, p.isUpper = lower, names, isUpper
			return
		}
	}
}

// joinHeadings names each column by its lower heading, or else by its upper one. Two rows have the shape of
// a header if the first heading spans both, and all lower headings are in groups under an upper one:
//
//	| Name |   Score    |
//	|      | Math | Art |
func joinHeadings(upper, lower []string) (names []string, isUpper map[int]bool, hasShape bool) {
	width := max(len(upper), len(lower))
	upper, lower = slices.Concat(upper, make([]string, width+1)), slices.Concat(lower, make([]string, width+1))
	isUpper, isGrouped := map[int]bool{}, true
	for i := range width {
		names = append(names, cmp.Or(lower[i], upper[i]))
		switch {
		case lower[i] == "" && upper[i] != "":
			isUpper[i+1] = true
		case lower[i] != "" && upper[i] != "": // a group begins
			hasShape, isGrouped = true, isGrouped && len(isUpper) > 0 && upper[i+1] == "" && lower[i+1] != ""
		case lower[i] != "":
			isGrouped = isGrouped && i > 0 && lower[i-1] != ""
		}
	}
	return format.ColumnNames(names), isUpper, hasShape && isGrouped
}

// HeadingRow returns the row that has the name of a column.
func (p *Location) HeadingRow(column int) int {
	if p.isUpper[column] {
		return p.Header - 1
	}
	return p.Header
}
