// Package workbook reads, writes and edits tables in spreadsheet workbooks, independently of the file format.
// It locates the table on its sheet, works out which cells and rows must change, and accounts for how
// spreadsheets treat numbers and dates. Packages xlsx and ods implement the file formats, each as a Kind.
package workbook

import (
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
)

// Cell is one of a sheet. Of a formula it has the result.
type Cell struct {
	format.SheetCell
	IsMoment  bool // it holds a date, a time or a duration, and no text that looks like one
	IsFormula bool
	Formula   string // as Excel writes it; empty in an array, whose first cell has it
	NoResult  bool   // no spreadsheet has calculated it
	IsAssumed bool   // aergo has removed the result, and the text is the value that the table had then
}

// isBlank reports whether nothing is in the cell, not even a formula.
func (c *Cell) isBlank() bool { return c.Text == "" && !c.IsFormula }

// Empty returns a cell without content.
func Empty() Cell { return Cell{SheetCell: format.SheetCell{IsEmpty: true}} }

// cellAt returns the cell of a column, from 1.
func cellAt(cells []Cell, column int) Cell {
	if column < 1 || column > len(cells) {
		return Empty()
	}
	return cells[column-1]
}

// appendSheetCells appends cells as package format takes them.
func appendSheetCells(dst []format.SheetCell, cells []Cell) []format.SheetCell {
	for i := range cells {
		dst = append(dst, cells[i].SheetCell)
	}
	return dst
}

// Row takes a row of a sheet with its number, counted from 1, and says whether more are wanted. It may change
// the cells, which are valid until it returns.
type Row = func(number int, cells []Cell) (more bool, err error)

// Sheet is one of a workbook.
type Sheet struct {
	Name   string
	Hidden bool
	Each   func(Row) error          // gives the rows that have cells
	Notes  func() ([]string, error) // on what Each has given; nil if there are none
	Tables []Table
}

// Table is one of the spreadsheet's own, as Excel's Insert > Table makes it.
type Table struct {
	Name   string
	Area   formula.Ref // with the columns' names and the totals
	Totals bool        // its last row sums up the others
}

// TitleRows is how many rows of a sheet are looked at for the columns' names.
const TitleRows = 100

// Choose returns the place of the sheet that is named, or of the only one that has the names of the key's
// columns. If none has it is the first, whose header will be missed.
func Choose(all []Sheet, opt format.Options) (int, error) {
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
	}
	if opt.Sheet != "" {
		i := slices.Index(names, opt.Sheet)
		if i < 0 {
			return 0, format.NewError(format.ErrSheet, "there is no sheet %q; the sheets are %q", opt.Sheet, names)
		}
		return i, nil
	}
	var found []int
	for i, s := range all {
		probe, err := format.NewSheet(opt)
		if err != nil {
			return 0, err
		}
		has := false
		err = s.Each(func(n int, cells []Cell) (bool, error) {
			has = has || !s.Hidden && probe.HasKey(appendSheetCells(nil, cells))
			return !has && n < TitleRows, nil
		})
		if err != nil {
			return 0, err
		}
		if has {
			found = append(found, i)
		}
	}
	switch len(found) {
	case 0:
		return 0, nil
	case 1:
		return found[0], nil
	}
	return 0, format.NewError(format.ErrSheet, "the table could be on sheet %q or on %q", names[found[0]], names[found[1]])
}

// Heading is what the first rows of a sheet have, its columns' names among them.
type Heading struct {
	Sheet string
	Texts []string
}

// Headings returns those of the sheets that are shown.
func Headings(all []Sheet) (headings []Heading, err error) {
	for _, s := range all {
		if s.Hidden {
			continue
		}
		h := Heading{Sheet: s.Name}
		err := s.Each(func(n int, cells []Cell) (bool, error) {
			for _, c := range cells {
				h.Texts = append(h.Texts, strings.TrimSpace(c.Text))
			}
			return n < TitleRows, nil
		})
		if err != nil {
			return nil, err
		}
		headings = append(headings, h)
	}
	return headings, nil
}

// LastRow returns the number of the last row with anything on it: on the sheet with a name, or on the first.
func LastRow(all []Sheet, name string) (last int, err error) {
	chosen := 0
	if name != "" {
		if chosen, err = Choose(all, format.Options{Sheet: name}); err != nil {
			return 0, err
		}
	}
	err = all[chosen].Each(func(n int, _ []Cell) (bool, error) {
		last = n
		return true, nil
	})
	return last, err
}
