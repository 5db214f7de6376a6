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

// Limits of a [rowOrder], the sorted list of a sheet's rows.
const (
	maxSortBytes       = 256       // length of the prefix by which a text is sorted
	maxOrderBytes      = 256 << 20 // total size of the rows' keys and ranks
	maxIncrementalRows = 10_000    // with more changed rows, the order is rebuilt
	// topRows is the number of rows in a rowOrder that lists only the first rows of a view. Users rarely
	// scroll far, and selecting the first rows takes a fraction of the time and memory of sorting millions.
	topRows = 2 * MaxRows
)

// rowOrder lists the rows of a view in one state, in sort order: all of them, or only the first. It is
// immutable.
type rowOrder struct {
	root  object.Hash // root hash of the state
	total int         // number of rows in the view
	data  []byte
	rows  []span
}

// span locates a row in rowOrder.data, where its rank, the bytes by which it sorts, is followed by its
// encoded key.
type span struct {
	start               uint32
	rankBytes, keyBytes uint16
}

func (o *rowOrder) rank(s span) []byte  { return o.data[s.start:][:s.rankBytes] }
func (o *rowOrder) tuple(s span) []byte { return o.data[s.start+uint32(s.rankBytes):][:s.keyBytes] }

// covers reports whether o lists at least the first n rows of the sheet's view, or all rows if the view has
// fewer than n.
func (o *rowOrder) covers(n int) bool { return len(o.rows) >= min(n, o.total) }

// appendRow appends a row's sort key (rank) and encoded key (tuple) to o.data, and returns their location.
func (o *rowOrder) appendRow(rank, tuple []byte) span {
	s := span{uint32(len(o.data)), uint16(len(rank)), uint16(len(tuple))}
	o.data = append(o.data, rank...)
	o.data = append(o.data, tuple...)
	return s
}

