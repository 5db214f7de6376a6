package format

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"aergo/format/arena"
	"aergo/table"
	"aergo/table/value"
)

// With Options.Lenient, cells under an empty heading or beyond the last heading belong to the columns
// "unnamed 1", "unnamed 2" and so on. The number counts only such positions, so it stays when named columns
// come and go. A file has such a column if it has a value there, or if its table has the column. On a
// sheet, whose columns aergo never moves, the number is that of the sheet's column.

const unnamedPrefix = "unnamed "

func unnamed(number int) string { return unnamedPrefix + strconv.Itoa(number) }

// UnnamedNumber returns the number in the name of a column without a heading, and 0 for other names.
func UnnamedNumber(name string) int {
	digits, ok := strings.CutPrefix(name, unnamedPrefix)
	if !ok {
		return 0
	}
	if n, err := strconv.Atoi(digits); err == nil && n > 0 && n < table.MaxFields && unnamed(n) == name {
		return n
	}
	return 0
}

// IsUnnamed reports whether a column's name is one that stands for a missing heading.
func IsUnnamed(name string) bool { return UnnamedNumber(name) > 0 }

// isKnown reports whether the table already has a column.
func (opt *Options) isKnown(name string) bool {
	_, isFound := opt.Found[name]
	_, isStated := opt.Types[name]
	return isFound || isStated
}

// addKnownUnnamed adds the table's columns without headings, whether or not the file has values in them.
func (c *csvReader) addKnownUnnamed() error {
	most := 0
	for _, types := range []map[string]value.Type{c.opt.Types, c.opt.Found} {
		for name := range types {
			most = max(most, UnnamedNumber(name))
		}
	}
	if most == 0 {
		return nil
	}
	return c.addUnnamed(c.width+most, func(_ int, name string) bool { return c.opt.isKnown(name) })
}

// fitLeniently gives every value of the current record a column, and every column a cell.
func (c *csvReader) fitLeniently() error {
	s := c.scanner
	if !s.isSheet && bytes.HasPrefix(s.cells[0].data, []byte("<<<<<<< ")) {
		return &Error{Line: s.line, Err: NewError(ErrSyntax, "this line marks an unresolved conflict of git")}
	}
	hasValue := func(i int) bool { return i < len(s.cells) && !s.cells[i].isBlank() }
	if len(s.cells) > c.width || slices.ContainsFunc(c.nameless, hasValue) {
		if err := c.addUnnamed(max(len(s.cells), c.width), func(i int, _ string) bool { return hasValue(i) }); err != nil {
			return err
		}
	}
	return c.padRow()
}

// addUnnamed makes columns of the wanted positions without a heading, among the first width positions.
func (c *csvReader) addUnnamed(width int, isWanted func(position int, name string) bool) error {
	if err := c.scanner.checkWidth(width); err != nil {
		return err
	}
	names := append(slices.Clone(c.scanner.names), make([]string, width-c.width)...)
	taken, number, index := map[string]bool{}, 0, indexName(c.headings)
	for _, name := range c.headings {
		taken[name] = true
	}
	for i := range names {
		if i < len(c.headings) && c.headings[i] != "" {
			continue
		}
		name := index
		if c.scanner.isSheet {
			number = max(number, i)
		}
		for isTaken := i > 0; isTaken; isTaken = taken[name] {
			number++
			name = unnamed(number)
		}
		if names[i] != "" || !isWanted(i, name) {
			continue
		}
		names[i], c.width = name, max(c.width, i+1)
		if i == 0 {
			c.dialect.Nameless = name
		}
		if !c.opt.isKnown(name) {
			c.addNote("column %d has no name, but a value on line %d, so it was named %q", i+1, c.scanner.line, name)
		}
	}

	c.scanner.names, c.nameless = names[:c.width], nil
	for i, name := range c.scanner.names {
		if name == "" {
			c.nameless = append(c.nameless, i)
		}
	}
	return c.widenRows()
}

// widenRows rebuilds the table with the columns that the scanner names now. The new cells are empty.
func (c *csvReader) widenRows() error {
	old, observed := c.t, c.observed
	if err := c.orderCells(c.scanner.names); err != nil {
		return err
	}
	if err := c.padding.Add(int64(old.Len())*int64(len(c.t.columns)), 0); err != nil {
		return err
	}
	isOld, next := make([]bool, len(c.t.columns)), 0
	for i, column := range c.t.columns {
		if next < len(old.columns) && old.columns[next].Name == column.Name {
			isOld[i], c.observed[i] = true, observed[next]
			next++
		}
	}

	var row []byte
	for _, start := range old.rows.Starts {
		line, rest := arena.TakeLine(old.rows.At(start))
		row = arena.AppendLine(row[:0], line)
		for _, wasThere := range isOld {
			data, isNull := []byte(nil), true
			if wasThere {
				data, isNull, rest = arena.TakeCell(rest)
			}
			row = arena.AppendCell(row, data, isNull)
		}
		c.t.rows.Commit(append(c.t.rows.Reserve(len(row)), row...))
	}
	return nil
}
