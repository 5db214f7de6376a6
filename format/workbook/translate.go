package workbook

import (
	"cmp"
	"regexp"
	"strings"

	"aergo/format/formula"
)

// refPattern matches a cell reference in the extended notation that is stored in a workbook's [Detail]
// values. A row or column that has been inserted has a fractional number, such as 2.5817 (see [Line]), and a
// row may be a placeholder such as {last}.
func refPattern() *regexp.Regexp {
	const column, row = `\$?(?:[A-Z]{1,3}|_)(?:\.[a-j]+)?`, `\$?(?:\d+(?:\.\d+)?|\{[^{}]*\})`
	return regexp.MustCompile(`^(?:` + column + row + `(?::` + column + row + `)?|` + column + `:` + column + `|` + row + `:` + row + `)`)
}

// isFormula reports whether text, stored at the address a, can refer to cells. That is the case for the
// formula of a cell or of a named range, and for a hyperlink within the workbook.
func isFormula(a Address, text string) bool {
	return (a.Aspect == Content || a.Aspect == NamedRange) && strings.HasPrefix(text, "=") || a.Aspect == Link && strings.HasPrefix(text, "#")
}

// translator rewrites the cell references in a workbook's formulas and other stored texts. It converts the
// references from their current addresses in the file to their permanent addresses in the repository, or the
// reverse if toFile is set.
type translator struct {
	*sheetMap
	toFile  bool
	pattern *regexp.Regexp // nil if no translation is needed
}

func (m *sheetMap) translator(toFile bool) *translator {
	t := &translator{sheetMap: m, toFile: toFile}
	if !m.isPlain() {
		t.pattern = refPattern()
	}
	return t
}

// text converts the cell references in the Text or Gist of a [Detail] between their addresses in the file and
// their permanent addresses in the repository. The detail's own address, a, must not have been converted yet.
func (t *translator) text(a Address, text string) string {
	if t.pattern == nil {
		return text
	}
	return rewriteFormulas(a, text, func(f string) string { return t.formula(f, a.Sheet) })
}

// rewriteFormulas replaces each formula in the text of a detail.
func rewriteFormulas(a Address, text string, rewrite func(string) string) string {
	switch {
	case isFormula(a, text):
		return rewrite(text)
	case a.Aspect.IsObject() && text != "":
		o := ParseObject(text)
		for i, f := range o.Formulas {
			o.Formulas[i] = rewrite(f)
		}
		return o.String()
	}
	return text
}

func (t *translator) formula(text, on string) string {
	rename, find := t.idOf, t.named
	if t.toFile {
		rename, find = t.nameOf, func(id string) *sheetLines { return t.byID[id] }
	}
	return formula.Replace(text, t.pattern, rename, func(sheet, ref string) string {
		s := find(cmp.Or(sheet, on))
		if s == nil {
			return ref
		}
		return t.ref(s, ref)
	})
}

// ref translates a reference. A range whose first or last line is gone shrinks, as in a spreadsheet.
func (t *translator) ref(s *sheetLines, text string) string {
	corners := strings.Split(text, ":")
	var numbers [2][2]int // by axis and corner
	for i, corner := range corners {
		split := strings.IndexAny(corner+"0", "0123456789{")
		split = len(strings.TrimSuffix(corner[:split], "$"))
		corners[i] = ""
		for j, part := range []string{corner[:split], corner[split:]} {
			x, parse, format := &s.columns, parseColumn, Line.letters
			if j == 1 {
				x, parse, format = &s.rows, parseRow, Line.String
			}
			name := strings.TrimPrefix(part, "$")
			l := parse(name)
			if l == (Line{}) || l.N == [2]int{MaxColumns, MaxRows}[j] { // absent, an anchor, or the sheet's end
				corners[i] += part
				continue
			}
			if !t.toFile {
				corners[i] += part[:len(part)-len(name)] + format(x.line(l.N))
				continue
			}
			n, ok := x.number(l)
			if !ok && i == 0 {
				n++
			}
			if !ok && len(corners) == 1 || !ok && i == 1 && n < max(numbers[j][0], 1) {
				return formula.Invalid
			}
			numbers[j][i] = n
			corners[i] += part[:len(part)-len(name)] + format(Line{N: n})
		}
	}
	return strings.Join(corners, ":")
}
