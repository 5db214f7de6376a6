package datamerge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/format"
	"aergo/format/linemerge"
	"aergo/internal/lists"
)

// columns are the merged columns of a CSV file.
type columns struct {
	header    string // empty if the file has none
	names     []string
	delimiter byte
	gap       string // the delimiter as a text
	lineEnd   string // of the records, if each version keeps to one; lines within cells keep theirs
	// sources holds each column's index in each version, or -1. It is nil for a version that fits as it is.
	sources [3][]int
	dropped map[*sheet][]int // the same for the columns that a side has removed
	partial map[string]bool  // the columns that a version lacks
	rows    map[string]*node // by text, since the versions share most
}

func (c *columns) nameOf(i int) string {
	if i < len(c.names) {
		return c.names[i]
	}
	return "column " + strconv.Itoa(i+1)
}

// needsQuotes reports whether a text would be read as several cells.
func (c *columns) needsQuotes(text string) bool {
	d := format.Dialect{Delimiter: c.gap}
	return len(d.SplitCells(text)) > 1
}

func (m *merger) mergeColumns(sheets [3]*sheet) (c columns, _ error) {
	c = columns{dropped: map[*sheet][]int{}, partial: map[string]bool{}, rows: map[string]*node{}}
	c.delimiter, _ = pick([3]byte{sheets[base].delimiter(), sheets[ours].delimiter(), sheets[theirs].delimiter()})
	c.gap = string([]byte{c.delimiter})
	if ends := [3]string{sheets[base].lineEnd(), sheets[ours].lineEnd(), sheets[theirs].lineEnd()}; !slices.Contains(ends[:], "") {
		c.lineEnd, _ = pick(ends)
	}
	if lacksHeader(sheets) {
		for _, s := range sheets {
			s.header = -1
			if len(s.records) > 0 && (s.width != sheets[ours].width && !s.sharesRecords(sheets[ours]) || s.delimiter() != c.delimiter) {
				return c, fmt.Errorf("%w: the columns have changed, and have no names", ErrUnsure)
			}
		}
		return c, nil
	}

	p := matchColumns(sheets)
	order, ok := p.order(ours)
	if !ok {
		return c, fmt.Errorf("%w: both sides have moved columns", ErrUnsure)
	}
	var header []string
	for _, x := range order {
		v := p.nodes(x)
		if v[base] != nil && (v[ours] == nil || v[theirs] == nil) {
			for s, sh := range sheets {
				c.dropped[sh] = append(c.dropped[sh], x.at[s])
			}
			continue
		}
		name, ok := pick(v.each(func(n *node) string { return n.name }))
		text, _ := pick(v.each(func(n *node) string { return n.text }))
		if !ok {
			return c, fmt.Errorf("%w: both sides have renamed the column %q", ErrUnsure, v[base].name)
		}
		if unquote(text) != name { // we have only changed the quotes
			text = v[theirs].text
		}
		if _, isTaken := c.partial[name]; isTaken || name == "" {
			if name != "" && sheets[ours].count(name) < 2 && sheets[theirs].count(name) < 2 {
				return c, fmt.Errorf("%w: two columns would be named %q", ErrUnsure, name)
			}
			name = c.nameOf(len(c.names))
		}
		header, c.names = append(header, text), append(c.names, name)
		for s, sh := range sheets {
			c.sources[s] = append(c.sources[s], x.at[s])
			c.partial[name] = c.partial[name] || x.at[s] < 0 && len(sh.records) > 0
		}
	}
	if len(header) == 0 {
		return c, fmt.Errorf("%w: no column is left", ErrUnsure)
	}
	c.header = strings.Join(header, c.gap)
	for s, sh := range sheets {
		if from := c.sources[s]; sh.delimiter() == c.delimiter && len(from) == len(sh.names) && from[0] == 0 && slices.IsSorted(from) {
			c.sources[s] = nil
		}
	}
	return c, nil
}

func (s *sheet) count(name string) int {
	return len(slices.DeleteFunc(slices.Clone(s.names), func(cell string) bool { return unquote(cell) != name }))
}

// sharesRecords reports whether another version has a good part of the records unchanged.
func (s *sheet) sharesRecords(other *sheet) bool {
	shared := slices.DeleteFunc(linemerge.Align(s.records, other.records), func(j int) bool { return j < 0 })
	return 2*len(shared) > len(s.records)
}

