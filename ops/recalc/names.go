package recalc

import (
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/format/formula/eval"
	"aergo/format/workbook"
)

// Limits of expandNames, since names may refer to each other.
const (
	maxNameDepth    = 5
	maxFormulaBytes = 16 << 10
)

// expandNames replaces the defined names and structured references in the formula at a place by what they
// stand for. A name stays if it is unknown or ambiguous, and the evaluator refuses it.
func (g *grid) expandNames(text string, at eval.Place) string {
	for range maxNameDepth {
		expanded := formula.ReplaceNames(text, func(n formula.Name) string {
			if r := g.tableReference(n, at); r != "" {
				return r
			}
			return g.definition(n)
		})
		if expanded == text || len(expanded) > maxFormulaBytes {
			break
		}
		text = expanded
	}
	return text
}

func (g *grid) definition(n formula.Name) string {
	all := g.names[strings.ToLower(n.Text)]
	if len(all) != 1 || n.Parts != "" {
		return ""
	}
	isRelative := false // it would depend on a cell that only the file knows
	rest := formula.Rewrite(all[0], func(r formula.Ref) string {
		isRelative = isRelative || r.Top.N > 0 && !r.Top.Fixed || r.Left.N > 0 && !r.Left.Fixed
		return ""
	})
	switch {
	case isRelative:
		return ""
	case strings.HasSuffix(rest, "!") && strings.Count(rest, "!") == 1 && (rest[0] == '\'' || !strings.ContainsAny(rest, "+-*/^&(")):
		return all[0]
	}
	return "(" + all[0] + ")"
}

// structuredPart matches the innermost brackets of a structured reference. An apostrophe escapes a character.
const structuredPart = `\[((?:'.|[^\[\]'])*)\]`

// tableReference returns the cells that a structured reference such as Sales[[#This Row],[Qty]] names, or "".
func (g *grid) tableReference(n formula.Name, at eval.Place) string {
	sheet, t := g.findTable(n.Text, at)
	if t == nil {
		return ""
	}
	r := t.Area
	r.Top.N++
	if t.Totals {
		r.Bottom.N--
	}

	var columns []int
	isThisRow := strings.HasPrefix(n.Parts, "[@")
	for _, match := range g.structuredPart.FindAllStringSubmatch(n.Parts, -1) {
		switch part := strings.TrimPrefix(match[1], "@"); {
		case part == "" || strings.EqualFold(part, "#Data"):
		case strings.EqualFold(part, "#This Row"):
			isThisRow = true
		case strings.EqualFold(part, "#All"):
			r.Top, r.Bottom = t.Area.Top, t.Area.Bottom
		case strings.EqualFold(part, "#Totals") && t.Totals:
			r.Top, r.Bottom = t.Area.Bottom, t.Area.Bottom
		default:
			columns = append(columns, g.tableColumn(sheet, t, part))
		}
	}
	if slices.Contains(columns, 0) || isThisRow && !r.HasRow(at.Row) {
		return ""
	}
	if isThisRow {
		r.Top.N, r.Bottom.N = at.Row, at.Row
	}
	if len(columns) > 0 {
		r.Left.N, r.Right.N = slices.Min(columns), slices.Max(columns)
	}
	r.Sheet, r.IsRange = "", r.Left.N != r.Right.N || r.Top.N != r.Bottom.N
	return formula.QuoteSheet(g.sheets[sheet].Name) + "!" + r.String()
}

// findTable returns the native table with a name or, without a name, the table around a place.
func (g *grid) findTable(name string, at eval.Place) (sheet int, _ *workbook.Table) {
	for sheet, s := range g.sheets {
		for i, t := range s.Tables {
			isAround := sheet == at.Sheet && t.Area.HasRow(at.Row) && t.Area.HasColumn(at.Column)
			if strings.EqualFold(t.Name, name) || name == "" && isAround {
				return sheet, &s.Tables[i]
			}
		}
	}
	return 0, nil
}

// tableColumn returns the number of the column that a part of a structured reference names, or 0.
func (g *grid) tableColumn(sheet int, t *workbook.Table, part string) int {
	name := strings.NewReplacer("''", "'", "'", "").Replace(part)
	header := t.Area
	header.Bottom = header.Top
	for at, c := range g.cellsIn(sheet, header) {
		if strings.EqualFold(strings.TrimSpace(c.Text), strings.TrimSpace(name)) {
			return at.Column
		}
	}
	return 0
}
