package sheet

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/ops/display"
	"aergo/ops/fulltext"
	"aergo/ops/plumbing"
	"aergo/table/value"
)

// View selects the rows that a sheet shows, and their order. The zero value shows all rows, in the order of
// the table's working file if that is shared, and otherwise by key.
type View struct {
	Sort       string // the column to sort by; empty cells come last
	Descending bool
	Filters    []Filter // a row must match all of them
	Search     string   // text to find in any cell, ignoring case and accents
	Formatted  bool     // applies to the texts of the filters, as in Edit

	searched [2]string // if set, Search looks only in these columns
}

// Filter is a condition on a column.
type Filter struct {
	Column string `json:"column"`
	Is     string `json:"is"` // contains, lacks, =, !=, <, <=, >, >=, empty or filled
	Text   string `json:"text,omitempty"`
}

// maxFilters limits the number of filters in a view.
const maxFilters = 20

// showsAllByKey reports whether a view has all rows, in the order of their keys.
func (g *grid) showsAllByKey(v View) bool {
	return g.fileOrder == nil && v.Sort == "" && len(v.Filters) == 0 && v.Search == ""
}

// rowFilter selects the rows that match a sheet's search words and value filters. It is not safe for
// concurrent use.
type rowFilter struct {
	columns []*Column
	reads   []bool // for each column, whether a test reads it
	words   []wordTest
	tests   []valueTest

	text  []byte
	found []bool
}

// wordTest is a filter on rows. It looks for a word, in lower case and without accents, in the given columns.
// If want is true, a row passes if any of the columns contains the word, and otherwise if none does.
type wordTest struct {
	columns []int
	word    []byte
	want    bool
}

// valueTest is a condition on a column's value other than a word search.
type valueTest struct {
	column int
	passes func(enc []byte) bool
}

func (g *grid) newRowFilter(v View) (*rowFilter, error) {
	if len(v.Filters) > maxFilters {
		return nil, userError{plumbing.ErrTooLarge, fmt.Sprintf("a table can have at most %d filters", maxFilters), "use a query for more"}
	}

	rf := &rowFilter{columns: g.columns, reads: make([]bool, len(g.columns))}
	for _, f := range v.Filters {
		c, err := g.column(f.Column)
		if err != nil {
			return nil, err
		}
		at := slices.Index(g.columns, c)
		rf.reads[at] = true
		if f.Is == "contains" || f.Is == "lacks" {
			rf.words = append(rf.words, wordTest{[]int{at}, fulltext.AppendFolded(nil, []byte(f.Text)), f.Is == "contains"})
			continue
		}
		passes, err := rf.filterPredicate(c, f, v.Formatted)
		if err != nil {
			return nil, err
		}
		rf.tests = append(rf.tests, valueTest{at, passes})
	}

	search := wordTest{word: fulltext.AppendFolded(nil, []byte(v.Search)), want: true}
	if len(search.word) > 0 {
		for i, c := range g.columns {
			if v.searched[0] == "" || slices.Contains(v.searched[:], c.Name) {
				search.columns, rf.reads[i] = append(search.columns, i), true
			}
		}
		rf.words = append(rf.words, search)
	}
	return rf, nil
}

// matches reports whether a row meets all column conditions and word searches of the sheet's filter.
func (rf *rowFilter) matches(tuple []byte, values [][]byte) bool {
	s := newSegment(len(values))
	rf.appendRow(s, tuple, values)
	return len(rf.selectRows(nil, s)) > 0
}

// appendRow adds a row to a segment, with the columns that the filter reads.
func (rf *rowFilter) appendRow(s *segment, tuple []byte, values [][]byte) {
	s.keys.Append(tuple)
	for i, enc := range values {
		if rf.reads[i] {
			s.values[i].Append(enc)
			s.texts[i] = append(rf.appendSearchText(s.texts[i], rf.columns[i], tuple, enc), cellEnd)
		}
	}
}

// selectRows appends the positions of the rows in s that pass the filter.
func (rf *rowFilter) selectRows(rows []int, s *segment) []int {
	for row := range s.keys.Len() {
		rows = append(rows, row)
	}
	for _, t := range rf.words {
		rf.found = append(rf.found[:0], make([]bool, s.keys.Len())...)
		for _, column := range t.columns {
			s.find(rf.found, column, t.word)
		}
		rows = slices.DeleteFunc(rows, func(row int) bool { return rf.found[row] != t.want })
	}
	for _, t := range rf.tests {
		rows = slices.DeleteFunc(rows, func(row int) bool { return !t.passes(s.values[t.column].At(row)) })
	}
	return rows
}

// These separator bytes cannot occur in the case-folded text that is searched, which is valid UTF-8. So no
// search word matches across them.
const (
	textSeparator = 0xfe
	cellEnd       = 0xff
)

// appendSearchText appends the texts of a cell that a search examines, in case-folded form: the cell's
// unformatted value, and its formatted value.
func (rf *rowFilter) appendSearchText(dst []byte, c *Column, tuple, enc []byte) []byte {
	if !c.hasFormats {
		if value.IsNumber(enc) {
			return value.AppendPlain(dst, enc)
		}
		if text, ok := value.AsText(enc); ok {
			return fulltext.AppendFolded(dst, text)
		}
	}

	f := c.formats.Format(tuple)
	rf.text = f.AppendText(rf.text[:0], enc)
	dst = fulltext.AppendFolded(dst, rf.text)
	if f.IsPlain() {
		return dst
	}
	rf.text = f.AppendShown(rf.text[:0], enc)
	return fulltext.AppendFolded(append(dst, textSeparator), rf.text)
}

func (rf *rowFilter) filterPredicate(c *Column, f Filter, isFormatted bool) (func(enc []byte) bool, error) {
	if f.Is == "empty" || f.Is == "filled" {
		return func(enc []byte) bool { return isEmpty(enc) == (f.Is == "empty") }, nil
	}

	holds, known := map[string][3]bool{ // results for a cell that is less, equal, greater
		"=": {false, true, false}, "!=": {true, false, true},
		"<": {true, false, false}, "<=": {true, true, false}, ">": {false, false, true}, ">=": {false, true, true},
	}[f.Is]
	if !known {
		return nil, userErrorf("use contains, lacks, =, !=, <, <=, >, >=, empty or filled", "unknown filter %.40q", f.Is)
	}
	parse := c.parse
	if f.Is != "=" && f.Is != "!=" { // a text among numbers has no order
		parse = c.parseTyped
	}
	with, err := parse(c.typingFormat(nil, isFormatted), f.Text, nil)
	if err != nil {
		return nil, err
	}

	bound := rf.appendRank(nil, c, with)
	var rank []byte
	return func(enc []byte) bool {
		rank = rf.appendRank(rank[:0], c, enc)
		if rank[0] != bound[0] { // an empty cell, or a text among numbers, is neither less nor greater
			return f.Is == "!="
		}
		return holds[bytes.Compare(rank, bound)+1]
	}, nil
}

func isEmpty(enc []byte) bool {
	return display.IsBlank(enc) || len(enc) == 1 && value.KindOf(enc) == value.KindText
}
