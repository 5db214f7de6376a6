package sheet

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/ops/columnar"
	"aergo/ops/fulltext"
	"aergo/ops/plumbing"
	"aergo/table/value"
)

// View says which rows a sheet shows, in which order. The zero value is all of them, by key.
type View struct {
	Sort       string // a column; empty cells come last
	Descending bool
	Filters    []Filter // which all hold
	Search     string   // in any cell as it is shown, whatever its capitals and accents
}

// Filter is a condition on a column.
type Filter struct {
	Column string `json:"column"`
	Is     string `json:"is"` // contains, lacks, =, !=, <, <=, >, >=, empty or filled
	Text   string `json:"text,omitempty"`
}

// maxFilters bounds those of a view.
const maxFilters = 20

func (v View) hasFilter() bool { return len(v.Filters) > 0 || v.Search != "" }

// rowFilter says which rows a view has. It is for one goroutine.
type rowFilter struct {
	columns      []*Column
	reads        []bool // for each column, whether a test looks at it
	tests        []func(values [][]byte) bool
	text, folded []byte
}

func (g *grid) newRowFilter(v View) (*rowFilter, error) {
	if len(v.Filters) > maxFilters {
		return nil, userError{plumbing.ErrTooLarge, fmt.Sprintf("a sheet takes at most %d filters", maxFilters), "aergo sql takes more"}
	}

	ch := &rowFilter{columns: g.columns, reads: make([]bool, len(g.columns))}
	for _, f := range v.Filters {
		c, err := g.column(f.Column)
		if err != nil {
			return nil, err
		}
		test, err := ch.filterPredicate(c, f)
		if err != nil {
			return nil, err
		}
		at := slices.Index(g.columns, c)
		ch.reads[at] = true
		ch.tests = append(ch.tests, func(values [][]byte) bool { return test(values[at]) })
	}

	if word := fulltext.AppendFolded(nil, []byte(v.Search)); len(word) > 0 {
		ch.tests = append(ch.tests, ch.searchPredicate(word))
	}
	return ch, nil
}

// searchPredicate returns the test for a word in any cell. It formats no number or date whose notation cannot
// spell the word.
func (rf *rowFilter) searchPredicate(word []byte) func(values [][]byte) bool {
	spells := make([]bool, len(rf.columns))
	for i, c := range rf.columns {
		letters := fulltext.AppendFolded(nil, fmt.Append([]byte("0123456789+-.: amptzuc"), c.written))
		spells[i] = !bytes.ContainsFunc(word, func(r rune) bool { return !bytes.ContainsRune(letters, r) })
		rf.reads[i] = true
	}

	return func(values [][]byte) bool {
		for i, c := range rf.columns {
			text, isText := value.AsText(values[i])
			switch {
			case spells[i] || !isText && !value.IsNumber(values[i]):
				rf.foldedText(c, values[i])
			case isText:
				rf.folded = fulltext.AppendFolded(rf.folded[:0], text)
			default:
				continue
			}
			if bytes.Contains(rf.folded, word) {
				return true
			}
		}
		return false
	}
}

func (rf *rowFilter) matches(values [][]byte) bool {
	for _, test := range rf.tests {
		if !test(values) {
			return false
		}
	}
	return true
}

// foldedText returns the folded text of a cell, which is valid until the next call.
func (rf *rowFilter) foldedText(c *Column, enc []byte) []byte {
	rf.text = c.appendText(rf.text[:0], enc)
	rf.folded = fulltext.AppendFolded(rf.folded[:0], rf.text)
	return rf.folded
}

func (rf *rowFilter) filterPredicate(c *Column, f Filter) (func(enc []byte) bool, error) {
	word := fulltext.AppendFolded(nil, []byte(f.Text))
	switch f.Is {
	case "contains", "lacks":
		return func(enc []byte) bool { return bytes.Contains(rf.foldedText(c, enc), word) == (f.Is == "contains") }, nil
	case "empty", "filled":
		return func(enc []byte) bool { return isEmpty(enc) == (f.Is == "empty") }, nil
	}

	holds, known := map[string][3]bool{ // if the cell is less, equal, greater
		"=": {false, true, false}, "!=": {true, false, true},
		"<": {true, false, false}, "<=": {true, true, false}, ">": {false, false, true}, ">=": {false, true, true},
	}[f.Is]
	if !known {
		return nil, userErrorf("a filter is contains, lacks, =, !=, <, <=, >, >=, empty or filled", "no filter is %.40q", f.Is)
	}
	with, err := c.parse(f.Text, nil)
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
	text, isText := value.AsText(enc)
	return isBlank(enc) || isText && len(text) == 0
}

// The first byte of a rank.
const (
	rankOrdered = iota // numbers and dates
	rankText
	rankEmpty
)

// appendRank appends bytes that sort as people expect of a value: numbers by amount, dates by time, texts in
// either case.
func (rf *rowFilter) appendRank(dst []byte, c *Column, enc []byte) []byte {
	t := c.stated.Type
	switch {
	case isEmpty(enc):
		return append(dst, rankEmpty)
	case value.IsNumber(enc) && t != value.TypeText:
		return (&columnar.Field{Type: value.TypeDecimal}).AppendKey(append(dst, rankOrdered), enc)
	case t.IsDate() && t.Fits(enc):
		return (&columnar.Field{Type: t}).AppendKey(append(dst, rankOrdered), enc)
	}
	return append(append(dst, rankText), rf.foldedText(c, enc)...)
}
