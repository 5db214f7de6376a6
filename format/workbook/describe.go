package workbook

import (
	"fmt"
	"slices"
	"strings"

	"aergo/format/xmledit"
)

// Describe returns a readable version of text, the stored value of the [Detail] at the address a. An object,
// such as a drawing, or a cell format is summarized in words, followed by a checksum that distinguishes equal
// summaries.
func (a Address) Describe(text string) string {
	switch {
	case text == "":
		return ""
	case a.Aspect == Note:
		return "the note " + ParseObject(text).Words
	case a.Aspect.IsObject():
		o := ParseObject(text)
		if a.Aspect == Drawing { // the address already gives the anchor cell
			o.TakeFormula()
		}
		o.Formulas = slices.Compact(slices.DeleteFunc(o.Formulas, func(f string) bool { return f == "" }))
		return fmt.Sprintf("%s (%s)", strings.TrimSpace(o.Words+" "+strings.Join(o.Formulas, ", ")), Checksum(text))
	case a.Aspect == CellFormat:
		return fmt.Sprintf("%s (%s)", describeFormat(text), Checksum(text))
	case isRemoval(a, text):
		word, _, _ := strings.Cut(text, " ")
		return word
	}
	return text
}

// describeFormat lists the notable properties of an XLSX or ODS cell format, such as bold or a fill color.
func describeFormat(text string) string {
	root, _ := xmledit.Parse([]byte(text)) // a damaged format gets the generic description
	var words []string
	add := func(name, value string) {
		if !slices.Contains([]string{"", "none", "normal", "general", "transparent", "0", "false"}, value) {
			words = append(words, strings.TrimSpace(name+" "+value))
		}
	}
	for e := range root.All() {
		switch e.Name {
		case "b", "i", "u", "strike":
			if e.Get("val") != "0" && e.Get("val") != "false" && e.Get("val") != "none" {
				add("", map[string]string{"b": "bold", "i": "italic", "u": "underlined", "strike": "struck"}[e.Name])
			}
		case "numFmt":
			add("numbers", e.Get("formatCode")+e.Get("numFmtId"))
		case "font":
			add("font", e.Find("sz").Get("val"))
			add("color", e.Find("color").Get("rgb"))
		case "fgColor":
			add("fill", e.Get("rgb"))
		case "alignment":
			add("aligned", e.Get("horizontal"))
		case "text-properties", "table-cell-properties", "paragraph-properties":
			add("", e.Get("fo:font-weight"))
			add("", e.Get("fo:font-style"))
			add("font", e.Get("fo:font-size"))
			add("color", e.Get("fo:color"))
			add("fill", e.Get("fo:background-color"))
			add("aligned", e.Get("fo:text-align"))
		case "number-style", "percentage-style", "currency-style", "date-style", "time-style":
			add("", strings.TrimSuffix(e.Name, "-style"))
		}
	}
	if len(words) == 0 {
		return "a format"
	}
	return strings.Join(slices.Compact(words), ", ")
}
