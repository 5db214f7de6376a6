package ods

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/numfmt"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// maxRepeatedCells limits the cells that repeated rows may expand to, since a few bytes can repeat a row any
// number of times.
const maxRepeatedCells = 1 << 18

// readRows calls fn for each non-empty row of a sheet, until the sheet ends or fn returns false.
func (b *document) readRows(sheet int, fn workbook.Row) error {
	number, budget := 0, maxRepeatedCells
	var arrays []formula.Ref
	return b.eachLine(sheet, func(line *xmledit.Node, inner []byte) (bool, error) {
		if !rowLines.matches(line) {
			return true, nil
		}

		cells, err := readRow(inner, number+1, &arrays)
		if err != nil {
			return false, err
		}
		times := repeats(line, "number-rows-repeated")
		if len(cells) == 0 {
			number += times
			return true, nil
		}

		if number+times > workbook.MaxRows {
			return false, &format.Error{Line: number + 1, Err: format.NewError(format.ErrLimit, "sheet has more than %d rows", workbook.MaxRows)}
		}
		budget -= (times - 1) * len(cells)
		if budget < 0 {
			return false, &format.Error{Line: number + 1, Err: format.NewError(format.ErrDuplicate, "row is repeated %d times on the sheet", times)}
		}

		for range times {
			number++
			if more, err := fn(number, slices.Clone(cells)); err != nil || !more {
				return false, err
			}
		}
		return true, nil
	})
}

// Attributes of a cell whose formula calculates an array.
const (
	matrixRows    = "number-matrix-rows-spanned"
	matrixColumns = "number-matrix-columns-spanned"
)

// spannedArea returns the area with the given number of columns and rows that begins at a cell.
func spannedArea(column, row, columns, rows int) formula.Ref {
	area := formula.Cell(column, row)
	area.Right.N, area.Bottom.N = min(column+columns-1, workbook.MaxColumns), min(row+rows-1, workbook.MaxRows)
	return area
}

// readRow reads the cells in the content of a row, omitting trailing empty cells. It updates arrays, the
// areas of the array formulas that reach this row; such a formula is stored only in its first cell.
func readRow(inner []byte, number int, arrays *[]formula.Ref) (cells []workbook.Cell, err error) {
	row, err := xmledit.Parse(inner)
	if err != nil {
		return nil, damagedError(err)
	}

	*arrays = slices.DeleteFunc(*arrays, func(a formula.Ref) bool { return a.Bottom.N < number })
	empty := 0 // empty cells since the last non-empty cell
	for _, e := range row.Elements() {
		column, times := len(cells)+empty+1, repeats(e, "number-columns-repeated")
		cell, err := readCell(e)
		if err != nil {
			return nil, &format.Error{Line: number, Column: column, Err: err}
		}

		if cell.IsFormula && e.Get(matrixRows) != "" {
			*arrays = append(*arrays, spannedArea(column, number, repeats(e, matrixColumns), repeats(e, matrixRows)))
		}
		if !cell.IsEmpty && slices.ContainsFunc(*arrays, func(a formula.Ref) bool { return a.HasColumn(column) }) {
			cell.IsFormula = true
		}
		if cell.IsEmpty && !cell.IsFormula {
			empty += times
			continue
		}

		if len(cells)+empty+times > workbook.MaxColumns {
			return nil, &format.Error{Line: number, Err: format.NewError(format.ErrLimit, "row has more than %d columns", workbook.MaxColumns)}
		}
		for ; empty > 0; empty-- {
			cells = append(cells, workbook.Empty())
		}
		for range times {
			cells = append(cells, cell)
		}
	}
	return cells, nil
}

// XML comments in a cell hold data that only this package reads. They are lost when a spreadsheet saves the
// file.
const (
	wasComment   = "was "  // precedes a kind letter and the assumed value of a formula without a result
	exactComment = "exact" // marks a number whose digits are all significant
)

