package format

import (
	"bytes"
	"slices"
	"strconv"

	"aergo/table/value"
)

// pandas and R write the names of rows in a first column that has no name itself. R's write.table even leaves
// its cell out of the header.

// IndexName is what such a column is called, with a number behind it if another column has that name.
const IndexName = "index"

// indexName returns the name for a nameless first column beside others.
func indexName(names []string) string {
	name := IndexName
	for n := 2; slices.Contains(names, name); n++ {
		name = IndexName + strconv.Itoa(n)
	}
	return name
}

// keyIsIndex reports whether names are a header whose first column has no name and is one of the key. As
// nothing in it is called like the key, it has to look like a header: all other columns have names, and the
// table knows one.
func (opt *Options) keyIsIndex(names []string) bool {
	if len(names) < 2 || names[0] != "" || slices.Contains(names[1:], "") || !slices.Contains(opt.Key, indexName(names)) {
		return false
	}
	others := 0
	for _, known := range []map[string]value.Type{opt.Types, opt.Found} {
		for name := range known {
			if slices.Contains(names, name) {
				return true
			} else if !slices.Contains(opt.Key, name) {
				others++
			}
		}
	}
	return others == 0
}

// nameIndex gives the first column a name, before the first row is kept.
func (c *csvReader) nameIndex() error {
	names := c.scanner.names
	names[0], c.nameless = indexName(names), c.nameless[1:]
	c.dialect.Nameless = names[0]
	if _, known := c.opt.Found[names[0]]; !known && !c.opt.AnyCase {
		c.addNote("the first column has no name, so it was named %q", names[0])
	}
	return c.orderCells(names)
}

// isShortHeader reports whether the scanner's record is a header that lacks the first cell of the rows below
// it, and reads on to find out. But for tabs, R's quotes must show it, since 1,8,70 has one cell too many as
// well.
func (opt *Options) isShortHeader(s *csvScanner) bool {
	_, isStated := opt.Types[IndexName]
	if _, isFound := opt.Found[IndexName]; len(opt.Found) > 0 && !isFound && !isStated {
		return false // the table has no such column: its cells would all move by one
	}
	width := len(s.cells)
	quoted := !slices.ContainsFunc(s.cells, func(c cell) bool { return !c.quoted })
	if !quoted && s.comma != '\t' || len(s.cells[0].data) == 0 || width < 2 && !quoted {
		return false
	}
	names, lastUsed := map[string]bool{}, false
	for range maxTitleLines {
		if more, err := s.scan(); !more || err != nil || s.unended && len(names) > 1 { // the sample may end within a row
			break
		}
		name := s.cells[0]
		if len(s.cells) != width+1 || quoted && !name.quoted || len(name.data) == 0 || names[string(name.data)] {
			return false
		}
		names[string(name.data)], lastUsed = true, lastUsed || len(bytes.TrimSpace(s.cells[width].data)) > 0
	}
	// A title above a table of two columns looks the same, but for the numbers of R's rows.
	return lastUsed && (len(names) > 1 || quoted) && (width > 1 || names["1"])
}
