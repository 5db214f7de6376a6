// Package workbook reads, writes and edits tables in spreadsheet workbooks, independently of the file format.
// It locates the table on its sheet, works out which cells and rows must change, and accounts for how
// spreadsheets treat numbers and dates. Packages xlsx and ods implement the file formats, each as a Kind.
package workbook

import (
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
)

// Cell is a cell of a sheet. For a formula, it holds the stored result.
type Cell struct {
	format.SheetCell
	IsMoment  bool // a native date, time or duration, not text that looks like one
	IsFormula bool
	Formula   string // in Excel's syntax; empty in all but the first cell of an array
	NoResult  bool   // no spreadsheet has calculated the formula
	IsAssumed bool   // aergo removed the result; Text is the table's value at that time
}

// isBlank reports whether nothing is in the cell, not even a formula.
func (c *Cell) isBlank() bool { return c.Text == "" && !c.IsFormula }

// Empty returns a cell without content.
func Empty() Cell { return Cell{SheetCell: format.SheetCell{IsEmpty: true}} }

// cellAt returns the cell in the given column of a row. Columns are counted from 1.
func cellAt(cells []Cell, column int) Cell {
	if column < 1 || column > len(cells) {
		return Empty()
	}
	return cells[column-1]
}

// appendSheetCells appends the format.SheetCell of each cell to dst.
func appendSheetCells(dst []format.SheetCell, cells []Cell) []format.SheetCell {
	for i := range cells {
		dst = append(dst, cells[i].SheetCell)
		dst[len(dst)-1].IsResult = cells[i].IsFormula
	}
	return dst
}

// Row is a callback that receives a row of a sheet with its number, counted from 1, and returns false to stop
// the iteration. It may modify the cells, which are valid only during the call.
type Row = func(number int, cells []Cell) (more bool, err error)

// Sheet is a sheet of a workbook.
type Sheet struct {
	Name   string
	Hidden bool
	Each   func(Row) error          // iterates over the rows that have cells
	Notes  func() ([]string, error) // returns notes on the cells that Each read; may be nil
	Tables []Table

	HiddenLines func() ([]HiddenLines, error)
}

// Table is a native spreadsheet table, as created by Excel's Insert > Table.
type Table struct {
	Name     string
	Area     formula.Ref // includes the header and totals rows
	NoHeader bool        // the first row has no names
	Totals   bool        // the last row is a totals row
}

func (t Table) cells() int {
	return (t.Area.Right.N - t.Area.Left.N + 1) * (t.Area.Bottom.N - t.Area.Top.N + 1)
}

// declaredHeader returns the header row of the largest native table that begins within TitleRows, or 0.
func (s Sheet) declaredHeader() (row int) {
	most := 0
	for _, t := range s.Tables {
		if t.cells() > most && !t.NoHeader && t.Area.Top.N <= TitleRows {
			row, most = t.Area.Top.N, t.cells()
		}
	}
	return row
}

func trimmedTexts(cells []Cell) []string {
	return lists.Map(cells, func(c Cell) string { return strings.TrimSpace(c.Text) })
}

// TitleRows is the number of leading rows of a sheet that are searched for the header.
const TitleRows = 100

// Choose returns the index of the sheet that opt names or, if it names none, of the only visible sheet that
// has the key columns. If no sheet has them, Choose returns 0, and reading that sheet will report the missing
// header.
func Choose(all []Sheet, opt format.Options) (int, error) {
	names := sheetNames(all)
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

// Heading holds the texts in the first rows of a sheet, which include the column names.
type Heading struct {
	Sheet string
	Texts []string
}

// Headings returns the Heading of each visible sheet.
func Headings(all []Sheet) (headings []Heading, err error) {
	for _, s := range all {
		if s.Hidden {
			continue
		}
		h := Heading{Sheet: s.Name}
		err := s.Each(func(n int, cells []Cell) (bool, error) {
			h.Texts = append(h.Texts, trimmedTexts(cells)...)
			return n < TitleRows, nil
		})
		if err != nil {
			return nil, err
		}
		headings = append(headings, h)
	}
	return headings, nil
}

// LastRow returns the number of the last non-empty row of the named sheet, or of the first sheet if name is
// empty.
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

// List is a drop-down list that a workbook offers in some cells of a sheet.
type List struct {
	Areas    []formula.Ref // the cells that offer it
	Values   []string      // if the list states them
	Source   string        // otherwise the formula that names their cells, in Excel's syntax
	IsStrict bool          // a spreadsheet refuses other values
}
