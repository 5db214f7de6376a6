package accesslist

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"aergo/branch/dirtyrows"
	"aergo/dtt"
	"aergo/dtt/optimistic"
	"aergo/repo/state"
)

// A scan depends on all rows under a prefix, including rows that are added or deleted. The optimistic engine
// sees a scan as one read of a unit that stands for the prefix, and each change of a row as a delta on the
// units of the row's prefixes. So changes do not wait for each other, and a scan runs again if an earlier
// transaction changes a row under its prefix.
//
// A writer cannot know which prefixes will be scanned. Transactions therefore run in consecutive groups,
// called windows. A window has units only for prefixes of certain lengths: 0, and the lengths that earlier
// windows have scanned. A scan shortens its prefix to the longest of these lengths that fits, and reads that
// unit. Windows also bound the deltas that one read has to add up.
const (
	firstWindow   = 16 // in transactions; each later window doubles in size
	largestWindow = 512
	maxLengths    = 16
)

// Run runs n transactions on base, which it does not modify, and returns the changed rows. The error is that
// of the first transaction that fails.
//
// execute may be called several times for a transaction, on any worker but never concurrently, and the last
// call counts. It must depend only on the rows that it reads from the view, and must return the view's
// errors.
//
// record is called with the accesses of each transaction, in order, while later transactions execute. If it
// fails, so does Run.
func Run(
	ctx context.Context, pool *dtt.Pool, base state.Tree, n int, execute func(i int, v *View) error, record func(i int, t *Accesses) error,
) (*dirtyrows.Rows, error) {
	before := &windowBase{ctx: ctx, base: base, rows: &dirtyrows.Rows{}, lengths: []int{0}}
	engine := optimistic.New[unit, content](before)
	views := make([]*View, pool.Workers())
	for i := range views {
		views[i] = &View{before: before}
	}
	var recording errgroup.Group
	defer func() { _ = recording.Wait() }() // on an early return, the error that caused it takes precedence

	for first, size := 0, firstWindow; first < n; first, size = first+size, min(2*size, largestWindow) {
		window := make([]Accesses, min(size, n-first))
		err := engine.Run(ctx, pool, len(window), func(_ context.Context, i int, units *optimistic.View[unit, content]) error {
			v := views[units.Worker()]
			v.begin(units, &window[i])
			if err := execute(first+i, v); err != nil {
				return failure{err}
			}
			return nil
		})
		if f := (failure{}); errors.As(err, &f) {
			return nil, f.error
		}
		if err != nil {
			return nil, err
		}

		if err := recording.Wait(); err != nil {
			return nil, err
		}
		recording.Go(func() error {
			for i := range window {
				if err := record(first+i, &window[i]); err != nil {
					return err
				}
			}
			return nil
		})
		if err := engine.Changes(before.apply); err != nil {
			return nil, err
		}
		before.addLengths(window)
	}
	return before.rows, recording.Wait()
}

// failure wraps a transaction's error while it passes through the optimistic engine. The engine would
// otherwise label the error with the transaction's index in the group that is being run.
type failure struct{ error }

// unit is the data on which the optimistic engine tracks conflicts: one row, or all rows whose keys begin
// with a prefix.
type unit struct {
	key      string
	isPrefix bool
}

// content is the value of a [unit]: either a row, or the changes under a key prefix that the transactions of
// the current window (see [windowBase]) have made.
type content struct {
	row     dirtyrows.Row
	changes *change
}

// change is a node of an immutable list of changed rows, latest first.
type change struct {
	dirtyrows.Entry
	earlier *change
}

// newest returns the latest change of each row under prefix, in key order.
func (c *change) newest(prefix []byte) (rows []dirtyrows.Entry) {
	for ; c != nil; c = c.earlier {
		if bytes.HasPrefix(c.Key, prefix) {
			rows = append(rows, c.Entry)
		}
	}
	slices.SortStableFunc(rows, func(a, b dirtyrows.Entry) int { return bytes.Compare(a.Key, b.Key) })
	return slices.CompactFunc(rows, func(a, b dirtyrows.Entry) bool { return bytes.Equal(a.Key, b.Key) })
}

// windowBase is the state before the current window. It implements optimistic.State, and changes only between
// windows.
type windowBase struct {
	ctx     context.Context
	base    state.Tree
	rows    *dirtyrows.Rows   // changes of earlier windows
	indexes dirtyrows.Indexes // of rows
	lengths []int             // prefix lengths that have units, ascending from 0
}

// apply records a change that a window, a group of consecutive transactions, has made.
func (s *windowBase) apply(u unit, c content) {
	if !u.isPrefix {
		s.rows.Set(u.key, c.row)
		s.indexes.Add([]byte(u.key), c.row)
	}
}

// addLengths records the lengths of the key prefixes that a window has scanned.
func (s *windowBase) addLengths(window []Accesses) {
	for i := range window {
		for _, prefix := range window[i].Below {
			if at, has := slices.BinarySearch(s.lengths, len(prefix)); !has && len(s.lengths) < maxLengths {
				s.lengths = slices.Insert(s.lengths, at, len(prefix))
			}
		}
	}
}

// unitAbove returns a key range, as a [unit], that includes every row whose key starts with prefix. The range
// is given by prefix itself, shortened to the greatest length in s.lengths that does not exceed len(prefix).
func (s *windowBase) unitAbove(prefix []byte) unit {
	at, has := slices.BinarySearch(s.lengths, len(prefix))
	if !has {
		at--
	}
	return unit{key: string(prefix[:s.lengths[at]]), isPrefix: true}
}

// Load implements optimistic.State.
func (s *windowBase) Load(u unit) (content, error) {
	if u.isPrefix {
		return content{}, nil
	}
	if row, ok := s.rows.Get(u.key); ok {
		return content{row: row}, nil
	}
	data, exists, err := s.base.Get(s.ctx, []byte(u.key))
	return content{row: dirtyrows.Row{Data: data, Exists: exists}}, err
}

// Add implements optimistic.State. Only a [unit] that stands for a key prefix gets deltas; a row never does.
func (*windowBase) Add(value, delta content) content {
	if value.changes == nil {
		return delta
	}
	var sum content
	end := &sum.changes
	for c := delta.changes; c != nil; c = c.earlier {
		*end = &change{Entry: c.Entry}
		end = &(*end).earlier
	}
	*end = value.changes
	return sum
}

// Equal implements optimistic.State.
func (*windowBase) Equal(a, b content) bool {
	x, y := a.changes, b.changes
	for x != y && x != nil && y != nil && bytes.Equal(x.Key, y.Key) && sameRow(x.Row, y.Row) {
		x, y = x.earlier, y.earlier
	}
	return x == y && sameRow(a.row, b.row)
}

func sameRow(a, b dirtyrows.Row) bool { return a.Exists == b.Exists && bytes.Equal(a.Data, b.Data) }
