package workspace

import (
	"slices"
	"strings"

	"aergo/ops/recalc"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/table/keytext"
	"aergo/table/value"
)

// describeRest returns a row's cells outside the columns shown, on one bounded line, so that people recognize
// the row. It returns "" if the row cannot be read.
func describeRest(v *gateway.Visit, at object.Hash, table string, key []rowkey.Component, shown ...string) string {
	row, err := v.Repository().Get(v.Context(), table, keytext.Format(key), at.String())
	if err != nil {
		return ""
	}
	formats, err := v.Formats(at.String()).Table(v.Context(), table)
	if err != nil {
		return ""
	}

	var rest []string
	results := v.Rows(at.String()).Results(table)
	slices.SortStableFunc(row.Fields, func(a, b value.Field) int { return formats.CompareColumns(a.Name, b.Name) })
	for _, f := range row.Fields[:min(len(row.Fields), maxSideFields)] {
		format := formats.Column(f.Name).Format(row.Tuple)
		cell := cells.InFormat(format, f.Enc).Current(format, results.Result(rowkey.Append(nil, row.Key...), f.Name))
		if cell.Text != "" && cell.Kind != "null" && cell.Formula != recalc.Outdated && !slices.Contains(shown, f.Name) {
			rest = append(rest, f.Name+": "+cell.Text)
		}
	}
	return cells.Line(strings.Join(rest, " · "))
}
