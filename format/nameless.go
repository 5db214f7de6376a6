package format

import (
	"bytes"
	"slices"
	"strconv"

	"aergo/table/value"
)

// pandas and R write row names in a first column that has no name. R's write.table even omits that column's
// cell from the header.

// IndexName is the name given to an unnamed first column. A number is appended if another column has that
// name.
const IndexName = "index"

// indexName returns a name for an unnamed first column that differs from the other names.
func indexName(names []string) string {
	name := IndexName
	for n := 2; slices.Contains(names, name); n++ {
		name = IndexName + strconv.Itoa(n)
	}
	return name
}

// keyIsIndex reports whether names is a header whose unnamed first column belongs to the key. Such a header
// cannot be recognized by the key's name, so two other conditions must hold. All other columns must have
// names. And at least one name must be a known column of the table, unless the table has no known columns
// besides its key.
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

// nameIndex names the unnamed first column. It must be called before the first row is stored.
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
// it. It advances the scanner to find out. Unless the separator is a tab, the names must be quoted as R
// quotes them, since a row with a decimal comma, such as 1,8,70, also has one cell too many.
func (opt *Options) isShortHeader(s *csvScanner) bool {
	if len(opt.Found) > 0 && !opt.isKnown(IndexName) {
		return false // the table has no index column, so adding one would shift all cells
	}
	width := len(s.cells)
	quoted := !slices.ContainsFunc(s.cells, func(c cell) bool { return !c.quoted })
	if !quoted && s.comma != '\t' || len(s.cells[0].data) == 0 || width < 2 && !quoted {
		return false
	}
	names, lastUsed := map[string]bool{}, false
	for range maxTitleLines {
		if more, err := s.scan(); !more || err != nil || s.unended && len(names) > 1 { // the sample may end in a row
			break
		}
		name := s.cells[0]
		if len(s.cells) != width+1 || quoted && !name.quoted || len(name.data) == 0 || names[string(name.data)] {
			return false
		}
		names[string(name.data)], lastUsed = true, lastUsed || len(bytes.TrimSpace(s.cells[width].data)) > 0
	}
	// A title line above a two-column table looks like a header with a single name. So such a header is
	// accepted only if a row is named 1, like the first row in a file that the language R writes.
	return lastUsed && (len(names) > 1 || quoted) && (width > 1 || names["1"])
}
