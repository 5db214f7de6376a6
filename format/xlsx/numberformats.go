package xlsx

import (
	"slices"
	"strconv"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
	"aergo/table/value"
)

// NumberFormats implements workbook.Book.
func (b *document) NumberFormats(sheet int, rows, columns []int, fn func(codes []string)) {
	g, byStyle := b.readGrid(b.sheets[sheet]), b.formatCodes()
	inherited := lists.Map(columns, g.columnStyle) // column styles, for omitted cells

	codes := make([]string, len(columns))
	for _, number := range rows {
		cells := g.peek(g.find(number))
		for i, column := range columns {
			style := inherited[i]
			if at, ok := slices.BinarySearchFunc(cells, column, func(c cell, column int) int { return c.column - column }); ok {
				style = cells[at].style()
			}
			codes[i] = byStyle[style]
		}
		fn(codes)
	}
}

// formatCodes returns the number format of each style.
func (b *document) formatCodes() map[int]string {
	all, own := b.Tree(stylesPart), map[int]string{}
	for f := range all.Find("numFmts").All("numFmt") {
		own[f.Int("numFmtId")] = f.Get("formatCode")
	}

	codes := map[int]string{}
	for style, xf := range all.Find("cellXfs").Elements() {
		code, ok := own[xf.Int("numFmtId")]
		if !ok {
			code = builtInFormat(xf.Int("numFmtId"))
		}
		codes[style] = code
	}
	return codes
}

// NumberFormatOf implements workbook.Book.
func (b *document) NumberFormatOf(detail string) string {
	parts, _ := xmledit.Parse([]byte(detail)) // a damaged detail has no format
	if code := parts.Find("numFmt").Get("formatCode"); code != "" {
		return code
	}
	return builtInFormat(parts.Find("numFmt").Int("numFmtId"))
}

// builtInFormat returns the code of a format that a workbook need not define. The short dates 14 and 22
// follow the reader's system, so they have no code and are shown in ISO 8601.
func builtInFormat(id int) string {
	return map[int]string{
		1: "0", 2: "0.00", 3: "#,##0", 4: "#,##0.00", 9: "0%", 10: "0.00%",
		11: "0.00E+00", 12: "# ?/?", 13: "# ??/??", 46: "[h]:mm:ss", 47: "mm:ss.0", 48: "##0.0E+0",
		5: "$#,##0;($#,##0)", 6: "$#,##0;($#,##0)", 7: "$#,##0.00;($#,##0.00)", 8: "$#,##0.00;($#,##0.00)",
		15: "d-mmm-yy", 16: "d-mmm", 17: "mmm-yy", 18: "h:mm AM/PM", 19: "h:mm:ss AM/PM", 20: "h:mm", 21: "h:mm:ss", 45: "mm:ss",
		37: "#,##0;(#,##0)", 38: "#,##0;(#,##0)", 39: "#,##0.00;(#,##0.00)", 40: "#,##0.00;(#,##0.00)",
		41: "#,##0;(#,##0);-", 42: "$ #,##0;$ (#,##0);$ -", 43: "#,##0.00;(#,##0.00);-", 44: "$ #,##0.00;$ (#,##0.00);$ -",
	}[id]
}

// formattedWidth is the width of a column that gets number formats. A spreadsheet shows ### for a number that
// does not fit.
const formattedWidth = "16"

// SetNumberFormats returns a newly written workbook with number formats for the numbers and dates below its
// header, also for those among texts. codeOf gets the index of a row below the header, and a heading. It
// returns "" to leave that cell alone.
func SetNumberFormats(file []byte, codeOf func(row int, heading string) string) ([]byte, error) {
	b, err := readDocument(file, true)
	if err != nil {
		return nil, err
	}
	g, headings, isFormatted := b.readGrid(b.sheets[0]), map[int]string{}, map[int]bool{}
	for _, r := range g.rows {
		cells := g.row(r.number).cells
		for i := range cells {
			c := &cells[i]
			read, err := b.readCell(c)
			if err != nil {
				return nil, err
			}
			if r.number == 1 {
				headings[c.column] = read.Text
				continue
			}
			code := codeOf(r.number-2, headings[c.column])
			isDate := read.IsText && parseTimeFormat(code) != noMoment
			if !isDate && (!workbook.IsPlainNumber(read.Text) || !workbook.ShowsNumbers(code)) {
				continue
			}
			c.open, isFormatted[c.column] = xmledit.Set(c.open, "s", strconv.Itoa(b.styleWith(0, code))), true
			if !isDate {
				c.setRaw("n", read.Text)
			} else if !read.IsMoment { // a duration, or a date among texts
				b.setCellValue(c, value.AppendText(nil, read.Text), false)
			}
		}
		g.pack(r)
	}
	for column := range isFormatted {
		g.setWidth(column, formattedWidth)
	}
	g.store()

	return b.Bytes()
}
