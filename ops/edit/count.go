package edit

import (
	"context"
	"errors"
	"slices"

	"aergo/branch/conflicts"
	"aergo/repo/state"
	"aergo/table"
)

// Counter writes transactions in which edits of counters are additions.
type Counter struct {
	counting table.Counting
	last     [][]table.Spec // what the last transaction has become, if that adds more than it did
}

// NewCounter returns a counter for what a speller spells, on the state below that speller's view.
func NewCounter(ctx context.Context, s *Speller, tree state.Tree) *Counter {
	var book *conflicts.Book // read when the first counter is edited
	isOpen := func(row []byte, field string) (is bool, err error) {
		if book == nil {
			if book, err = conflicts.Open(ctx, tree); err != nil {
				return false, err
			}
		}
		return book.Row(string(row)).Open[field] != nil, nil
	}
	return &Counter{counting: table.Counting{View: s.view, Schema: s.schemas.Of, IsOpen: isOpen}}
}

// Write calls write with each transaction that a spelled one becomes, and says whether any has changed
// something. write must change nothing when it fails with ErrRefused.
//
// A transaction of several operations arrives in a merge whole or not at all, which a put of several fields
// does not. So the additions of a single put become a separate transaction, unless a rule needs both halves
// at once.
func (c *Counter) Write(specs []table.Spec, write func([]table.Spec) (changed bool, err error)) (bool, error) {
	counted, err := c.counting.Count(specs)
	if c.last = nil; err != nil || len(counted) == 0 && len(specs) > 0 {
		return false, err
	}
	if additions(counted) > additions(specs) {
		c.last = [][]table.Spec{counted}
	}
	if len(specs) == 1 && len(counted) == 2 {
		if _, err := write(counted[:1]); err == nil {
			c.last, counted = [][]table.Spec{counted[:1], counted[1:]}, counted[1:]
		} else if !errors.Is(err, ErrRefused) {
			return false, err
		}
	}
	return write(counted)
}

func additions(specs []table.Spec) (n int) {
	for i := range specs {
		if specs[i].Code == table.Incr {
			n++
		}
	}
	return n
}

// shown returns what the last transaction has become; asked is how it was requested. Fields have their
// columns' names.
func (c *Counter) shown(asked []table.Spec) [][]table.Spec {
	if c.last == nil {
		return [][]table.Spec{asked}
	}
	for _, specs := range c.last {
		for i := range specs {
			schema, _ := c.counting.Schema(specs[i].Table) // it has been read for counting
			specs[i].Fields = slices.Clone(specs[i].Fields)
			for j, f := range specs[i].Fields {
				specs[i].Fields[j].Name = schema.Names(f.Name)[0]
			}
		}
	}
	return c.last
}

// Literally makes transactions set counters rather than add to them, as decisions about cells do. It changes
// them in place.
func Literally(transactions [][]table.Spec) [][]table.Spec {
	for _, specs := range transactions {
		for i := range specs {
			specs[i].Literal = true
		}
	}
	return transactions
}

// Take returns what has been done to counters since the last call.
func (c *Counter) Take() (done table.Tallies) {
	done, c.counting.Tallies = c.counting.Tallies, nil
	return done
}
