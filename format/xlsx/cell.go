package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/hint"
)

// cell is a cell element in a sheet's XML.
type cell struct {
	column  int
	open    []byte       // the start tag
	f       *cellFormula // nil if the cell has no formula
	body    []byte       // the inner XML, without the formula
	inArray bool         // an array formula in another cell fills this cell
	// isConstant is set if the cell's boolean or error value is written as a formula, as LibreOffice does.
	isConstant bool
}

// cellFormula is the f element of a cell.
type cellFormula struct {
	open []byte // the start tag
	text string
	kind string      // "", "shared", "array" or "dataTable"
	area formula.Ref // the cells that an array formula fills
}

func (f *cellFormula) isArray() bool { return f.kind == "array" || f.kind == "dataTable" }

func (f *cellFormula) spansRows() bool { return f.isArray() && f.area.Top.N < f.area.Bottom.N }

func (c *cell) isFormula() bool { return c.f != nil || c.inArray }

// isBlank reports whether the cell has neither a value nor a formula. It may have a style.
func (c *cell) isBlank() bool { return !c.isFormula() && len(bytes.TrimSpace(c.body)) == 0 }

func (c *cell) style() int {
	n, _ := strconv.Atoi(string(xmledit.Raw(c.open, "s")))
	return n
}

// rowNumber returns the number in a row's start tag, or above+1 if the tag has none.
func rowNumber(open []byte, above int) (int, error) {
	n, err := strconv.Atoi(string(xmledit.Raw(open, "r")))
	if err != nil {
		n = above + 1
	}
	if n < 1 || n > workbook.MaxRows {
		return 0, damagedError(fmt.Errorf("invalid row number %d", n))
	}
	return n, nil
}

// parseCells parses the inner XML of a row and appends its cells in column order. The cells share memory with
// row.
func parseCells(cells []cell, row []byte, number int) ([]cell, error) {
	column, sorted := 0, true
	for t, ok := xmledit.Next(row, 0); ok; t, ok = xmledit.Next(row, t.To) {
		end, whole := xmledit.End(row, t)
		if !whole {
			return nil, damagedError(xmledit.ErrSyntax)
		}
		if t.Is("c") {
			c := cell{column: column + 1, open: row[t.From:t.To], body: row[t.To:max(t.To, end.From)]}
			if n := columnOf(xmledit.Raw(c.open, "r")); n > 0 {
				c.column = n
			}
			if c.column > workbook.MaxColumns {
				return nil, &format.Error{Line: number, Err: format.NewError(format.ErrLimit, "row has more than %d columns", workbook.MaxColumns)}
			}
			c.takeFormula(number)
			cells, sorted, column = append(cells, c), sorted && c.column > column, c.column
		}
		t = end
	}
	if !sorted { // of duplicate cells, the last wins
		slices.Reverse(cells)
		slices.SortStableFunc(cells, func(a, b cell) int { return a.column - b.column })
		cells = slices.CompactFunc(cells, func(a, b cell) bool { return a.column == b.column })
	}
	return cells, nil
}

// columnOf returns the column number, counted from 1, of a reference such as C7, or 0 if it has no column.
func columnOf(place []byte) int {
	n := 0
	for _, c := range place {
		if c < 'A' || c > 'Z' || n > workbook.MaxColumns {
			break
		}
		n = n*26 + int(c-'A') + 1
	}
	return n
}

// takeFormula moves the formula from c.body to c.f. A constant such as =TRUE() becomes a plain value.
func (c *cell) takeFormula(row int) {
	if !mayHaveFormula(c.body) { // this test is much cheaper than parsing
		return
	}
	open, inner, rest, ok := cutElement(c.body, "f")
	if !ok {
		return
	}
	c.f, c.body = &cellFormula{open: open, text: xmledit.Unescape(inner), kind: xmledit.Get(open, "t")}, rest
	if constant := formula.Constant(c.f.text); constant != "" && c.f.kind == "" {
		kind, raw, p := "e", constant, xmledit.Prefix(c.open)
		if constant[0] != '#' {
			kind, raw = "b", boolText(constant)
		}
		c.f, c.open, c.body = nil, xmledit.Set(c.open, "t", kind), []byte("<"+p+"v>"+raw+"</"+p+"v>")
		c.isConstant = true
		return
	}
	if c.f.area, ok = formula.Parse(xmledit.Get(open, "ref")); !ok || c.f.area.Top.N != row || c.f.area.Left.N == 0 {
		c.f.area = formula.Cell(c.column, row)
	}
}

// cutElement finds the first element with the given name in text. It returns the element's start tag and
// inner XML, and text without the element.
func cutElement(text []byte, name string) (open, inner, rest []byte, ok bool) {
	t, ok := xmledit.Next(text, 0)
	for ok {
		end, whole := xmledit.End(text, t)
		if !whole {
			break
		}
		if t.Opens(name) {
			rest = text[end.To:]
			if t.From > 0 {
				rest = slices.Concat(text[:t.From], rest)
			}
			return text[t.From:t.To], text[t.To:max(t.To, end.From)], rest, true
		}
		t, ok = xmledit.Next(text, end.To)
	}
	return nil, nil, text, false
}

// richText concatenates the runs of a rich text, omitting phonetic hints.
func richText(inner []byte) string {
	var pieces []string
	for t, ok := xmledit.Next(inner, 0); ok; t, ok = xmledit.Next(inner, t.To) {
		if !t.Opens("t") && !t.Opens("rPh") {
			continue
		}
		end, whole := xmledit.End(inner, t)
		if !whole {
			break
		}
		if t.Is("t") && !t.Empty {
			pieces = append(pieces, xmledit.Unescape(inner[t.To:end.From]))
		}
		t = end
	}
	return unescape(strings.Join(pieces, ""))
}

