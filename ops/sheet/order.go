package sheet

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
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
	// topRows is the length of a partial order. Most views are only looked at near their top, and picking
	// these rows takes a fraction of the time and memory of sorting millions.
	topRows = 2 * MaxRows
)

// rowOrder is the rows of a view in one state: all of them, or only the first. It never changes.
type rowOrder struct {
	root  object.Hash // of the state
	total int         // rows of the view
	data  []byte
	rows  []span
}

// span locates a row in rowOrder.data, where its rank is followed by its encoded key.
type span struct {
	start               uint32
	rankBytes, keyBytes uint16
}

func (o *rowOrder) rank(s span) []byte  { return o.data[s.start:][:s.rankBytes] }
func (o *rowOrder) tuple(s span) []byte { return o.data[s.start+uint32(s.rankBytes):][:s.keyBytes] }

// has reports whether the order has the first n rows of its view, or all of a shorter view.
func (o *rowOrder) has(n int) bool { return len(o.rows) >= min(n, o.total) }

// appendRow appends a row to data.
func (o *rowOrder) appendRow(rank, tuple []byte) span {
	s := span{uint32(len(o.data)), uint16(len(rank)), uint16(len(tuple))}
	o.data = append(o.data, rank...)
	o.data = append(o.data, tuple...)
	return s
}

// sortedRows returns at least the first n rows of a view at the head. A new view scans the table's segments,
// and a known one applies the rows that have changed since.
func (g *grid) sortedRows(ctx context.Context, v View, n int) (*rowOrder, error) {
	cache, root := g.session.cache, g.session.head.Header.State
	name := fmt.Sprintf("%s %s %#v", g.cacheName(), g.Erasures.Sum(), v)
	if o, _ := cache.results.get(name).(*rowOrder); o != nil && o.root == root && o.has(n) {
		return o, nil
	}

	done, err := cache.lockScans(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	old, _ := cache.results.get(name).(*rowOrder)
	if old != nil && old.root == root && old.has(n) {
		return old, nil
	}

	s, err := g.newSorter(v)
	if err != nil {
		return nil, err
	}
	if old == nil || !old.has(n) || s.updateOrder(ctx, old) != nil || !s.has(n) { // also if the old state is gone
		limit := cmp.Or(cache.topRows, topRows)
		if n > limit {
			limit = math.MaxInt
		}
		if err := s.scan(ctx, limit); err != nil {
			return nil, err
		}
	}
	s.root = root
	cache.results.put(cacheEntry{name, s.rowOrder, cap(s.data) + 8*cap(s.rows)}, cacheBytes)
	return s.rowOrder, nil
}

// sorter makes an order.
type sorter struct {
	*rowOrder
	grid       *grid
	filter     *rowFilter
	by         int // column; -1 for the key
	descending bool

	// Buffers.
	selected   []int
	texts      [][]byte
	rankBuffer []byte
	items      []sortItem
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
func (s *sorter) add(list []span, d *rowDecoder, tuple, row []byte) ([]span, error) {
	if row == nil {
		return list, nil
	}
	values, err := d.decode(tuple, row)
	if err != nil || !s.filter.matches(tuple, values) {
		return list, err
	}
	var rank []byte
	if s.by >= 0 {
		rank = s.filter.appendRank(nil, s.grid.columns[s.by], values[s.by])
	}
	return append(list, s.appendRow(rank[:min(len(rank), maxSortBytes)], tuple)), s.checkSize()
}

// selectRows returns the positions of the rows of a segment that the view has.
func (s *sorter) selectRows(in *segment) []int {
	s.selected = s.filter.selectRows(s.selected[:0], in)
	s.texts = s.texts[:0]
	return s.selected
}

// rankAt returns the rank of a row of the segment that selectRows saw last. It is valid until the next call.
func (s *sorter) rankAt(in *segment, row int) []byte {
	if s.by < 0 {
		return nil
	}
	rank, isText := appendRankStart(s.rankBuffer[:0], s.grid.columns[s.by].stated.Type, in.values[s.by].At(row))
	if isText { // which the segment holds folded already
		if len(s.texts) == 0 {
			s.texts = in.appendTexts(s.texts, s.by)
		}
		text := s.texts[row]
		if end := bytes.IndexByte(text, textSeparator); end >= 0 {
			text = text[:end]
		}
		rank = append(rank, text[:min(len(text), maxSortBytes-len(rank))]...)
	}
	s.rankBuffer = rank
	return rank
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

// scan makes the order of the first rows of the view, up to a limit.
//
// Once it has several times as many rows, it sorts them and keeps the first. The last of these is then a
// bound: a row that sorts after it can never be among the first, and is only counted.
func (s *sorter) scan(ctx context.Context, limit int) error {
	s.rowOrder = &rowOrder{}
	count, err := s.grid.Count(ctx, nil, nil)
	if err != nil {
		return err
	}

	scanned, isBounded := 0, false
	err = s.grid.eachSegment(ctx, s.filter.reads, func(in *segment) error {
		rows := s.selectRows(in)
		if limit == math.MaxInt {
			s.rows = reserve(s.rows, len(rows), scanned, int(count))
			s.data = reserve(s.data, in.keys.SizeBytes()+maxSortBytes*len(rows), scanned, int(count))
		}
		scanned += in.keys.Len()
		s.total += len(rows)

		for _, row := range rows {
			rank, tuple := s.rankAt(in, row), in.keys.At(row)
			if !isBounded || s.compareTo(rank, tuple, s.rows[limit-1]) < 0 {
				s.rows = append(s.rows, s.appendRow(rank, tuple))
			}
		}
		if len(s.rows)/4 >= limit {
			s.keepFirst(limit)
			isBounded = true
		}
		return s.checkSize()
	})
	if err == nil {
		s.keepFirst(limit)
	}
	return err
}

// keepFirst sorts the rows, and drops all but the first n from rows and data.
func (s *sorter) keepFirst(n int) {
	if s.by >= 0 {
		s.items = slices.Grow(s.items[:0], 2*len(s.rows))
		s.sortByRank(s.items[:2*len(s.rows)], s.descending)
	}
	if len(s.rows) <= n {
		return
	}

	first := rowOrder{data: make([]byte, 0, len(s.data))}
	s.rows = s.rows[:n]
	for i, row := range s.rows {
		s.rows[i] = first.appendRow(s.rank(row), s.tuple(row))
	}
	s.data = first.data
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

// updateOrder derives the order from that of another state, and from the rows in which the two differ.
func (s *sorter) updateOrder(ctx context.Context, old *rowOrder) error {
	s.rowOrder = &rowOrder{data: slices.Clip(old.data)}
	now, rows := s.grid.State()
	d := s.grid.newRowDecoder(s.filter.reads)

	var gone, come []span
	changed := 0
	err := state.DiffWithin(ctx, state.New(s.grid.session.ledger.Objects, old.root), now, rows, func(key, before, after []byte) (err error) {
		if changed++; changed > maxFollowed {
			return errEnough
		}
		if gone, err = s.add(gone, d, key[len(rows.From):], before); err == nil {
			come, err = s.add(come, d, key[len(rows.From):], after)
		}
		return err
	})
	if err != nil {
		return err
	}

	s.total = old.total - len(gone) + len(come)
	changes := slices.Concat(gone, come)
	if !old.has(old.total) { // of the rows after its last, a partial order knows only the number
		changes = slices.DeleteFunc(changes, func(row span) bool {
			return len(old.rows) == 0 || s.compare(row, old.rows[len(old.rows)-1]) > 0
		})
	}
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
