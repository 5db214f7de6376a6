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

// maxRepeatedCells bounds the cells of rows that stand there many times over, of which a few bytes say how
// many.
const maxRepeatedCells = 1 << 18

// readRows gives the rows of a sheet that have cells to fn, until the sheet ends or that wants no more.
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
				depth++ // rows may stand in groups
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
			if budget -= (times - 1) * len(cells); budget < 0 {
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

// spannedArea returns the area of so many columns and rows from a cell on.
func spannedArea(column, row, columns, rows int) formula.Ref {
	area := formula.Cell(column, row)
	area.Right.N, area.Bottom.N = min(column+columns-1, workbook.MaxColumns), min(row+rows-1, workbook.MaxRows)
	return area
}

// repeatCount returns how many times a row, cell or space stands there.
func repeatCount(e xml.StartElement, attr string) int {
	n, err := strconv.Atoi(attribute(e, attr))
	if err != nil {
		return 1
	}
	return max(1, min(n, workbook.MaxRows))
}

// readRow reads the cells up to the end of a row, without empty ones at the end. arrays are the areas that
// one formula calculates as a whole, which stands in their first cell alone.
func readRow(d *xml.Decoder, number int, arrays *[]formula.Ref) (cells []workbook.Cell, err error) {
	*arrays = slices.DeleteFunc(*arrays, func(a formula.Ref) bool { return a.Bottom.N < number })
	empty := 0 // cells since the last one that is not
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

// Comments in a cell say what only this package reads, and what is gone when a spreadsheet saves the file.
const (
	wasComment   = "was "  // followed by a letter for the kind, and the text that a formula without a result is read as
	exactComment = "exact" // in a cell with a number whose digits all count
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
	if remembered = remembered && was != "" && c.IsEmpty; remembered {
		c.Text, c.IsAssumed = xmledit.Unescape([]byte(was[1:])), true
		c.IsEmpty, c.IsError, c.IsMoment, c.IsText = was[0] == '0', was[0] == 'e', was[0] == 'm', was[0] == 'm' || was[0] == 's'
	}
	if f := attribute(e, "formula"); constantOf(f) != "" {
		c = workbook.Cell{SheetCell: format.SheetCell{Text: constantOf(f), IsError: constantOf(f)[0] == '#'}}
	} else if f != "" {
		// LibreOffice writes the result "" as an empty paragraph without a type, and no result without one.
		c.IsFormula, c.Formula, c.NoResult = true, formula.FromODF(f), c.IsEmpty && !remembered && comment != paragraph
	}
	return c, nil
}

// paragraph is what readText returns for a comment where a cell has paragraphs and no comment.
const paragraph = "p"

// cellOf returns what a cell holds that shows a text.
func cellOf(e xml.StartElement, text string) (format.SheetCell, error) {
	typed := func(name string) string { return attribute(e, name) }
	// LibreOffice says of errors that they are texts, and in a namespace of its own what they are.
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

// formatDuration returns a duration such as PT08H30M00S as 08:30:00, or the text that is shown if it is
// another one.
func formatDuration(iso, shown string) string {
	length, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(iso, "PT")))
	if err != nil || length < 0 {
		return shown
	}
	// Parts of a second count where the cell shows them.
	if !strings.ContainsAny(shown, ".,") {
		length = length.Round(time.Second)
	}
	milli := length.Round(time.Millisecond).Milliseconds()
	return fmt.Sprintf("%02d", milli/3_600_000) + time.UnixMilli(milli).UTC().Format(":04:05.999")
}

// readText reads the text up to the end of a cell, a line for each paragraph, and leaves out notes and
// drawings. It returns the last comment in the cell as well.
func readText(d *xml.Decoder) (_, comment string, _ error) {
	var text strings.Builder
	paragraphs, depth := 0, 0 // depth is that below the paragraph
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
					comment = paragraph
				}
				if paragraphs++; paragraphs > 1 {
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

// maxSpaces is how many spaces one element can stand for.
const maxSpaces = 1 << 16

// writeRun writes characters of a paragraph. Lines of the file are none of the text: what breaks and indents
// them is a space.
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
			text.WriteString(gap) // LibreOffice writes some spaces as they are
		}
		run = rest
	}
}
