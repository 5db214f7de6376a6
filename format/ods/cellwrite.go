package ods

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/format"
	"aergo/format/numfmt"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// Check implements workbook.Book.
func (*document) Check(tuple []byte, column string, enc []byte) error {
	text, _ := value.AsText(enc)
	if bytes.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' || r == 0xfffe || r == 0xffff }) {
		return format.UnsupportedValueError(tuple, column, "text has a control character, which a spreadsheet cannot hold")
	}
	return nil
}

// content is the XML that represents a value in a cell.
type content struct {
	attributes string // each is preceded by a space
	inner      []byte
	moment     value.Type // the value's type, if it is a date or a time
}

// firstYear is the first year that LibreOffice counts entirely in the Gregorian calendar.
const firstYear = 1583

// contentOf returns the XML for a value. numbers is the value type for numbers: float, percentage or
// currency. A text never becomes a formula. If dates is set, a text in ISO 8601 becomes a date.
func contentOf(enc []byte, dates bool, numbers string) content {
	plain := string(value.AppendPlain(nil, enc))
	typed := func(kind, name, text, shown string) content {
		return content{
			attributes: fmt.Sprintf(` office:value-type="%s" office:%s="%s"`, kind, name, text), inner: []byte("<text:p>" + shown + "</text:p>"),
		}
	}
	switch {
	case workbook.IsNothing(enc) || plain == "" && value.KindOf(enc) == value.KindText: // a cell with an empty text counts as filled
		return content{}
	case value.KindOf(enc) == value.KindBool:
		return typed("boolean", "boolean-value", plain, strings.ToUpper(plain))
	case workbook.AsNumber(enc) != "":
		v := typed(numbers, "value", plain, plain)
		if !workbook.IsExact(plain) {
			v.inner = append(v.inner, "<!--"+exactComment+"-->"...)
		}
		return v
	}

	if m, ok := workbook.AsMoment(enc); dates && ok && m.At.Year() >= firstYear {
		iso := string(value.AppendDate(nil, m.Type, m.At))
		v := typed("date", "date-value", iso, strings.Replace(iso, "T", " ", 1))
		if m.Type == value.TypeTime {
			v = typed("time", "time-value", m.At.Format("PT15H04M05.999S"), iso)
		}
		v.moment = m.Type
		return v
	}
	if length, ok := numfmt.ParseDuration(plain); dates && ok && length >= 24*time.Hour {
		return typed("time", "time-value", "PT"+strings.ToUpper(length.String()), plain)
	}
	v := content{attributes: ` office:value-type="string"`}
	for line := range strings.SplitSeq(plain, "\n") {
		v.inner = append(appendLine(append(v.inner, "<text:p>"...), line), "</text:p>"...)
	}
	return v
}

// appendLine appends a line of text. Spaces that an XML reader would collapse are written as elements.
func appendLine(out []byte, line string) []byte {
	for line != "" {
		plain := strings.IndexFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })
		if plain < 0 {
			plain = len(line)
		}
		out = xmledit.Escape(out, line[:plain])
		line = line[plain:]
		if strings.HasPrefix(line, "\t") {
			out, line = append(out, "<text:tab/>"...), line[1:]
			continue
		}
		rest := strings.TrimLeft(line, " ")
		switch n := len(line) - len(rest); {
		case n == 0:
		case n == 1 && plain > 0 && rest != "":
			out = append(out, ' ')
		default:
			out = append(out, `<text:s text:c="`+strconv.Itoa(n)+`"/>`...)
		}
		line = rest
	}
	return out
}

// clearCell removes a cell's value. Its style, formula, note and drawings are kept.
func clearCell(c *xmledit.Node) {
	if formulaOf(c) == "" {
		c.Raw = xmledit.Without(c.Raw, "formula")
	}
	c.Raw = xmledit.Without(c.Raw, "office:value-type", "value-type", "office:value",
		"date-value", "time-value", "boolean-value", "string-value", "currency")
	c.Children = slices.DeleteFunc(slices.Clone(c.Children), func(e *xmledit.Node) bool { return isParagraph(e) || e.Name == "" })
}

// setCellValue sets the value of c, a cell without a formula. A number gets the value type and currency of
// the model cell, like. If the value is written as a date or time, setCellValue returns its type.
func setCellValue(c *xmledit.Node, enc []byte, dates bool, like *xmledit.Node) value.Type {
	numbers, currency := like.Get("office:value-type"), like.Get("currency")
	if numbers != "percentage" && numbers != "currency" {
		numbers = "float"
	}
	v := contentOf(enc, dates, numbers)
	clearCell(c)
	open := bytes.TrimSuffix(c.Raw[:len(c.Raw)-1], []byte("/"))
	c.Raw = slices.Concat(open, []byte(v.attributes+">"))
	if currency != "" && c.Get("office:value-type") == "currency" {
		c.Set("office:currency", currency)
	}
	inner, _ := xmledit.Parse(v.inner) // cannot fail: inner is well-formed
	c.Children = append(c.Children, inner.Children...)
	return v.moment
}

// cellValue returns the value of a cell. A damaged cell is empty.
func cellValue(c *xmledit.Node) workbook.Cell {
	if c == nil {
		return workbook.Empty()
	}
	cell, err := readCell(c)
	if err != nil {
		return workbook.Empty()
	}
	return cell
}

// hasResult reports whether a spreadsheet has calculated a formula's cell.
func hasResult(c *xmledit.Node) bool {
	return c.Get("value-type") != "" || slices.ContainsFunc(c.Children, isParagraph)
}

func isParagraph(e *xmledit.Node) bool { return e.Name == "p" }

// invalidateResult removes the result from a formula's cell, and records the value that aergo reads from the
// cell until a spreadsheet recalculates it. LibreOffice trusts a stored result, and calculates only formulas
// without one.
func invalidateResult(c *xmledit.Node, as workbook.Cell) {
	clearCell(c)
	if as.NoResult {
		return
	}
	kind := "n"
	switch {
	case as.IsEmpty:
		kind = "0"
	case as.IsError:
		kind = "e"
	case as.IsMoment:
		kind = "m"
	case as.IsText:
		kind = "s"
	}
	text := bytes.ReplaceAll(xmledit.Escape(nil, as.Text), []byte("-"), []byte("&#45;")) // "--" is not allowed in a comment
	c.Children = append(c.Children, &xmledit.Node{Raw: fmt.Appendf(nil, "<!--%s%s%s-->", wasComment, kind, text)})
}

// cellWith returns the cell that would be read back from a sheet after the encoded value had been written to
// it.
func cellWith(enc []byte) workbook.Cell {
	if workbook.IsNothing(enc) {
		return workbook.Empty()
	}
	isText := workbook.AsNumber(enc) == "" && value.KindOf(enc) != value.KindBool
	return workbook.Cell{SheetCell: format.SheetCell{Text: string(value.AppendPlain(nil, enc)), IsText: isText}}
}