// readCell reads the element of a cell.
func readCell(e *xmledit.Node) (c workbook.Cell, err error) {
	text, comment := readText(e)
	if c.SheetCell, err = cellOf(e, text); err != nil {
		return c, format.NewError(format.ErrSyntax, "%v", err)
	}
	kind := e.Get("value-type")
	c.IsMoment = (kind == "date" || kind == "time") && !c.IsError
	if comment == exactComment && !c.IsText {
		c.Text = e.Get("value")
	}

	was, remembered := strings.CutPrefix(comment, wasComment)
	remembered = remembered && was != "" && c.IsEmpty
	if remembered {
		c.Text, c.IsAssumed = xmledit.Unescape([]byte(was[1:])), true
		c.IsEmpty, c.IsError, c.IsMoment, c.IsText = was[0] == '0', was[0] == 'e', was[0] == 'm', was[0] == 'm' || was[0] == 's'
	}
	if f := e.Get("formula"); constantOf(f) != "" {
		c = workbook.Cell{SheetCell: format.SheetCell{Text: constantOf(f), IsError: constantOf(f)[0] == '#'}}
	} else if f != "" {
		// LibreOffice writes the result "" as an empty paragraph without a type. A formula without a result
		// has no paragraph.
		c.IsFormula, c.Formula, c.NoResult = true, formula.FromODF(f), c.IsEmpty && !remembered && e.Child("p") == nil
	}
	return c, nil
}

// cellOf returns the value of the cell e, whose displayed text is text.
func cellOf(e *xmledit.Node, text string) (format.SheetCell, error) {
	// LibreOffice gives errors the type string, and marks them as errors in its own namespace.
	isError := false
	for name, raw := range xmledit.Attributes(e.Raw) {
		isError = isError || bytes.HasSuffix(name, []byte("value-type")) && string(raw) == "error"
	}

	switch kind := e.Get("value-type"); {
	case isError:
		return format.SheetCell{Text: text, IsError: true}, nil
	case kind == "float", kind == "percentage", kind == "currency":
		plain, err := workbook.Number(e.Get("value"))
		return format.SheetCell{Text: plain}, err
	case kind == "date":
		return format.SheetCell{Text: strings.Replace(e.Get("date-value"), "T", " ", 1), IsText: true}, nil
	case kind == "time":
		return format.SheetCell{Text: formatDuration(e.Get("time-value"), text), IsText: true}, nil
	case kind == "boolean":
		return format.SheetCell{Text: e.Get("boolean-value")}, nil
	case kind == "string" && e.Get("string-value") != "":
		return format.SheetCell{Text: e.Get("string-value"), IsText: true}, nil
	case kind == "" && text == "":
		return format.SheetCell{IsEmpty: true}, nil
	}
	return format.SheetCell{Text: text, IsText: true}, nil
}

// formatDuration formats a duration such as PT08H30M00S as 08:30:00. It returns shown if the duration is
// negative or has another form.
func formatDuration(iso, shown string) string {
	length, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(iso, "PT")))
	if err != nil || length < 0 {
		return shown
	}
	// Keep fractions of a second only if the cell displays them.
	if !strings.ContainsAny(shown, ".,") {
		length = length.Round(time.Second)
	}
	return numfmt.FormatDuration(length.Round(time.Millisecond))
}

// readText returns a cell's text, with one line per paragraph, skipping notes and drawings. It also returns
// the cell's last XML comment.
func readText(cell *xmledit.Node) (_, comment string) {
	var text strings.Builder
	separator := ""
	for _, e := range cell.Children {
		if isParagraph(e) {
			text.WriteString(separator)
			writeContent(&text, e)
			separator = "\n"
		} else if _, rest, ok := bytes.CutLast(e.Raw, []byte("<!--")); ok && e.Name == "" {
			comment, _, _ = strings.Cut(string(rest), "-->")
		}
	}
	return text.String(), comment
}

// writeContent writes the text in a paragraph, or in an element of one.
func writeContent(text *strings.Builder, e *xmledit.Node) {
	switch e.Name {
	case "annotation", "note":
		return
	case "":
		writeRun(text, xmledit.Unescape(e.Raw))
	case "s":
		text.WriteString(strings.Repeat(" ", min(repeats(e, "c"), maxSpaces)))
	case "tab":
		text.WriteByte('\t')
	case "line-break":
		text.WriteByte('\n')
	}
	for _, child := range e.Children {
		writeContent(text, child)
	}
}

// maxSpaces limits the number of spaces that one element expands to.
const maxSpaces = 1 << 16

// writeRun writes character data of a paragraph. Line breaks and indentation in the XML are not part of the
// text, and collapse to one space.
func writeRun(text *strings.Builder, run string) {
	const space = " \t\r\n"
	for run != "" {
		word := strings.IndexAny(run, space)
		if word < 0 {
			word = len(run)
		}
		text.WriteString(run[:word])
		rest := strings.TrimLeft(run[word:], space)
		if gap := run[word : len(run)-len(rest)]; strings.Trim(gap, " ") != "" {
			text.WriteByte(' ')
		} else {
			text.WriteString(gap) // LibreOffice writes some runs of spaces literally
		}
		run = rest
	}
}