// lacksHeader reports whether the versions begin with different records, which look like rows.
func lacksHeader(sheets [3]*sheet) bool {
	for _, a := range sheets {
		for _, b := range sheets {
			if a.header < 0 || b.header < 0 || slices.Equal(a.names, b.names) {
				continue
			}
			isRow := func(record string) bool { return withoutEnd(record) == withoutEnd(a.records[a.header]) }
			isShared := func(cell string) bool {
				return slices.ContainsFunc(b.names, func(x string) bool { return strings.EqualFold(unquote(x), unquote(cell)) })
			}
			if slices.ContainsFunc(b.rows(), isRow) || !slices.ContainsFunc(a.names, isShared) || isNumber(unquote(a.names[0])) {
				return true
			}
		}
	}
	return false
}

// matchColumns matches columns by name, and the others by their values.
func matchColumns(sheets [3]*sheet) *plan {
	p := &plan{}
	for s, sh := range sheets {
		p.items[s] = sh.headings()
	}
	var pairs [3]*pairing
	for s := ours; s <= theirs; s++ {
		pairs[s] = pairByName(p.items[base], p.items[s])
		followExchangedNames(pairs[s], sheets[base], sheets[s])
		gone, added := pairs[s].rest()
		if len(gone) == 0 || len(added) == 0 {
			continue
		}
		before, after := sheets[base].values(), sheets[s].values()
		for _, i := range gone {
			best, most := -1, 0.5
			for _, j := range added {
				share := overlap(before[i], after[j])
				if pairs[s].from[j] < 0 && (share > most || share == most && i == j) {
					best, most = j, share
				}
			}
			if best >= 0 {
				pairs[s].join(i, best)
			}
		}
	}
	p.fill(pairs, pairByName)
	return p
}

// followExchangedNames pairs columns by their places, if a side has exchanged their names and left the values
// where they were. The other side's values then stay in place too, under the corrected names. It
// reports whether it has done so.
func followExchangedNames(p *pairing, before, after *sheet) bool {
	var moved []int
	for i, j := range p.to {
		if j >= 0 && j != i {
			moved = append(moved, i)
		}
	}
	if moved == nil || slices.ContainsFunc(moved, func(i int) bool { return !slices.Contains(moved, p.to[i]) }) {
		return false
	}
	old, now := before.values(), after.values()
	for _, i := range moved {
		if inPlace := overlap(old[i], now[i]); inPlace < 0.5 || inPlace <= overlap(old[i], now[p.to[i]]) {
			return false
		}
	}
	for _, i := range moved {
		p.to[i], p.from[i] = i, i
	}
	return true
}

// ExchangesHeadings reports whether a version of a CSV file has exchanged the names of some columns, and left
// their values in place.
func ExchangesHeadings(name string, before, after []byte, opts Options) (bool, error) {
	m, err := newMerger(name, linemerge.Versions{Base: before, Ours: after}, opts)
	if err != nil {
		return false, err
	}
	var sheets [2]*sheet
	for s := range sheets {
		if sheets[s], err = m.readSheet(m.texts[s]); err != nil {
			return false, err
		}
	}
	return followExchangedNames(pairByName(sheets[base].headings(), sheets[ours].headings()), sheets[base], sheets[ours]), nil
}

func (s *sheet) headings() []*node {
	return lists.Map(s.names, func(cell string) *node { return &node{name: unquote(cell), text: cell} })
}

// values counts the values of each column in the first rows.
func (s *sheet) values() []map[string]int {
	counts := make([]map[string]int, len(s.names))
	for i := range counts {
		counts[i] = map[string]int{}
	}
	for _, record := range s.rows()[:min(len(s.rows()), sampleSize)] {
		for i, cell := range s.cells(record) {
			if value := unquote(cell); i < len(counts) && value != "" {
				counts[i][value]++
			}
		}
	}
	return counts
}

// overlap returns the share of a's values that b has too. It is a half if a has none.
func overlap(a, b map[string]int) float64 {
	if len(a) == 0 {
		return 0.5
	}
	all, common := 0, 0
	for value, n := range a {
		all, common = all+n, common+min(n, b[value])
	}
	return float64(common) / float64(all)
}

// editsDropped reports whether a side has written a value in a column that the other side has removed.
func editsDropped(v trio) bool {
	if v[base] == nil { // a new row, unless the side that lacks the column has it too
		isFilled := func(cell string) bool { return len(cell) > len("=") }
		return (v[ours] == nil || v[theirs] == nil) && slices.ContainsFunc(strings.Split(cmp.Or(v[ours], v[theirs]).dropped, "\x00"), isFilled)
	}
	if v[base].dropped == "" {
		return false
	}
	old := strings.Split(v[base].dropped, "\x00")
	for _, n := range v[ours:] {
		isSame := func(before, after string) bool { return after == "" || after == cmp.Or(before, "=") }
		if n != nil && n.dropped != "" && !slices.EqualFunc(old, strings.Split(n.dropped, "\x00"), isSame) {
			return true
		}
	}
	return false
}