// sortedRows returns at least the first n rows of a [View] at the branch's head, in the view's order. For a
// new view it scans the whole table. For a cached view it applies only the rows that have changed since the
// view was cached.
func (g *grid) sortedRows(ctx context.Context, v View, n int) (*rowOrder, error) {
	cache, root := g.session.cache, g.session.head.Header.State
	name := fmt.Sprintf("%s %s %#v", g.cacheName(), g.Version, v)
	if v.Sort == "" && g.fileOrder != nil { // one new row changes the ranks of others, so no update will do
		name += root.String()
	}
	if o, _ := cache.results.get(name).(*rowOrder); o != nil && o.root == root && o.covers(n) {
		return o, nil
	}

	done, err := cache.lockScans(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	old, _ := cache.results.get(name).(*rowOrder)
	if old != nil && old.root == root && old.covers(n) {
		return old, nil
	}

	s, err := g.newSorter(v)
	if err != nil {
		return nil, err
	}
	if old == nil || !old.covers(n) || s.updateOrder(ctx, old) != nil || !s.covers(n) { // the update also fails if the old state is gone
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

// sorter filters and sorts the rows of a table, to build a [rowOrder].
type sorter struct {
	*rowOrder
	grid       *grid
	filter     *rowFilter
	sortColumn int // column index; -1 sorts as the file does, or by key
	descending bool
	overlay    func(tuple []byte, values [][]byte) // if not nil, add calls it to replace values of a row

	// The remaining fields are reusable buffers.
	selected   []int
	texts      [][]byte
	rankBuffer []byte
}

func (g *grid) newSorter(v View) (*sorter, error) {
	ch, err := g.newRowFilter(v)
	if err != nil || v.Sort == "" {
		return &sorter{grid: g, filter: ch, sortColumn: -1}, err
	}

	c, err := g.column(v.Sort)
	if err != nil {
		return nil, err
	}
	s := &sorter{grid: g, filter: ch, sortColumn: slices.Index(g.columns, c), descending: v.Descending}
	ch.reads[s.sortColumn] = true
	return s, nil
}

// add appends a row's sort key and its own key to s.data, and their position in s.data to list. It skips a
// row that is nil or does not pass the view's filter.
func (s *sorter) add(list []span, d *rowDecoder, tuple, row []byte) ([]span, error) {
	if row == nil {
		return list, nil
	}
	values, err := d.decode(tuple, row)
	if err == nil && s.overlay != nil {
		s.overlay(tuple, values)
	}
	if err != nil || !s.filter.matches(tuple, values) {
		return list, err
	}
	rank := s.grid.fileOrder[string(tuple)]
	if s.sortColumn >= 0 {
		rank = s.filter.appendRank(nil, s.grid.columns[s.sortColumn], values[s.sortColumn])
	}
	return append(list, s.appendRow(rank[:min(len(rank), maxSortBytes)], tuple)), s.checkSize()
}

// selectRows returns the positions, within a [segment] of the table, of the rows that pass the filter of the
// sheet's [View].
func (s *sorter) selectRows(in *segment) []int {
	s.selected = s.filter.selectRows(s.selected[:0], in)
	s.texts = s.texts[:0]
	return s.selected
}

// rankAt returns the sort key (rank) of a row in the [segment] most recently passed to selectRows. The result
// is valid until the next call.
func (s *sorter) rankAt(in *segment, row int) []byte {
	if s.sortColumn < 0 {
		return s.grid.fileOrder[string(in.keys.At(row))]
	}
	rank, isText := appendRankStart(s.rankBuffer[:0], s.grid.columns[s.sortColumn].declared.Type, in.values[s.sortColumn].At(row))
	if isText { // reuse the folded text from the segment
		if len(s.texts) == 0 {
			s.texts = in.appendTexts(s.texts, s.sortColumn)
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

// compare orders two rows by their sort keys (ranks), and rows with equal sort keys by their row keys. Empty
// cells come last, whether the order is ascending or descending.
func (s *sorter) compare(a, b span) int { return s.compareTo(s.rank(a), s.tuple(a), b) }

// compareTo is like compare, but the first row is given by its rank (the bytes by which it sorts) and its
// encoded key, instead of by its location in the sorter's buffer.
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

// scan reads the table, and builds the [rowOrder] of the first limit rows that the [View] shows.
//
// Whenever it has collected 4*limit rows, it sorts them and keeps only the first limit rows. The last row
// kept is then a bound: a row that sorts after it can never be among the first rows, and is only counted.
func (s *sorter) scan(ctx context.Context, limit int) error {
	s.rowOrder = &rowOrder{}
	isBounded := false
	err := s.grid.eachSegment(ctx, s.filter.reads, func(in *segment) error {
		rows := s.selectRows(in)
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
	if s.sortColumn >= 0 || s.grid.fileOrder != nil {
		slices.SortFunc(s.rows, s.compare)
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

// updateOrder computes the sort order of the rows incrementally. It starts from old, the sort order for
// another state of the table, and adjusts it for the rows that differ between the two states.
func (s *sorter) updateOrder(ctx context.Context, old *rowOrder) error {
	s.rowOrder = &rowOrder{data: slices.Clip(old.data)}
	now, rows := s.grid.State()
	d := s.grid.newRowDecoder(s.filter.reads)

	var removed, added []span
	changed := 0
	err := state.DiffWithin(ctx, state.New(s.grid.session.ledger.Objects, old.root), now, rows, func(key, before, after []byte) (err error) {
		changed++
		if changed > maxIncrementalRows {
			return errStopWalk
		}
		if removed, err = s.add(removed, d, key[len(rows.From):], before); err == nil {
			added, err = s.add(added, d, key[len(rows.From):], after)
		}
		return err
	})
	if err != nil {
		return err
	}

	s.total = old.total - len(removed) + len(added)
	changes := slices.Concat(removed, added)
	if !old.covers(old.total) { // a partial order only counts the rows after its last row
		changes = slices.DeleteFunc(changes, func(row span) bool {
			return len(old.rows) == 0 || s.compare(row, old.rows[len(old.rows)-1]) > 0
		})
	}
	slices.SortStableFunc(changes, s.compare) // stable, so a row that keeps its rank is removed before it is added
	isRemoved := map[span]bool{}
	for _, row := range removed {
		isRemoved[row] = true
	}

	rest := old.rows
	s.rows = make([]span, 0, len(rest)+len(added))
	for _, row := range changes {
		at, found := slices.BinarySearchFunc(rest, row, s.compare)
		s.rows, rest = append(s.rows, rest[:at]...), rest[at:]
		switch {
		case found != isRemoved[row]:
			return errStopWalk // an erasure has changed the old state
		case found:
			rest = rest[1:]
		default:
			s.rows = append(s.rows, row)
		}
	}
	s.rows = append(s.rows, rest...)
	return nil
}
