package sheet

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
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

// sortedRows returns the rows of a view at the head. The first time it reads the whole table, and from then
// on what has changed.
func (g *grid) sortedRows(ctx context.Context, v View) (*rowOrder, error) {
	cache, root := g.session.cache, g.session.head.Header.State
	about := fmt.Appendf(nil, "%s %q %#v", g.session.id, g.Name, v)
	for _, c := range g.columns {
		about = fmt.Appendf(about, "%#v", *c)
	}
	name := string(about)
	if o, _ := cache.get(name).(*rowOrder); o != nil && o.root == root {
		return o, nil
	}

	// One is made at a time, which bounds the memory, and has those who ask for the same wait for the first.
	done, err := cache.lock(ctx, object.Hash{})
	if err != nil {
		return nil, err
	}
	defer done()
	old, _ := cache.get(name).(*rowOrder)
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
	cache.put(cacheEntry{name, s.rowOrder, cap(s.data) + 12*cap(s.rows)})
	return s.rowOrder, nil
}

// sorter makes an order.
type sorter struct {
	*rowOrder
	grid       *grid
	chooser    *rowFilter
	by         int // column; -1 for the key
	descending bool
	values     [][]byte
}

func (g *grid) newSorter(v View) (*sorter, error) {
	ch, err := g.newRowFilter(v)
	if err != nil || v.Sort == "" {
		return &sorter{grid: g, chooser: ch, by: -1}, err
	}

	c, err := g.column(v.Sort)
	if err != nil {
		return nil, err
	}
	s := &sorter{grid: g, chooser: ch, by: slices.Index(g.columns, c), descending: v.Descending}
	ch.reads[s.by] = true
	return s, nil
}

// add appends a row to data and its span to a list, if there is such a row and the view has it.
func (s *sorter) add(list []span, tuple, row []byte) (_ []span, err error) {
	if row == nil {
		return list, nil
	}
	if s.values, err = s.grid.appendValues(s.values[:0], s.chooser.reads, tuple, row); err != nil || !s.chooser.matches(s.values) {
		return list, err
	}

	from := len(s.data)
	if s.by >= 0 {
		s.data = s.chooser.appendRank(s.data, s.grid.columns[s.by], s.values[s.by])
		s.data = s.data[:min(len(s.data), from+maxSortBytes)]
	}
	key := len(s.data)
	if s.data = append(s.data, tuple...); len(s.data) > maxOrderBytes {
		return nil, userError{plumbing.ErrTooLarge, "these are too many rows to sort in a sheet", "add a filter, or use aergo sql"}
	}
	return append(list, span{uint32(from), uint32(key), uint32(len(s.data))}), nil
}

// compare leaves rows with the same value in the order of their keys, and empty cells last in both
// directions.
func (s *sorter) compare(a, b span) int {
	x, y := s.rank(a), s.rank(b)
	switch by := bytes.Compare(x, y); {
	case by == 0:
		return bytes.Compare(s.tuple(a), s.tuple(b))
	case s.descending && x[0] == y[0]:
		return -by
	default:
		return by
	}
}

// scan makes the order of the whole table.
func (s *sorter) scan(ctx context.Context) (err error) {
	s.rowOrder = &rowOrder{}
	c := s.grid.Rows(ctx)
	for ok := c.Seek(nil, nil); ok && err == nil; ok = c.Next() {
		s.rows, err = s.add(s.rows, c.Tuple(), c.Stored())
	}
	if err = cmp.Or(err, c.Err()); err == nil && s.by >= 0 {
		s.sort()
	}
	return err
}

// sort is compare for many rows. Each takes the start of its rank along, since a look into data misses the
// processor's caches.
func (s *sorter) sort() {
	type item struct {
		high, low uint64
		span
	}
	items := make([]item, len(s.rows))
	for i, row := range s.rows {
		var start [16]byte
		copy(start[:], s.rank(row))
		items[i] = item{binary.BigEndian.Uint64(start[:]), binary.BigEndian.Uint64(start[8:]), row}
		if s.descending { // all but the first byte
			items[i].high, items[i].low = items[i].high^(1<<56-1), ^items[i].low
		}
	}

	slices.SortFunc(items, func(a, b item) int {
		switch {
		case a.high != b.high:
			return cmp.Compare(a.high, b.high)
		case a.low != b.low:
			return cmp.Compare(a.low, b.low)
		case a.key-a.rank == b.key-b.rank && a.key-a.rank <= 16:
			return cmp.Compare(a.key, b.key) // which is the order in which they were read
		}
		return s.compare(a.span, b.span)
	})
	for i := range items {
		s.rows[i] = items[i].span
	}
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
