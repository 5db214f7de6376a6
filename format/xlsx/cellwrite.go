package xlsx

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/numfmt"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

const maxCellUnits = 32767 // in UTF-16 code units

// Check implements workbook.Book.
func (*document) Check(tuple []byte, column string, enc []byte) error {
	if len(enc) > maxCellUnits && len(utf16.Encode([]rune(string(value.AppendPlain(nil, enc))))) > maxCellUnits {
		return format.UnsupportedValueError(tuple, column, "text exceeds a cell's limit of %d characters", maxCellUnits)
	}
	return nil
}

// contentOf returns the content that stores enc in a cell with the given style, and the style that the cell
// then needs. A number is written as a number and a text as a text, never as a formula. If dates is set, an
// ISO 8601 text is written as a date. Otherwise a text becomes a date only if the cell has a date format that
// reads back as the same text.
func (b *document) contentOf(enc []byte, style int, dates bool) (content, int) {
	shows := b.styleAt(style)
	if number := workbook.AsNumber(enc); number != "" {
		if shows.moment != noMoment {
			style = b.styleWith(style, "")
		}
		return content{kind: "n", raw: number, exists: true}, style
	}
	plain := string(value.AppendPlain(nil, enc))
	switch {
	case workbook.IsNothing(enc) || plain == "" && value.KindOf(enc) == value.KindText: // Excel counts a cell with an empty text as filled
		return content{kind: "n"}, style
	case value.KindOf(enc) == value.KindBool:
		return content{kind: "b", raw: boolText(plain), exists: true}, style
	case !dates && shows.moment == noMoment:
		return content{kind: "inlineStr", raw: plain, exists: true}, style
	}

	m, isMoment := workbook.AsMoment(enc)
	days, ok := b.daysOf(m)
	ok = ok && isMoment
	if length, isLength := numfmt.ParseDuration(plain); isLength && !ok {
		days, ok, dates = length.Hours()/24, true, false
	}
	switch {
	case !ok || !dates && b.momentText(days, shows) != plain:
		return content{kind: "inlineStr", raw: plain, exists: true}, style
	case !dates:
	case shows.moment == noMoment, shows.moment == duration && m.Type != value.TypeTime, m.At.Nanosecond() != 0 && !shows.fraction:
		style = b.styleWith(style, formatOf(m))
	}
	return content{kind: "n", raw: strconv.FormatFloat(days, 'f', -1, 64), exists: true}, style
}

// boolText converts "true" or "false" to the 1 or 0 that a cell stores.
func boolText(plain string) string {
	if plain == "true" {
		return "1"
	}
	return "0"
}

// newCell returns an empty cell with the given style. prefix is the namespace prefix of the sheet's tags.
func newCell(prefix string, column, style int) cell {
	if style == 0 {
		return cell{column: column, open: []byte("<" + prefix + `c r=""/>`)}
	}
	return cell{column: column, open: []byte("<" + prefix + `c r="" s="` + strconv.Itoa(style) + `"/>`)}
}

// setCellValue gives a cell without a formula a value. See contentOf.
func (b *document) setCellValue(c *cell, enc []byte, dates bool) {
	v, style := b.contentOf(enc, c.style(), dates)
	p := xmledit.Prefix(c.open)
	switch *c = newCell(p, c.column, style); {
	case !v.exists:
	case v.kind == "inlineStr":
		c.open = xmledit.Set(c.open, "t", v.kind)
		c.body = append(appendText([]byte("<"+p+"is><"+p+`t xml:space="preserve">`), v.raw), "</"+p+"t></"+p+"is>"...)
	default:
		c.body = []byte("<" + p + "v>" + v.raw + "</" + p + "v>")
		if v.kind != "n" {
			c.open = xmledit.Set(c.open, "t", v.kind)
		} else if !workbook.IsExact(v.raw) && workbook.AsNumber(enc) != "" {
			c.body = append(c.body, exactComment...)
		}
	}
}

// invalidateResult removes the stored result of a formula cell, and records v as the value to read until a
// spreadsheet recalculates the cell. The result must go because some spreadsheets calculate only the formulas
// that have none.
func (c *cell) invalidateResult(v content) {
	c.open, c.body = xmledit.Without(c.open, "t", "vm"), nil
	if !v.exists {
		return
	}
	raw := xmledit.Escape(nil, v.raw)
	switch v.kind {
	case "":
		v.kind = "n"
	case "inlineStr":
		v.kind, raw = "str", appendText(nil, v.raw)
	}
	raw = bytes.ReplaceAll(raw, []byte("-"), []byte("&#45;")) // "--" would end the comment
	c.body = fmt.Appendf(nil, "%s%s %s-->", wasComment, v.kind, raw)
}

// appendTo appends the cell's XML.
func (c *cell) appendTo(out []byte, row int) []byte {
	var f []byte
	if c.f != nil {
		f = xmledit.AppendElement(nil, c.f.open, xmledit.Escape(nil, c.f.text))
	}
	if c.isConstant {
		f = c.constantFormula()
	}
	place := formula.ColumnName(c.column) + strconv.Itoa(row)
	return xmledit.AppendElement(out, xmledit.Set(c.open, "r", place), f, c.body)
}

// constantFormula returns an f element that evaluates to the cell's boolean or error value, or nil if the
// cell has neither.
func (c *cell) constantFormula() []byte {
	_, raw, _, _ := cutElement(c.body, "v")
	switch xmledit.Get(c.open, "t") {
	case "b":
		raw = []byte(strings.ToUpper(strconv.FormatBool(isTrue(string(raw)))) + "()")
	case "e":
	default:
		return nil
	}
	return xmledit.AppendElement(nil, []byte("<"+xmledit.Prefix(c.open)+"f>"), raw)
}

// appendText appends text escaped for XML. Characters that XML cannot contain are written like _x000D_, as
// spreadsheets do.
func appendText(out []byte, text string) []byte { return xmledit.Escape(out, escape(text)) }

// escape is the reverse of unescape.
func escape(text string) string {
	isForeign := func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xfffe || r == 0xffff }
	if !strings.Contains(text, "_x") && !strings.ContainsFunc(text, isForeign) {
		return text
	}
	var out strings.Builder
	for i, r := range text {
		if _, looksEscaped := escapedAt(text[i:]); looksEscaped || isForeign(r) {
			fmt.Fprintf(&out, "_x%04X_", r)
		} else {
			out.WriteRune(r)
		}
	}
	return out.String()
}
