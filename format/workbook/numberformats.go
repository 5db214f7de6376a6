package workbook

import (
	"errors"
	"maps"
	"slices"

	"aergo/format/locale"
	"aergo/format/numfmt"
)

// ColumnFormat holds the number formats of a table's column. It is safe for concurrent use.
type ColumnFormat struct {
	Column int // its number on the sheet
	// Usual is the format of most cells, and of new rows. It is nil for General.
	Usual *numfmt.Format
	// TextDates is the layout of the column's dates, if the cells hold them as texts.
	TextDates locale.Layout

	// byMark and byKey hold the formats of individual cells. byMark comes from the stored workbook, which
	// identifies a row by a short hash of its key. byKey comes from later changes ([Detail] values), which
	// identify a row by the key itself.
	byMark, byKey map[string]*numfmt.Format
	texts         map[string]bool // by mark; see HoldsText
}

// HoldsText reports whether this column's cell in a row holds a text that looks like a number.
func (c *ColumnFormat) HoldsText(tuple []byte) bool {
	if len(c.texts) == 0 || tuple == nil {
		return false
	}
	text, _ := keyText(tuple) // a damaged key names no row
	return c.texts[markOf(text)]
}

// Of returns the number format of this column's cell in a row, given the row's encoded key.
func (c *ColumnFormat) Of(tuple []byte) *numfmt.Format {
	if len(c.byMark)+len(c.byKey) == 0 || tuple == nil {
		return c.Usual
	}
	text, _ := keyText(tuple) // a damaged key gets the usual format
	if f, ok := c.byKey[keyName(text)]; ok {
		return f
	}
	if f, ok := c.byMark[markOf(text)]; ok {
		return f
	}
	return c.Usual
}

// NumberFormats returns the number formats of the tables in a stored form, after applying details, the
// changes committed since the form was stored. The tables are in the order of Manifest.TableSheets, and each
// map is keyed by the column names in the form.
func (f Format) NumberFormats(form []byte, details Changes) ([]map[string]*ColumnFormat, error) {
	_, index, err := openIndex(form)
	if err != nil || slices.Contains(index.Gaps, nil) {
		return nil, errors.Join(ErrForm, err)
	}
	b, err := f.OpenBytes(form)
	if err != nil {
		return nil, err
	}

	r := formatReader{book: b, parsed: map[string]*numfmt.Format{}}
	var tables []map[string]*ColumnFormat
	for _, g := range append([]*Gap{index.Gap}, index.Gaps...) {
		columns, err := r.readTable(g)
		if err != nil {
			return nil, err
		}
		r.applyDetails(g, columns, index.Outline.compile(), details)
		tables = append(tables, columns)
	}
	return tables, b.Err()
}

// formatReader parses each number format code of a workbook once, so that equal formats are equal pointers.
type formatReader struct {
	book   Book
	parsed map[string]*numfmt.Format
}

func (r *formatReader) parse(code string) *numfmt.Format {
	f, ok := r.parsed[code]
	if !ok {
		f = numfmt.Parse(code)
		r.parsed[code] = f
	}
	return f
}

func (r *formatReader) readTable(g *Gap) (map[string]*ColumnFormat, error) {
	sheet, err := g.validate(r.book.Sheets())
	if err != nil {
		return nil, err
	}
	rows, marks := g.Rows, g.Marks
	if len(rows) == 0 {
		rows, marks = []int{g.Header + 1}, []string{noMark}
	}

	names := slices.Collect(maps.Keys(g.Columns))
	numbers, cells := make([]int, len(names)), make([][]*numfmt.Format, len(names))
	for i, name := range names {
		numbers[i] = g.Columns[name]
	}
	r.book.NumberFormats(sheet, rows, numbers, func(codes []string) {
		for i, code := range codes {
			cells[i] = append(cells[i], r.parse(code))
		}
	})

	columns := map[string]*ColumnFormat{}
	for i, name := range names {
		var votes Votes[*numfmt.Format]
		for _, f := range cells[i] {
			votes.Add(f)
		}
		c := &ColumnFormat{TextDates: g.TextDates[numbers[i]], byMark: map[string]*numfmt.Format{}, byKey: map[string]*numfmt.Format{}}
		c.Column, c.texts = numbers[i], map[string]bool{}
		c.Usual, _ = votes.Most()
		for row, f := range cells[i] {
			if g.Traits[rows[row]][numbers[i]].Text {
				c.texts[marks[row]] = true
			}
			if f != c.Usual {
				c.byMark[marks[row]] = f
			}
		}
		columns[name] = c
	}
	return columns, nil
}

// applyDetails adds the formats that were set on individual table cells after the workbook was stored.
func (r *formatReader) applyDetails(g *Gap, columns map[string]*ColumnFormat, sheets *sheetMap, details Changes) {
	for a, text := range details {
		if len(sheets.sheets) > 0 { // forms of aergo 0.3 have no outline
			a, _ = sheets.locate(a)
		}
		if a.Aspect != CellFormat || !a.IsInTable() || a.Sheet != g.Sheet {
			continue
		}
		for name, column := range g.Columns {
			switch c := columns[name]; {
			case column != a.Column:
			case text == "":
				c.byKey[a.Key] = c.Usual
			default:
				c.byKey[a.Key] = r.parse(r.book.NumberFormatOf(text))
			}
		}
	}
}

// ShowsNumbers reports whether a cell with this number format shows a number in a way of its own. If such a
// cell is in a column of texts, and gets a text that is a number, it holds that as a number.
func ShowsNumbers(code string) bool {
	f := numfmt.Parse(code)
	return f != nil && !f.IsDate()
}
