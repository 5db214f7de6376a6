package ods

import (
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// maxRepeatedCells limits the cells that repeated rows may expand to, since a few bytes can repeat a row any
// number of times.
const maxRepeatedCells = 1 << 18

// readRows calls fn for each non-empty row of a sheet, until the sheet ends or fn returns false.
func readRows(d *xml.Decoder, fn workbook.Row) error {
	number, budget := 0, maxRepeatedCells
	var arrays []formula.Ref
	for depth := 1; depth > 0; {
		token, err := d.Token()
		if err != nil {
			return damagedError(err)
		}
		switch t := token.(type) {
		case xml.EndElement:
			depth--
		case xml.StartElement:
			if t.Name.Local != "table-row" {
				depth++ // rows may be nested in groups
				continue
			}
			cells, err := readRow(d, number+1, &arrays)
			if err != nil {
				return err
			}
			times := repeatCount(t, "number-rows-repeated")
			if len(cells) == 0 {
				number += times
				continue
			}
			if number+times > workbook.MaxRows {
				return &format.Error{Line: number + 1, Err: format.NewError(format.ErrLimit, "sheet has more than %d rows", workbook.MaxRows)}
			}
			budget -= (times - 1) * len(cells)
			if budget < 0 {
				return &format.Error{Line: number + 1, Err: format.NewError(format.ErrDuplicate, "row is repeated %d times on the sheet", times)}
			}
			for i := 1; i <= times; i++ {
				if more, err := fn(number+i, slices.Clone(cells)); err != nil || !more {
					return err
				}
			}
			number += times
		}
	}
	return nil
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

// repeatCount returns how many times a row, cell or space is repeated, which is at least 1.
func repeatCount(e xml.StartElement, attr string) int {
	n, err := strconv.Atoi(attribute(e, attr))
	if err != nil {
		return 1
	}
	return max(1, min(n, workbook.MaxRows))
}

// readRow reads the cells up to the end of a row, omitting trailing empty cells. It updates arrays, the areas
// of the array formulas that reach this row; such a formula is stored only in its first cell.
func readRow(d *xml.Decoder, number int, arrays *[]formula.Ref) (cells []workbook.Cell, err error) {
	*arrays = slices.DeleteFunc(*arrays, func(a formula.Ref) bool { return a.Bottom.N < number })
	empty := 0 // empty cells since the last non-empty cell
	for {
		token, err := d.Token()
		if err != nil {
			return nil, damagedError(err)
		}
		switch t := token.(type) {
		case xml.EndElement:
			return cells, nil
		case xml.StartElement:
			column, times := len(cells)+empty+1, repeatCount(t, "number-columns-repeated")
			cell, err := readCell(d, t)
			if errors.Is(err, format.ErrFormat) {
				return nil, err
			}
			if err != nil {
				return nil, &format.Error{Line: number, Column: column, Err: err}
			}
			if cell.IsFormula && attribute(t, matrixRows) != "" {
				*arrays = append(*arrays, spannedArea(column, number, repeatCount(t, matrixColumns), repeatCount(t, matrixRows)))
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
	}
}

// XML comments in a cell hold data that only this package reads. They are lost when a spreadsheet saves the
// file.
const (
	wasComment   = "was "  // precedes a kind letter and the assumed value of a formula without a result
	exactComment = "exact" // marks a number whose digits are all significant
)

// readCell reads a cell up to its end.
func readCell(d *xml.Decoder, e xml.StartElement) (c workbook.Cell, err error) {
	text, comment, err := readText(d)
	if err != nil {
		return c, damagedError(err)
	}
	if c.SheetCell, err = cellOf(e, text); err != nil {
		return c, format.NewError(format.ErrSyntax, "%v", err)
	}
	kind := attribute(e, "value-type")
	c.IsMoment = (kind == "date" || kind == "time") && !c.IsError
	if comment == exactComment && !c.IsText {
		c.Text = attribute(e, "value")
	}

	was, remembered := strings.CutPrefix(comment, wasComment)
	remembered = remembered && was != "" && c.IsEmpty
	if remembered {
		c.Text, c.IsAssumed = xmledit.Unescape([]byte(was[1:])), true
		c.IsEmpty, c.IsError, c.IsMoment, c.IsText = was[0] == '0', was[0] == 'e', was[0] == 'm', was[0] == 'm' || was[0] == 's'
	}
	if f := attribute(e, "formula"); constantOf(f) != "" {
		c = workbook.Cell{SheetCell: format.SheetCell{Text: constantOf(f), IsError: constantOf(f)[0] == '#'}}
	} else if f != "" {
		// LibreOffice writes the result "" as an empty paragraph without a type. A formula without a result
		// has no paragraph.
		c.IsFormula, c.Formula, c.NoResult = true, formula.FromODF(f), c.IsEmpty && !remembered && comment != hasParagraph
	}
	return c, nil
}

// hasParagraph is a placeholder for a cell that has paragraphs but no XML comment. readText returns it as the
// comment's text.
const hasParagraph = "p"

// cellOf returns the value of the cell e, whose displayed text is text.
func cellOf(e xml.StartElement, text string) (format.SheetCell, error) {
	typed := func(name string) string { return attribute(e, name) }
	// LibreOffice gives errors the type string, and marks them as errors in its own namespace.
	isError := slices.ContainsFunc(e.Attr, func(a xml.Attr) bool { return a.Name.Local == "value-type" && a.Value == "error" })
	switch kind := typed("value-type"); {
	case isError:
		return format.SheetCell{Text: text, IsError: true}, nil
	case kind == "float", kind == "percentage", kind == "currency":
		plain, err := workbook.Number(typed("value"))
		return format.SheetCell{Text: plain}, err
	case kind == "date":
		return format.SheetCell{Text: strings.Replace(typed("date-value"), "T", " ", 1), IsText: true}, nil
	case kind == "time":
		return format.SheetCell{Text: formatDuration(typed("time-value"), text), IsText: true}, nil
	case kind == "boolean":
		return format.SheetCell{Text: typed("boolean-value")}, nil
	case kind == "string" && typed("string-value") != "":
		return format.SheetCell{Text: typed("string-value"), IsText: true}, nil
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
	milli := length.Round(time.Millisecond).Milliseconds()
	return fmt.Sprintf("%02d", milli/3_600_000) + time.UnixMilli(milli).UTC().Format(":04:05.999")
}

// readText reads a cell's text up to its end tag, with one line per paragraph, skipping notes and drawings.
// It also returns the cell's last XML comment.
func readText(d *xml.Decoder) (_, comment string, _ error) {
	var text strings.Builder
	paragraphs, depth := 0, 0 // depth is 0 outside paragraphs
	for {
		token, err := d.Token()
		if err != nil {
			return "", "", err
		}
		switch t := token.(type) {
		case xml.Comment:
			comment = string(t)
		case xml.CharData:
			if depth > 0 {
				writeRun(&text, string(t))
			}
		case xml.EndElement:
			if depth == 0 {
				return text.String(), comment, nil
			}
			depth--
		case xml.StartElement:
			switch name := t.Name.Local; {
			case depth == 0 && name == "p":
				if comment == "" {
					comment = hasParagraph
				}
				paragraphs++
				if paragraphs > 1 {
					text.WriteByte('\n')
				}
			case depth == 0, name == "annotation", name == "note":
				if err := d.Skip(); err != nil {
					return "", "", err
				}
				continue
			case name == "s":
				text.WriteString(strings.Repeat(" ", min(repeatCount(t, "c"), maxSpaces)))
			case name == "tab":
				text.WriteByte('\t')
			case name == "line-break":
				text.WriteByte('\n')
			}
			depth++
		}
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
