package ods

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/contract/table/format"
	"aergo/contract/table/format/sheets"
)

// shownTimes is how often a row is given that stands there many times over, of which a few bytes say how many. Two are enough to
// find that a table has a key twice.
const shownTimes = 2

// rowsOf gives the rows of a sheet that have cells to fn, until the sheet ends or that wants no more.
func rowsOf(d *xml.Decoder, fn sheets.Row) error {
	number := 0
	for depth := 1; depth > 0; {
		token, err := d.Token()
		if err != nil {
			return damaged(err)
		}
		switch t := token.(type) {
		case xml.EndElement:
			depth--
		case xml.StartElement:
			if t.Name.Local != "table-row" {
				depth++ // rows may stand in groups
				continue
			}
			cells, err := rowOf(d, number+1)
			if err != nil {
				return err
			}
			times := repeated(t, "number-rows-repeated")
			if len(cells) == 0 {
				number += times
				continue
			}
			if number+times > sheets.MaxRows {
				return &format.Error{Line: number + 1, Err: format.Because(format.ErrLimit, "sheet has more than %d rows", sheets.MaxRows)}
			}
			for i := 1; i <= min(times, shownTimes); i++ {
				if more, err := fn(number+i, slices.Clone(cells)); err != nil || !more {
					return err
				}
			}
			number += times
		}
	}
	return nil
}

// repeated returns how many times a row, cell or space stands there.
func repeated(e xml.StartElement, attr string) int {
	n, err := strconv.Atoi(attribute(e, attr))
	if err != nil {
		return 1
	}
	return max(1, min(n, sheets.MaxRows))
}

// rowOf reads the cells up to the end of a row, without empty ones at the end.
func rowOf(d *xml.Decoder, number int) (cells []sheets.Cell, err error) {
	empty := 0 // cells since the last one that is not
	for {
		token, err := d.Token()
		if err != nil {
			return nil, damaged(err)
		}
		switch t := token.(type) {
		case xml.EndElement:
			return cells, nil
		case xml.StartElement:
			text, err := textOf(d)
			if err != nil {
				return nil, damaged(err)
			}
			times := repeated(t, "number-columns-repeated")
			cell, err := readCell(t, text)
			if err != nil {
				return nil, &format.Error{Line: number, Column: len(cells) + empty + 1, Err: format.Because(format.ErrSyntax, "%v", err)}
			}
			if cell.IsEmpty && !cell.IsFormula {
				empty += times
				continue
			}
			if len(cells)+empty+times > sheets.MaxColumns {
				return nil, &format.Error{Line: number, Err: format.Because(format.ErrLimit, "row has more than %d columns", sheets.MaxColumns)}
			}
			for ; empty > 0; empty-- {
				cells = append(cells, sheets.Empty())
			}
			for range times {
				cells = append(cells, cell)
			}
		}
	}
}

func readCell(e xml.StartElement, text string) (c sheets.Cell, err error) {
	c.SheetCell, err = cellOf(e, text)
	kind := attribute(e, "value-type")
	c.IsMoment = (kind == "date" || kind == "time") && !c.IsError
	c.IsFormula = attribute(e, "formula") != ""
	c.NoResult = c.IsFormula && c.IsEmpty
	return c, err
}

// cellOf returns what a cell holds that shows a text.
func cellOf(e xml.StartElement, text string) (format.SheetCell, error) {
	typed := func(name string) string { return attribute(e, name) }
	// LibreOffice says of errors that they are texts, and in a namespace of its own what they are.
	isError := slices.ContainsFunc(e.Attr, func(a xml.Attr) bool { return a.Name.Local == "value-type" && a.Value == "error" })
	switch kind := typed("value-type"); {
	case isError:
		return format.SheetCell{Text: text, IsError: true}, nil
	case kind == "float", kind == "percentage", kind == "currency":
		plain, err := sheets.Number(typed("value"))
		return format.SheetCell{Text: plain}, err
	case kind == "date":
		return format.SheetCell{Text: strings.Replace(typed("date-value"), "T", " ", 1), IsText: true}, nil
	case kind == "time":
		return format.SheetCell{Text: clock(typed("time-value"), text), IsText: true}, nil
	case kind == "boolean":
		return format.SheetCell{Text: typed("boolean-value")}, nil
	case kind == "string" && typed("string-value") != "":
		return format.SheetCell{Text: typed("string-value"), IsText: true}, nil
	case kind == "" && text == "":
		return format.SheetCell{IsEmpty: true}, nil
	}
	return format.SheetCell{Text: text, IsText: true}, nil
}

// clock returns a duration such as PT08H30M00S as 08:30:00, or the text that is shown if it is another one.
func clock(iso, shown string) string {
	length, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(iso, "PT")))
	if err != nil || length < 0 {
		return shown
	}
	seconds := int64(length.Round(time.Second) / time.Second)
	return fmt.Sprintf("%02d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
}

// textOf reads the text up to the end of a cell, a line for each paragraph, and leaves out notes and drawings.
func textOf(d *xml.Decoder) (string, error) {
	var text strings.Builder
	paragraphs, depth := 0, 0 // depth is that below the paragraph
	for {
		token, err := d.Token()
		if err != nil {
			return "", err
		}
		switch t := token.(type) {
		case xml.CharData:
			if depth > 0 {
				writeRun(&text, string(t))
			}
		case xml.EndElement:
			if depth == 0 {
				return text.String(), nil
			}
			depth--
		case xml.StartElement:
			switch name := t.Name.Local; {
			case depth == 0 && name == "p":
				if paragraphs++; paragraphs > 1 {
					text.WriteByte('\n')
				}
			case depth == 0, name == "annotation", name == "note":
				if err := d.Skip(); err != nil {
					return "", err
				}
				continue
			case name == "s":
				text.WriteString(strings.Repeat(" ", min(repeated(t, "c"), maxSpaces)))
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

// writeRun writes characters of a paragraph. Lines of the file are none of the text: what breaks and indents them is a space.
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