// unescape decodes sequences such as _x000D_, with which a workbook represents characters that XML cannot
// contain.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	var out []byte
	for text != "" {
		r, ok := escapedAt(text)
		if !ok {
			out, text = append(out, text[0]), text[1:]
			continue
		}
		text = text[escapeBytes:]
		if low, ok := escapedAt(text); ok && utf16.DecodeRune(r, low) != utf8.RuneError {
			r, text = utf16.DecodeRune(r, low), text[escapeBytes:]
		}
		out = utf8.AppendRune(out, r)
	}
	return string(out)
}

const escapeBytes = len("_x000D_")

func escapedAt(text string) (rune, bool) {
	if len(text) < escapeBytes || text[:2] != "_x" || text[escapeBytes-1] != '_' {
		return 0, false
	}
	code, err := strconv.ParseUint(text[2:escapeBytes-1], 16, 16)
	return rune(code), err == nil
}

// content is the value of a cell as stored in a sheet's XML: its type attribute and its raw text.
type content struct {
	kind, raw string
	exists    bool
	// isAssumed is set if the cell's formula has no stored result, and the table's value for the cell is used
	// instead.
	isAssumed bool
}

// These XML comments in a cell carry information that only this package reads. A spreadsheet drops them when
// it saves the workbook.
const (
	wasComment   = "<!--was "     // followed by the kind and text of the assumed result
	exactComment = "<!--exact-->" // follows a number whose digits are all significant
)

// content returns the stored value of c. For a formula without a result, it returns the substitute value that
// this package recorded in an XML comment, if any.
func (b *document) content(c *cell) content {
	kind := string(xmledit.Raw(c.open, "t"))
	if kind == "inlineStr" && (c.f == nil || bytes.Contains(c.body, []byte("is>"))) {
		return content{kind: kind, raw: richText(c.body), exists: true}
	}
	if _, inner, _, ok := cutElement(c.body, "v"); ok {
		raw := xmledit.Unescape(inner)
		none := b.zeroIsPlaceholder && raw == "0" && c.isFormula()
		return content{kind: kind, raw: raw, exists: !none && (raw != "" || kind == "str" || kind == "inlineStr")}
	}
	if _, was, ok := bytes.Cut(c.body, []byte(wasComment)); ok {
		was, _, _ = bytes.Cut(was, []byte("-->"))
		kind, raw, _ := bytes.Cut(was, []byte(" "))
		return content{kind: string(kind), raw: xmledit.Unescape(raw), exists: true, isAssumed: true}
	}
	return content{}
}

// readCell decodes c into a [workbook.Cell], the representation from which tables are read.
func (b *document) readCell(c *cell) (out workbook.Cell, err error) {
	v := b.content(c)
	out.IsFormula = c.isFormula()
	if c.f != nil {
		out.Formula = c.f.text
	}
	out.IsAssumed = v.isAssumed
	switch {
	case !v.exists || v.raw == "" && v.kind != "str" && v.kind != "inlineStr":
		out.IsEmpty, out.NoResult = true, out.IsFormula && !v.exists
	case v.kind == "s":
		i, err := strconv.Atoi(strings.TrimSpace(v.raw))
		if err != nil || i < 0 || i >= len(b.texts) {
			return out, hint.With(fmt.Errorf("shared string %q is missing", v.raw),
				"the workbook is damaged; open it in a spreadsheet program, save it, and try again")
		}
		out.Text, out.IsText = b.texts[i], true
	case v.kind == "inlineStr":
		out.Text, out.IsText = v.raw, true
	case v.kind == "str":
		out.Text, out.IsText = unescape(v.raw), true
	case v.kind == "b":
		out.Text = strconv.FormatBool(isTrue(v.raw))
	case v.kind == "e":
		out.Text, out.IsError = v.raw, true
	case v.kind == "d":
		out.Text, out.IsText, out.IsMoment = strings.Replace(v.raw, "T", " ", 1), true, true
	default:
		out.Text, out.IsMoment, err = b.readNumber(c, v.raw)
		out.IsText = out.IsMoment
	}
	if !utf8.ValidString(out.Text) {
		return out, hint.With(errors.New("text is not in UTF-8"),
			"the workbook is damaged; open it in a spreadsheet program, save it, and try again")
	}
	return out, err
}

// readNumber decodes the number in a cell. If the cell has a date or time format, it returns the date or time
// and sets isMoment.
func (b *document) readNumber(c *cell, raw string) (text string, isMoment bool, err error) {
	plain, err := workbook.Number(raw)
	if err != nil {
		return "", false, err
	}
	if s := b.styleAt(c.style()); s.moment != noMoment {
		if days, _ := strconv.ParseFloat(strings.TrimSpace(raw), 64); days >= 0 && days < b.endOfDays() {
			return b.momentText(days, s), true, nil
		}
	}
	if bytes.HasSuffix(c.body, []byte(exactComment)) {
		plain = raw
	}
	return plain, false, nil
}

// zeroPadded returns a number as the sheet displays it if the cell's format adds leading zeros, as for
// postcodes. Otherwise it returns "".
func (b *document) zeroPadded(c *cell, read workbook.Cell) string {
	if read.IsText || read.IsEmpty {
		return ""
	}
	missing := b.styleAt(c.style()).digits - len(read.Text)
	if missing <= 0 || strings.Trim(read.Text, "0123456789") != "" {
		return ""
	}
	return strings.Repeat("0", missing) + read.Text
}
