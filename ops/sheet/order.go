package sheet

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
)

// Limits of an order.
const (
	maxSortBytes  = 256       // of a text, by which it is sorted
	maxOrderBytes = 256 << 20 // of the keys of its rows, and of what they are sorted by
	maxFollowed   = 10_000    // changed rows, beyond which it is made anew
)

// rowOrder is the rows of a view in one state. It never changes.
type rowOrder struct {
	root object.Hash // of the state
	data []byte
	rows []span
}

// span is where a row stands in data: its rank from, its encoded key from, and its end.
type span struct{ rank, key, end uint32 }

func (o *rowOrder) tuple(s span) []byte { return o.data[s.key:s.end] }
func (o *rowOrder) rank(s span) []byte  { return o.data[s.rank:s.key] }

// sortedRows returns the rows of a view at the head. A new view scans the table's segments, and a known one
// applies the rows that have changed since.
func (g *grid) sortedRows(ctx context.Context, v View) (*rowOrder, error) {
	cache, root := g.session.cache, g.session.head.Header.State
	name := fmt.Sprintf("%s %s %#v", g.cacheName(), g.Erasures.Sum(), v)
	if o, _ := cache.results.get(name).(*rowOrder); o != nil && o.root == root {
		return o, nil
	}

	done, err := cache.lockScans(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	old, _ := cache.results.get(name).(*rowOrder)
	if old != nil && old.root == root {
		return old, nil
	}

	s, err := g.newSorter(v)
	if err != nil {
		return nil, err
	}
	if old == nil || s.updateOrder(ctx, old) != nil { // also if the old state is gone
		if err := s.scan(ctx); err != nil {
			return nil, err
		}
	}
	s.root = root
	cache.results.put(cacheEntry{name, s.rowOrder, cap(s.data) + 12*cap(s.rows)}, cacheBytes)
	return s.rowOrder, nil
}

// sorter makes an order.
type sorter struct {
	*rowOrder
	grid       *grid
	filter     *rowFilter
	by         int // column; -1 for the key
	descending bool
	values     [][]byte
}

func (g *grid) newSorter(v View) (*sorter, error) {
	ch, err := g.newRowFilter(v)
	if err != nil || v.Sort == "" {
		return &sorter{grid: g, filter: ch, by: -1}, err
	}

	c, err := g.column(v.Sort)
	if err != nil {
		return nil, err
	}
	s := &sorter{grid: g, filter: ch, by: slices.Index(g.columns, c), descending: v.Descending}
	ch.reads[s.by] = true
	return s, nil
}

// add appends a row to data and its span to a list, if there is such a row and the view has it.
func (s *sorter) add(list []span, tuple, row []byte) (_ []span, err error) {
	if row == nil {
		return list, nil
	}
	if s.values, err = s.grid.appendValues(s.values[:0], s.filter.reads, tuple, row); err != nil || !s.filter.matches(tuple, s.values) {
		return list, err
	}
	var enc []byte
	if s.by >= 0 {
		enc = s.values[s.by]
	}
	return append(list, s.appendRow(tuple, enc)), s.checkSize()
}

// appendRow appends a row to data, given its key and its value in the column that is sorted by.
func (s *sorter) appendRow(tuple, enc []byte) span {
	from := len(s.data)
	s.data = s.appendRank(s.data, enc)
	key := len(s.data)
	s.data = append(s.data, tuple...)
	return span{uint32(from), uint32(key), uint32(len(s.data))}
}

func (s *sorter) appendRank(dst, enc []byte) []byte {
	if s.by < 0 {
		return dst
	}
	end := len(dst) + maxSortBytes
	dst = s.filter.appendRank(dst, s.grid.columns[s.by], enc)
	return dst[:min(len(dst), end)]
}

func (s *sorter) checkSize() error {
	if len(s.data) > maxOrderBytes {
		return userError{plumbing.ErrTooLarge, "there are too many rows to sort here", "add a filter, or use a query"}
	}
	return nil
}

// compare leaves rows with the same value in the order of their keys, and empty cells last in both
// directions.
func (s *sorter) compare(a, b span) int { return s.compareTo(s.rank(a), s.tuple(a), b) }

// compareTo is compare for a row that is not in data.
func (s *sorter) compareTo(rank, tuple []byte, b span) int {
	other := s.rank(b)
	switch by := bytes.Compare(rank, other); {
	case by == 0:
		return bytes.Compare(tuple, s.tuple(b))
	case s.descending && rank[0] == other[0]:
		return -by
	default:
		return by
	}
}

// sortValue returns the value by which a row of a segment is sorted.
func (s *sorter) sortValue(in *segment, row int) []byte {
	if s.by < 0 {
		return nil
	}
	return in.values[s.by].At(row)
}

// scan makes the order of the whole table.
func (s *sorter) scan(ctx context.Context) error {
	s.rowOrder = &rowOrder{}
	total, err := s.grid.Count(ctx, nil, nil)
	if err != nil {
		return err
	}

	var rows []int
	scanned := 0
	err = s.grid.eachSegment(ctx, s.filter.reads, func(in *segment) error {
		rows = s.filter.selectRows(rows[:0], in)
		s.rows = reserve(s.rows, len(rows), scanned, int(total))
		s.data = reserve(s.data, in.keys.SizeBytes()+maxSortBytes*len(rows), scanned, int(total))
		scanned += in.keys.Len()
		for _, row := range rows {
			s.rows = append(s.rows, s.appendRow(in.keys.At(row), s.sortValue(in, row)))
		}
		return s.checkSize()
	})
	if err == nil && s.by >= 0 {
		s.sortByRank(s.descending)
	}
	return err
}

// reserve makes room for n more elements in a list that has come of some of a table's rows. It expects the
// other rows to add as much each, since growing a list of millions step by step costs as much as filling it.
func reserve[T any](list []T, n, scanned, total int) []T {
	if cap(list)-len(list) >= n {
		return list
	}
	expected := len(list) * (total - scanned) / max(scanned, 1)
	return slices.Grow(list, n+min(expected+expected/8, 32*len(list), max(len(list), maxOrderBytes/16)))
}

// updateOrder makes the order of that of another state, and of the rows in which the two differ.
func (s *sorter) updateOrder(ctx context.Context, old *rowOrder) error {
	s.rowOrder = &rowOrder{data: slices.Clip(old.data)}
	now, rows := s.grid.State()

	var gone, come []span
	changed := 0
	err := state.DiffWithin(ctx, state.New(s.grid.session.ledger.Objects, old.root), now, rows, func(key, before, after []byte) (err error) {
		if changed++; changed > maxFollowed {
			return errEnough
		}
		if gone, err = s.add(gone, key[len(rows.From):], before); err == nil {
			come, err = s.add(come, key[len(rows.From):], after)
		}
		return err
	})
	if err != nil {
		return err
	}

	changes := slices.Concat(gone, come)
	slices.SortStableFunc(changes, s.compare) // a row that keeps its place goes before it comes
	isGone := map[span]bool{}
	for _, row := range gone {
		isGone[row] = true
	}

	rest := old.rows
	s.rows = make([]span, 0, len(rest)+len(come))
	for _, row := range changes {
		at, found := slices.BinarySearchFunc(rest, row, s.compare)
		s.rows, rest = append(s.rows, rest[:at]...), rest[at:]
		switch {
		case found != isGone[row]:
			return errEnough // an erasure has changed what the old state holds
		case found:
			rest = rest[1:]
		default:
			s.rows = append(s.rows, row)
		}
	}
	s.rows = append(s.rows, rest...)
	return nil
}
