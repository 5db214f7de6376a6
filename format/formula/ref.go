// Package formula finds the cell references in spreadsheet formulas, and adjusts them when rows are inserted
// or deleted. It neither reads files nor evaluates formulas.
package formula

import (
	"strconv"
	"strings"
)

// The maximum size of a sheet.
const (
	MaxColumns = 16384
	MaxRows    = 1048576
)

// Line is a row or a column of a reference.
type Line struct {
	N     int  // from 1; 0 if unspecified, like the rows of A:C
	Fixed bool // written with $, so it does not change when the formula is copied
}

// Ref is a reference to a cell, or to a rectangle of cells.
type Ref struct {
	Sheet                    string // empty for the formula's own sheet
	Left, Top, Right, Bottom Line
	IsRange                  bool // written with a colon
}

// Cell returns the reference to a cell.
func Cell(column, row int) Ref {
	return Ref{Left: Line{N: column}, Top: Line{N: row}, Right: Line{N: column}, Bottom: Line{N: row}}
}

// Parse reads a reference without a sheet, such as C7, $A$1:B9, A:C or 2:5.
func Parse(text string) (r Ref, ok bool) {
	from, to, isRange := strings.Cut(text, ":")
	if !isRange {
		to = from
	}
	r.IsRange = isRange
	var okTo bool
	r.Left, r.Top, ok = parseCorner(from)
	r.Right, r.Bottom, okTo = parseCorner(to)
	r = r.normalize()
	alike := (r.Left.N == 0) == (r.Right.N == 0) && (r.Top.N == 0) == (r.Bottom.N == 0)
	return r, ok && okTo && alike && (isRange || r.Left.N > 0 && r.Top.N > 0)
}

func parseCorner(text string) (column, row Line, ok bool) {
	rest, fixed := strings.CutPrefix(text, "$")
	for ; rest != "" && rest[0]|0x20 >= 'a' && rest[0]|0x20 <= 'z' && column.N <= MaxColumns; rest = rest[1:] {
		column.N = column.N*26 + int(rest[0]|0x20-'a') + 1
	}
	if column.N > 0 {
		column.Fixed = fixed
		rest, fixed = strings.CutPrefix(rest, "$")
	}
	for ; rest != "" && rest[0] >= '0' && rest[0] <= '9' && row.N <= MaxRows; rest = rest[1:] {
		row.N = row.N*10 + int(rest[0]-'0')
		if row.N == 0 {
			return column, row, false
		}
	}
	row.Fixed = fixed
	return column, row, rest == "" && column.N+row.N > 0 && column.N <= MaxColumns && row.N <= MaxRows && (row.N > 0 || !fixed)
}

// Invalid replaces a reference to cells that do not exist.
const Invalid = "#REF!"

// String returns the reference without its sheet.
func (r Ref) String() string {
	switch {
	case r.IsEmpty():
		return Invalid
	case r.IsRange || r.Top.N != r.Bottom.N || r.Left.N != r.Right.N:
		return corner(r.Left, r.Top) + ":" + corner(r.Right, r.Bottom)
	}
	return corner(r.Left, r.Top)
}

func corner(column, row Line) string {
	text := ColumnName(column.N)
	if column.Fixed {
		text = "$" + text
	}
	if row.Fixed {
		text += "$"
	}
	if row.N > 0 {
		text += strconv.Itoa(row.N)
	}
	return text
}

// ColumnName returns the letters of a column, which is counted from 1.
func ColumnName(column int) string {
	name := ""
	for ; column > 0; column = (column - 1) / 26 {
		name = string(rune('A'+(column-1)%26)) + name
	}
	return name
}

// IsEmpty reports whether the reference no longer covers any cell.
func (r Ref) IsEmpty() bool {
	return r.Bottom.N < r.Top.N || r.Top.N < 0 || r.Left.N < 0 || r.Right.N < r.Left.N
}

// HasColumn reports whether a column lies in the reference.
func (r Ref) HasColumn(n int) bool { return r.Left.N == 0 || r.Left.N <= n && n <= r.Right.N }

// HasRow reports whether a row lies in the reference.
func (r Ref) HasRow(n int) bool { return r.Top.N == 0 || r.Top.N <= n && n <= r.Bottom.N }

// Copied returns the reference as it is in a formula that has been copied some cells to the right and down.
func (r Ref) Copied(right, down int) Ref {
	r.Left, r.Right = r.Left.shift(right, MaxColumns), r.Right.shift(right, MaxColumns)
	r.Top, r.Bottom = r.Top.shift(down, MaxRows), r.Bottom.shift(down, MaxRows)
	return r.normalize()
}

// normalize returns r with its corners in order, so that Left <= Right and Top <= Bottom.
func (r Ref) normalize() Ref {
	if r.Left.N > r.Right.N {
		r.Left, r.Right = r.Right, r.Left
	}
	if r.Top.N > r.Bottom.N {
		r.Top, r.Bottom = r.Bottom, r.Top
	}
	return r
}

// shift moves the row or column l by the given amount, but not beyond limit. An absolute row or column, such
// as $A, does not move. N becomes -1 if l would be above or left of the sheet.
func (l Line) shift(by, limit int) Line {
	if !l.Fixed && l.N > 0 {
		l.N = min(l.N+by, limit)
		if l.N < 1 {
			l.N = -1
		}
	}
	return l
}
