package format

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"aergo/table/value"
)

// ColumnNames returns the column names for the cells of a header. A cell that is a valid name is unchanged.
// In other cells a line break becomes a space, a lone backslash is doubled, and a very long text is cut. A
// repeated name gets a number, as in "price (2)". Empty cells stay empty.
func ColumnNames(cells []string) []string {
	names, taken := make([]string, len(cells)), map[string]bool{}
	for i, cell := range cells {
		names[i] = validName(cell)
		taken[names[i]] = true
	}

	uses := map[string]int{}
	for i, name := range names {
		uses[name]++
		if name == "" || uses[name] == 1 {
			continue
		}
		for taken[numberedName(name, uses[name])] {
			uses[name]++
		}
		names[i] = numberedName(name, uses[name])
		taken[names[i]] = true
	}
	return names
}

// maxNameBytes is the maximum length of a column's name. It leaves room for the prefix "col.", which a schema
// puts before the name.
const maxNameBytes = value.MaxNameBytes - len("col.")

func validName(cell string) string {
	if cell == "" || value.CheckName(cell) == nil && len(cell) <= maxNameBytes {
		return cell
	}
	name := strings.Join(strings.FieldsFunc(cell, func(r rune) bool { return unicode.IsControl(r) || r == ' ' }), " ")
	if short := cutName(name, ""); value.CheckName(short) == nil {
		return short
	}
	return cutName(strings.ReplaceAll(name, `\`, `\\`), "")
}

func numberedName(name string, n int) string { return cutName(name, " ("+strconv.Itoa(n)+")") }

// cutName returns a name with a suffix, shortened if the two are too long for a column.
func cutName(name, suffix string) string {
	const ellipsis = "…"
	if len(name)+len(suffix) <= maxNameBytes {
		return name + suffix
	}
	kept := strings.ToValidUTF8(name[:maxNameBytes-len(suffix)-len(ellipsis)], "")
	return strings.TrimRight(kept, `\ `) + ellipsis + suffix
}

// KeepingNumbers returns s with extra renames, so that columns of t whose names were numbered as duplicates
// keep these names. A header cell "price" is read as the column "price (2)" only while another "price"
// precedes it. If that earlier column is dropped or renamed, the header must spell out the full name.
func (s Shape) KeepingNumbers(t *Table) Shape {
	names := map[string]string{}
	maps.Copy(names, s.Names)
	for _, c := range t.columns {
		at := strings.LastIndex(c.Name, " (")
		if at < 0 || names[c.Name] != "" || slices.Contains(s.Drop, c.Name) {
			continue
		}
		isSibling := func(other Column) bool {
			isGoing := s.Names[other.Name] != "" || slices.Contains(s.Drop, other.Name)
			return isGoing && other.Position < c.Position && strings.HasPrefix(other.Name, strings.TrimSuffix(c.Name[:at], "…"))
		}
		if slices.ContainsFunc(t.columns, isSibling) {
			names[c.Name] = c.Name
		}
	}
	s.Names = names
	return s
}

// noteNewNames adds a note for each new column whose name differs from its header cell.
func (c *csvReader) noteNewNames(cells []string) {
	for i, name := range ColumnNames(cells) {
		if name != cells[i] && !c.opt.isKnown(name) {
			c.addNote("column %d was renamed to %q, since column names must be short, unique and on one line", i+1, name)
		}
	}
}
