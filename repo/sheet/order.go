package sheet

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"aergo/contract/value"
	"aergo/repo/columnar"
	"aergo/repo/fulltext"
	"aergo/repo/plumbing"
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

// Limits of a view.
const (
	maxFilters    = 20
	maxSortBytes  = 256       // of a text, by which it is sorted
	maxOrderBytes = 256 << 20 // of the keys of its rows, and of what they are sorted by
)

func (v View) chooses() bool { return len(v.Filters) > 0 || v.Search != "" }

// chooser says which rows a view has. It is for one goroutine.
type chooser struct {
	columns      []*Column
	tests        []func(values [][]byte) bool
	text, folded []byte
}

func (g *grid) chooser(v View) (*chooser, error) {
	if len(v.Filters) > maxFilters {
		return nil, refusal{plumbing.ErrTooLarge, fmt.Sprintf("a sheet takes at most %d filters", maxFilters), "aergo sql takes more"}
	}

	ch := &chooser{columns: g.columns}
	for _, f := range v.Filters {
		c, err := g.column(f.Column)
		if err != nil {
			return nil, err
		}
		test, err := ch.test(c, f)
		if err != nil {
			return nil, err
		}
		at := slices.Index(g.columns, c)
		ch.tests = append(ch.tests, func(values [][]byte) bool { return test(values[at]) })
	}

	if word := fulltext.AppendFolded(nil, []byte(v.Search)); len(word) > 0 {
		ch.tests = append(ch.tests, func(values [][]byte) bool {
			for i, c := range g.columns {
				if bytes.Contains(ch.shown(c, values[i]), word) {
					return true
				}
			}
			return false
		})
	}
	return ch, nil
}

func (ch *chooser) has(values [][]byte) bool {
	for _, test := range ch.tests {
		if !test(values) {
			return false
		}
	}
	return true
}

// shown returns the folded text of a cell, which is valid until the next call.
func (ch *chooser) shown(c *Column, enc []byte) []byte {
	ch.text = c.appendText(ch.text[:0], enc)
	ch.folded = fulltext.AppendFolded(ch.folded[:0], ch.text)
	return ch.folded
}

func (ch *chooser) test(c *Column, f Filter) (func(enc []byte) bool, error) {
	word := fulltext.AppendFolded(nil, []byte(f.Text))
	switch f.Is {
	case "contains", "lacks":
		return func(enc []byte) bool { return bytes.Contains(ch.shown(c, enc), word) == (f.Is == "contains") }, nil
	case "empty", "filled":
		return func(enc []byte) bool { return isEmpty(enc) == (f.Is == "empty") }, nil
	}

	holds, known := map[string][3]bool{ // if the cell is less, equal, greater
		"=": {false, true, false}, "!=": {true, false, true},
		"<": {true, false, false}, "<=": {true, true, false}, ">": {false, false, true}, ">=": {false, true, true},
	}[f.Is]
	if !known {
		return nil, refused("a filter is contains, lacks, =, !=, <, <=, >, >=, empty or filled", "no filter is %.40q", f.Is)
	}
	with, err := c.parse(f.Text, nil)
	if err != nil {
		return nil, err
	}

	bound := ch.appendRank(nil, c, with)
	var rank []byte
	return func(enc []byte) bool {
		rank = ch.appendRank(rank[:0], c, enc)
		if rank[0] != bound[0] { // an empty cell, or a text among numbers, is neither less nor greater
			return f.Is == "!="
		}
		return holds[bytes.Compare(rank, bound)+1]
	}, nil
}

func isEmpty(enc []byte) bool {
	text, isText := value.AsText(enc)
	return isNothing(enc) || isText && len(text) == 0
}

// The first byte of a rank.
const (
	rankOrdered = iota // numbers and dates
	rankText
	rankEmpty
)

// appendRank appends bytes that sort as people expect of a value: numbers by amount, dates by time, texts in either case.
func (ch *chooser) appendRank(dst []byte, c *Column, enc []byte) []byte {
	t := c.stated.Type
	switch {
	case isEmpty(enc):
		return append(dst, rankEmpty)
	case value.IsNumber(enc) && t != value.TypeText:
		return (&columnar.Field{Type: value.TypeDecimal}).AppendKey(append(dst, rankOrdered), enc)
	case t.IsDate() && t.Fits(enc):
		return (&columnar.Field{Type: t}).AppendKey(append(dst, rankOrdered), enc)
	}
	return append(append(dst, rankText), ch.shown(c, enc)...)
}

// order is the encoded keys of the rows of a view.
type order struct {
	data []byte
	rows []span
}

// span is where a row stands in data: its rank from, its key from, and its end.
type span struct{ rank, key, end uint32 }

func (o *order) tuple(i int) []byte { return o.data[o.rows[i].key:o.rows[i].end] }
func (o *order) rank(s span) []byte { return o.data[s.rank:s.key] }
func (o *order) sizeBytes() int     { return cap(o.data) + 12*cap(o.rows) }

// order returns the rows of a view at the head. It reads the whole table, once for each state of it.
func (g *grid) order(ctx context.Context, v View) (*order, error) {
	name, err := json.Marshal([]any{g.desk.head.Header.State, g.Name, v})
	if err != nil {
		return nil, err
	}
	return remember(ctx, g.desk.cache, string(name), func() (*order, int, error) {
		o, err := g.scan(ctx, v)
		if err != nil {
			return nil, 0, err
		}
		o.sort(v)
		return o, o.sizeBytes(), nil
	})
}

func (g *grid) scan(ctx context.Context, v View) (*order, error) {
	ch, err := g.chooser(v)
	if err != nil {
		return nil, err
	}
	var by *Column
	if v.Sort != "" {
		if by, err = g.column(v.Sort); err != nil {
			return nil, err
		}
	}

	o, at := &order{}, slices.Index(g.columns, by)
	var values [][]byte
	c := g.Rows(ctx)
	for ok := c.Seek(nil, nil); ok; ok = c.Next() {
		if values, err = g.values(values[:0], c.Tuple(), c.Stored()); err != nil {
			return nil, err
		}
		if !ch.has(values) {
			continue
		}

		from := len(o.data)
		if by != nil {
			o.data = ch.appendRank(o.data, by, values[at])
			o.data = o.data[:min(len(o.data), from+maxSortBytes)]
		}
		key := len(o.data)
		if o.data = append(o.data, c.Tuple()...); len(o.data) > maxOrderBytes {
			return nil, refusal{plumbing.ErrTooLarge, "these are too many rows to sort in a sheet", "add a filter, or use aergo sql"}
		}
		o.rows = append(o.rows, span{uint32(from), uint32(key), uint32(len(o.data))})
	}
	return o, c.Err()
}

// sort leaves rows with the same value in the order of their keys.
func (o *order) sort(v View) {
	if v.Sort == "" {
		return
	}
	slices.SortFunc(o.rows, func(a, b span) int {
		x, y := o.rank(a), o.rank(b)
		by := bytes.Compare(x, y)
		if v.Descending && x[0] == y[0] {
			by = -by
		}
		return cmp.Or(by, cmp.Compare(a.key, b.key))
	})
}
