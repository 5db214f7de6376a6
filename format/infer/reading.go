package infer

import (
	"fmt"
	"strings"

	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/words"
	"aergo/table/value"
)

// CellParser converts the cells of a column to values. The zero value expects the cells to be written as
// [value.AppendPlain] writes values, without any locale's formatting.
type CellParser struct {
	Type  value.Type
	Way   locale.Notation
	Dates locale.DateParser
	// Unit is the currency of the column. An amount in another currency does not fit.
	Unit string
	// Exact is set if a number that [value.IsDecimal] accepts, such as -1.234, is taken literally, whatever
	// the column's decimal mark. Either is set if a decimal point is also accepted in a column with decimal
	// commas.
	Exact, Either bool
	// Canonical is set if every cell is blank or a date in canonical form.
	Canonical bool
	// Lenient is set if a cell that does not fit the type is kept as a text (an exception) instead of being
	// refused. Blanks is set if a cell of only spaces is null.
	Lenient, Blanks bool
}

// IsCanonical reports whether a cell is known to be a date in its canonical form.
func (r *CellParser) IsCanonical(cell []byte) bool { return r.Canonical && !isBlank(cell) }

// AppendPlain appends a cell's value in locale-independent notation, such as 1234.5 or an ISO date. It
// reports whether the cell could be converted.
func (r *CellParser) AppendPlain(dst, cell []byte) ([]byte, bool) {
	switch {
	case r.Type.IsDate() && !r.IsCanonical(cell):
		return r.Dates.AppendISO(dst, cell)
	case r.Way != locale.Point && r.Way != locale.Comma:
		return r.Way.AppendPlain(dst, cell)
	case (r.Exact || r.Way == locale.Point) && value.IsDecimal(cell):
		return append(dst, cell...), true
	}
	n, ok := locale.ReadNumeral(cell, r.Way.Mark())
	if !ok && r.Either {
		n, ok = locale.ReadNumeral(cell, '.')
	}
	if !ok || n.Unit != "" && n.Unit != r.Unit && !n.Dash {
		return dst, false
	}
	return n.AppendPlain(dst), true
}

// IsNothing reports whether a cell that AppendPlain cannot convert stands for null, because it is blank or a
// spreadsheet error.
func (r *CellParser) IsNothing(cell []byte) bool {
	return r.Blanks && (isBlank(cell) || locale.IsError(cell))
}

// CellList counts cells, and keeps the first few for a note.
type CellList struct {
	n     int
	first []locale.Cell
	gaps  int // number of cells equal to the first, if that is a placeholder like n/a
}

// Add counts a cell. It does not retain the slice.
func (l *CellList) Add(line int, cell []byte) {
	const named = 3
	l.n++
	if l.n <= named {
		l.first = append(l.first, locale.Cell{Line: line, Text: string(cell)})
	}
	if string(cell) == l.first[0].Text && locale.IsGap(cell) {
		l.gaps++
	}
}

// Len returns how many cells were counted.
func (l *CellList) Len() int { return l.n }

// String names the cells: "n/a" on line 3, "?" on line 9, "?" on line 12 and 2 more.
func (l *CellList) String() string {
	names := lists.Map(l.first, func(c locale.Cell) string { return fmt.Sprintf("%s on line %d", quoteCell(c.Text), c.Line) })
	if l.n > len(names) {
		names = append(names, fmt.Sprintf("%d more", l.n-len(names)))
	}
	return words.Join(names, "and")
}

// AsExceptions returns a note that the cells are exceptions in a column of type t.
func (l *CellList) AsExceptions(name string, t value.Type) string {
	if l.n == 1 {
		return fmt.Sprintf("%s: %s is not of type %v, and is kept as an exception", name, l, t)
	}
	advice := ""
	if l.gaps == l.n {
		advice = "; to read them as empty, clear these cells, or use aergo import --null " + hint.Quote(l.first[0].Text)
	}
	return fmt.Sprintf("%s: %s are not of type %v, and are kept as exceptions%s", name, l, t, advice)
}

// AsErrors returns a note that the cells are spreadsheet errors.
func (l *CellList) AsErrors(name string) string {
	if l.n == 1 {
		return fmt.Sprintf("%s: %s is a spreadsheet error, and is read as empty", name, l)
	}
	return fmt.Sprintf("%s: %s are spreadsheet errors, and are read as empty", name, l)
}

// quoteCell returns a cell for a message: in quotes, and cut if it is long.
func quoteCell(cell string) string {
	const most = 58
	if text := fmt.Sprintf("%.*q", most, cell); len([]rune(cell)) > most {
		return strings.TrimSuffix(text, `"`) + "..."
	}
	return fmt.Sprintf("%q", cell)
}
