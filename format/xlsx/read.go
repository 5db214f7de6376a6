package xlsx

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
)

// Kind is the workbook.Kind of Excel workbooks.
type Kind struct{}

// Name implements workbook.Kind.
func (Kind) Name() string { return "xlsx" }

// Suffixes implements workbook.Kind.
func (Kind) Suffixes() []string { return []string{".xlsx", ".xlsm"} }

// Begins implements workbook.Kind. It accepts any ZIP archive; the other kinds of archive hold no tables.
func (Kind) Begins(head []byte) bool { return len(head) > 4 && string(head[:4]) == "PK\x03\x04" }

// Open implements workbook.Kind.
func (Kind) Open(in *io.SectionReader) (workbook.Book, error) { return openDocument(in, true) }

// notesOnZeros returns a note for each column whose numbers are displayed with leading zeros that are not
// part of the value. The sheet must have been read before.
func (b *document) notesOnZeros(s sheet) (notes []string, err error) {
	if len(b.padded) == 0 {
		return nil, nil
	}
	clear(b.padded) // it also has entries from other sheets
	names := map[int]string{}
	err = b.rows(s, func(_ int, cells []workbook.Cell) (bool, error) {
		for i, c := range cells {
			if b.padded[i] == "" && c.IsText {
				names[i] = c.Text // the last text above the numbers
			}
		}
		return true, nil
	})
	for _, i := range slices.Sorted(maps.Keys(b.padded)) {
		shown := b.padded[i]
		read := strings.TrimLeft(shown[:len(shown)-1], "0") + shown[len(shown)-1:]
		notes = append(notes, fmt.Sprintf("%s: %s is read as %s, the number in the cell; "+
			"to keep the zeros, format the column as text and type the value again", names[i], shown, read))
	}
	return notes, err
}

// rows calls fn for each row of a sheet that has cells, until fn returns false.
func (b *document) rows(s sheet, fn workbook.Row) error {
	var (
		number int
		parsed []cell
		cells  []workbook.Cell
		arrays arrays
		shared = sharedFormulas{}
		seen   = format.Expansion{FileBytes: b.Size()}
	)
	return b.Elements(s.file, "row", func(open, inner []byte) (more bool, err error) {
		if number, err = rowNumber(open, number); err != nil {
			return false, err
		}
		if parsed, err = parseCells(parsed[:0], inner, number); err != nil {
			return false, err
		}
		arrays.mark(parsed, number)
		if err := shared.expand(parsed, number, &seen); err != nil {
			return false, err
		}

		cells = cells[:0]
		for i := range parsed {
			c := &parsed[i]
			read, err := b.readCell(c)
			if err != nil {
				return false, &format.Error{Line: number, Column: c.column, Err: format.NewError(format.ErrSyntax, "%v", err)}
			}
			if read.IsEmpty && !read.IsFormula {
				continue
			}
			for len(cells) < c.column-1 {
				cells = append(cells, workbook.Empty())
			}
			cells = append(cells, read)
			if shown := b.zeroPadded(c, read); shown != "" && b.padded[c.column-1] == "" {
				b.padded[c.column-1] = shown
			}
		}
		if len(cells) == 0 {
			return true, nil
		}
		return fn(number, cells)
	})
}

// arrays holds the areas of array formulas. Only the first cell of an area contains its formula.
type arrays []formula.Ref

// mark sets inArray on the cells of a row that lie in the area of an array formula. It must be called for the
// rows from top to bottom.
func (a *arrays) mark(cells []cell, row int) {
	*a = slices.DeleteFunc(*a, func(r formula.Ref) bool { return r.Bottom.N < row })
	for i := range cells {
		c := &cells[i]
		if c.f != nil && c.f.isArray() {
			*a = append(*a, c.f.area)
			continue
		}
		c.inArray = c.inArray || slices.ContainsFunc(*a, func(r formula.Ref) bool { return r.HasColumn(c.column) && r.HasRow(row) })
	}
}
