package recalc

import (
	"cmp"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/format/formula/eval"
	"aergo/format/workbook"
)

// maxListValues limits the values of a drop-down list.
const maxListValues = 10_000

// findLists returns the drop-down lists of the table's columns. If the rows of a column differ, the lowest
// list counts, since that is where rows are added.
func (t *sheetTable) findLists(g *grid, e *eval.Evaluator) map[string]List {
	sheet, first, last := t.at.Sheet, t.at.Header+1, max(t.at.Last, t.at.Header+1)
	lists := map[string]List{}
	for column, c := range t.at.Columns {
		lowest, found := 0, workbook.List{}
		for _, list := range g.lists[sheet] {
			for _, a := range list.Areas {
				bottom := min(cmp.Or(a.Bottom.N, last), last)
				if a.HasColumn(column) && a.Top.N <= last && bottom >= first && bottom > lowest {
					lowest, found = bottom, list
				}
			}
		}
		if values := g.valuesOf(e, found, eval.Place{Sheet: sheet, Column: column, Row: lowest}); len(values) > 0 {
			lists[c.Name] = List{values, found.IsStrict}
		}
	}
	return lists
}

// valuesOf returns the distinct values of a list. A list has none if its source is a calculation, or differs
// from row to row.
func (g *grid) valuesOf(e *eval.Evaluator, list workbook.List, at eval.Place) []string {
	values, source := list.Values, list.Source
	if quoted, ok := strings.CutPrefix(source, `INDIRECT("`); ok { // Excel takes a table's column only in this way
		source = strings.TrimSuffix(quoted, `")`)
	}

	var refs []formula.Ref
	rest := formula.Rewrite(strings.Trim(g.expandNames(source, at), "()"), func(r formula.Ref) string {
		refs = append(refs, r)
		return ""
	})
	if len(refs) == 1 && (rest == "" || strings.HasSuffix(rest, "!")) && (refs[0].Top.Fixed || refs[0].Top.N == 0 || refs[0].Sheet != "") {
		if sheet := g.Sheet(cmp.Or(refs[0].Sheet, g.sheets[at.Sheet].Name)); sheet >= 0 {
			values = textsIn(g, e, sheet, refs[0])
		}
	}

	seen := map[string]bool{"": true}
	values = slices.DeleteFunc(slices.Clone(values), func(text string) bool {
		isRepeated := seen[text]
		seen[text] = true
		return isRepeated
	})
	return values[:min(len(values), maxListValues)]
}

// textsIn returns the values of a range in plain form, without those that are unknown.
func textsIn(g *grid, e *eval.Evaluator, sheet int, r formula.Ref) (texts []string) {
	for at, c := range g.cellsIn(sheet, r) {
		switch v, err := e.Cell(at); {
		case err != nil || v.Kind == eval.Error:
		case c.IsFormula:
			texts = append(texts, v.String())
		default:
			texts = append(texts, c.Text)
		}
	}
	return texts
}
