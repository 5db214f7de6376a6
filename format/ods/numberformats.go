package ods

import (
	"cmp"
	"slices"
	"strings"

	"aergo/format/xmledit"
	"aergo/internal/lists"
)

// NumberFormats implements workbook.Book.
func (b *document) NumberFormats(sheet int, rows, columns []int, fn func(codes []string)) {
	c, err := b.readContents()
	b.Fail(err)
	if err != nil || sheet >= len(c.sheets) {
		return
	}
	styles := newStyleSet(b.Tree(stylesPart).Find("styles"), c.root.Find("automatic-styles"))
	inherited := lists.Map(columns, func(column int) string { return styleOf(c.sheets[sheet], nil, column) })

	codes := make([]string, len(columns))
	emit := func(row *xmledit.Node) {
		for i, column := range columns {
			codes[i] = styles.codeOf(cmp.Or(peekCell(row, column).Get("style-name"), inherited[i]))
		}
		fn(codes)
	}
	for first, row := range rowsIn(c.sheets[sheet]) {
		for ; len(rows) > 0 && rows[0] < first+repeats(row, rowsRepeated); rows = rows[1:] {
			emit(row)
		}
	}
	for range rows { // the remaining rows are below the end of the sheet
		emit(nil)
	}
}

// NumberFormatOf implements workbook.Book.
func (b *document) NumberFormatOf(detail string) string {
	root, _ := xmledit.Parse([]byte(detail)) // a damaged detail has no format
	return newStyleSet(b.Tree(stylesPart).Find("styles"), root).codeOf(root.Find("style").Get("name"))
}

const stylesPart = "styles.xml"

// styleSet translates the number formats of cell styles into XLSX format codes.
type styleSet struct {
	byName map[string]*xmledit.Node
	codes  map[string]string // cached codes, by the name of the cell style
}

func newStyleSet(all ...*xmledit.Node) *styleSet {
	s := &styleSet{byName: map[string]*xmledit.Node{}, codes: map[string]string{}}
	for _, list := range all {
		for _, e := range list.Elements() {
			s.byName[e.Get("name")] = e
		}
	}
	return s
}

// codeOf returns the number format that a cell style has or inherits.
func (s *styleSet) codeOf(name string) string {
	if code, ok := s.codes[name]; ok || name == "" {
		return code
	}
	s.codes[name] = "" // breaks cycles of parent styles
	if data := s.byName[name].Get("data-style-name"); data != "" {
		s.codes[name] = s.dataStyleCode(s.byName[data])
	} else {
		s.codes[name] = s.codeOf(s.byName[name].Get("parent-style-name"))
	}
	return s.codes[name]
}

// dataStyleCode returns the format code of a data style. The styles that its map elements refer to become the
// earlier sections of the code.
func (s *styleSet) dataStyleCode(style *xmledit.Node) string {
	var sections, conditions []string
	for m := range style.All("map") {
		conditions = append(conditions, strings.TrimPrefix(m.Get("condition"), "value()"))
		sections = append(sections, sectionCode(s.byName[m.Get("apply-style-name")]))
	}
	if isBySign := slices.Contains([]string{">=0", ">0<0", ">0<0=0"}, strings.Join(conditions, "")); !isBySign {
		for i, condition := range conditions {
			sections[i] = "[" + strings.Replace(condition, "!=", "<>", 1) + "]" + sections[i]
		}
	}
	return strings.Join(append(sections, sectionCode(style)), ";")
}

// sectionCode returns the number format code, such as 0.00, for an ODF data style. It ignores the style's map
// elements, which select other styles by condition.
func sectionCode(style *xmledit.Node) string {
	var code strings.Builder
	for _, e := range style.Elements() {
		part := partCode(e, style.Name == "percentage-style")
		if code.Len() == 0 && part != "" && style.Get("truncate-on-overflow") == "false" { // a duration
			part = "[" + part + "]"
		}
		code.WriteString(part)
	}
	return code.String()
}

func partCode(e *xmledit.Node, isPercentage bool) string {
	pick := func(short, long string) string {
		if e.Get("style") == "long" {
			return long
		}
		return short
	}
	switch e.Name {
	case "text", "currency-symbol":
		if isPercentage {
			return strings.Replace(literalCode(e), "%", `"%"`, 1)
		}
		return literalCode(e)
	case "number":
		return numberCode(e)
	case "scientific-number":
		return digitsCode("#", e.Int("exponent-interval")-1) + "0" + decimalsCode(e) + "E+" + digitsCode("0", e.Int("min-exponent-digits"))
	case "fraction":
		places := max(e.Int("min-denominator-digits"), len(e.Get("max-denominator-value")))
		code := "?/" + cmp.Or(e.Get("denominator-value"), digitsCode("?", places))
		if e.Get("min-integer-digits") != "" {
			return "# " + code
		}
		return code
	case "year":
		return pick("yy", "yyyy")
	case "month":
		if e.Get("textual") == "true" {
			return pick("mmm", "mmmm")
		}
		return pick("m", "mm")
	case "day":
		return pick("d", "dd")
	case "day-of-week":
		return pick("ddd", "dddd")
	case "hours":
		return pick("h", "hh")
	case "minutes":
		return pick("m", "mm")
	case "seconds":
		return pick("s", "ss") + decimalsCode(e)
	case "am-pm":
		return "AM/PM"
	case "fill-character":
		return "* "
	case "text-properties", "map":
		return ""
	}
	return "@" // a text, or a part without a code: show the value unformatted
}

// maxDigits bounds the digits that a style can ask for.
const maxDigits = 40

func digitsCode(symbol string, n int) string {
	return strings.Repeat(symbol, min(max(n, 0), maxDigits))
}

func literalCode(e *xmledit.Node) string {
	return `"` + strings.ReplaceAll(e.Text(), `"`, `"\""`) + `"`
}

func numberCode(e *xmledit.Node) string {
	if e.Get("decimal-places") == "" && e.Get("grouping") != "true" {
		return "General"
	}
	places := strings.Split(digitsCode("#", maxDigits)+digitsCode("0", e.Int("min-integer-digits")), "")
	for text := range e.All("embedded-text") {
		if at := len(places) - 1 - text.Int("position"); at >= 0 && at < len(places) {
			places[at] += literalCode(text)
		}
	}
	code, thousands := "#", strings.Count(e.Get("display-factor"), "000")
	if e.Get("grouping") == "true" {
		code = "#,#"
	}
	return code + strings.TrimLeft(strings.Join(places, ""), "#") + decimalsCode(e) + strings.Repeat(",", thousands)
}

func decimalsCode(e *xmledit.Node) string {
	total := e.Int("decimal-places")
	required := total
	if e.Get("min-decimal-places") != "" {
		required = min(e.Int("min-decimal-places"), total)
	}
	return strings.TrimSuffix("."+digitsCode("0", required)+digitsCode("#", total-required), ".")
}
