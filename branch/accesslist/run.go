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

// A scan reads all rows below a prefix, those that come and go included. To the engine it is one read, of a
// unit that stands for the prefix, and every change of a row is a delta on the units of the row's prefixes:
// so changes do not wait for each other, and a scan runs again if one comes before it.
//
// A transaction that changes a row cannot know which prefixes will be scanned. So transactions run window
// after window, and have units for prefixes of the lengths that earlier windows have scanned, and of length
// 0. A scan reads the longest unit that its prefix begins with. Windows also bound the deltas that one read
// has to add up.
const (
	firstWindow   = 16 // transactions; each window is twice as large as the one before
	largestWindow = 512
	maxLengths    = 16
)

// Run runs n transactions on a state, which it does not change, and returns the rows that they have changed.
// The error is that of the first transaction that fails.
//
// It calls execute any number of times for each transaction, on any of the pool's workers, but never twice at
// once; the last call counts. execute has to be a function of what it reads in the view, and to pass the
// view's errors on.
//
// It tells note what each transaction has touched, one after another, while later ones are executed. If that
// fails, so does Run.
func Run(
	ctx context.Context, pool *dtt.Pool, base state.Tree, n int, execute func(i int, v *View) error, note func(i int, t *Touched) error,
) (*dirtyrows.Rows, error) {
	before := &settled{ctx: ctx, base: base, rows: &dirtyrows.Rows{}, lengths: []int{0}}
	engine := optimistic.NewDiscoverer[unit, content](before)
	views := make([]*View, pool.Workers())
	for i := range views {
		views[i] = &View{before: before}
	}
	var noting errgroup.Group
	defer func() { _ = noting.Wait() }() // on an early return, the error that caused it takes precedence

	for first, size := 0, firstWindow; first < n; first, size = first+size, min(2*size, largestWindow) {
		window := make([]Touched, min(size, n-first))
		result, err := engine.Run(ctx, pool, len(window), func(_ context.Context, i int, units *optimistic.KeyView[unit, content]) error {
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

		if err := noting.Wait(); err != nil {
			return nil, err
		}
		noting.Go(func() error {
			for i := range window {
				if err := note(first+i, &window[i]); err != nil {
					return err
				}
			}
			return nil
		})
		before.take(result, window)
	}
	return before.rows, noting.Wait()
}

// failure takes the error of a transaction through the engine, which would number it by its place in a
// window.
type failure struct{ error }

// unit is a row, or all rows below a prefix.
type unit struct {
	key      string
	isPrefix bool
}

// content is what a unit holds: the row, or the changes that the window has made below the prefix.
type content struct {
	row     dirtyrows.Row
	changes *change
}

// change is a row after a transaction, with the changes before it. It never changes itself.
type change struct {
	dirtyrows.Entry
	earlier *change
}

// newest returns what the changes have left of the rows below a prefix, ascending.
func (c *change) newest(prefix []byte) (rows []dirtyrows.Entry) {
	for ; c != nil; c = c.earlier {
		if bytes.HasPrefix(c.Key, prefix) {
			rows = append(rows, c.Entry)
		}
	}
	slices.SortStableFunc(rows, func(a, b dirtyrows.Entry) int { return bytes.Compare(a.Key, b.Key) })
	return slices.CompactFunc(rows, func(a, b dirtyrows.Entry) bool { return bytes.Equal(a.Key, b.Key) })
}

// settled is the state before a window. It implements optimistic.State, and changes only between windows.
type settled struct {
	ctx     context.Context
	base    state.Tree
	rows    *dirtyrows.Rows // on top of base
	lengths []int           // of the prefixes that have units, ascending from 0
}

// take moves on behind a window.
func (s *settled) take(result *optimistic.Discovered[unit, content], window []Touched) {
	for _, c := range result.Changes {
		if u := result.Keys[c.Unit]; !u.isPrefix {
			s.rows.Set(u.key, c.Value.row)
		}
	}

	for i := range window {
		for _, prefix := range window[i].Below {
			if at, has := slices.BinarySearch(s.lengths, len(prefix)); !has && len(s.lengths) < maxLengths {
				s.lengths = slices.Insert(s.lengths, at, len(prefix))
			}
		}
	}
}

// unitAbove returns the narrowest unit that has all rows below a prefix.
func (s *settled) unitAbove(prefix []byte) unit {
	at, has := slices.BinarySearch(s.lengths, len(prefix))
	if !has {
		at--
	}
	return unit{key: string(prefix[:s.lengths[at]]), isPrefix: true}
}

// Load implements optimistic.State.
func (s *settled) Load(u unit) (content, error) {
	if u.isPrefix {
		return content{}, nil
	}
	if row, ok := s.rows.Get(u.key); ok {
		return content{row: row}, nil
	}
	data, exists, err := s.base.Get(s.ctx, []byte(u.key))
	return content{row: dirtyrows.Row{Data: data, Exists: exists}}, err
}

// Add implements optimistic.State. Only prefixes have deltas.
func (*settled) Add(value, delta content) content {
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
func (*settled) Equal(a, b content) bool {
	x, y := a.changes, b.changes
	for x != y && x != nil && y != nil && bytes.Equal(x.Key, y.Key) && sameRow(x.Row, y.Row) {
		x, y = x.earlier, y.earlier
	}
	return x == y && sameRow(a.row, b.row)
}

func sameRow(a, b dirtyrows.Row) bool { return a.Exists == b.Exists && bytes.Equal(a.Data, b.Data) }
