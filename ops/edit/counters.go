package edit

import (
	"context"
	"errors"

	"aergo/branch/conflicts"
	"aergo/repo/state"
	"aergo/table"
)

// A CounterWriter rewrites edits of counter columns as additions, so that concurrent edits add up in a merge.
// For example, changing a stock of 20 to 18 is written as "add -2".
type CounterWriter struct {
	rewriter table.CounterRewriter
}

// NewCounterWriter returns a CounterWriter for the transactions that s has normalized. tree is the stored
// state beneath the overlay that s reads.
func NewCounterWriter(ctx context.Context, s *Normalizer, tree state.Tree) *CounterWriter {
	var openCells *conflicts.Set // opened when the first counter is edited
	isOpen := func(row []byte, field string) (is bool, err error) {
		if openCells == nil {
			openCells, err = conflicts.Open(ctx, tree)
			if err != nil {
				return false, err
			}
		}
		return openCells.Row(string(row)).Open[field] != nil, openCells.Err()
	}
	return &CounterWriter{rewriter: table.CounterRewriter{View: s.view, Schema: s.schemas.Of, IsOpen: isOpen}}
}

// Write converts the edits of counters in a normalized transaction to incr operations, and calls write with
// each resulting transaction. It reports whether the last of these transactions changed anything. write must
// have no effect when it fails with ErrRefused.
//
// A merge applies a transaction of several operations entirely or not at all, but merges a single put field
// by field. So when a single put turns into a put and an incr, they are written as two transactions, unless a
// rule needs both at once.
func (c *CounterWriter) Write(specs []table.Spec, write func([]table.Spec) (changed bool, err error)) (bool, error) {
	counted, err := c.rewriter.Count(specs)
	if err != nil || len(counted) == 0 && len(specs) > 0 {
		return false, err
	}
	if len(specs) == 1 && len(counted) == 2 {
		if _, err := write(counted[:1]); err == nil {
			counted = counted[1:]
		} else if !errors.Is(err, ErrRefused) {
			return false, err
		}
	}
	return write(counted)
}

// MarkLiteral makes the transactions set counters instead of adding to them, as conflict resolutions must. It
// modifies its argument, and returns it.
func MarkLiteral(transactions [][]table.Spec) [][]table.Spec {
	for _, specs := range transactions {
		for i := range specs {
			specs[i].Literal = true
		}
	}
	return transactions
}

// Take returns the tallies of counter edits since the last call, and resets them.
func (c *CounterWriter) Take() (done table.Tallies) {
	done = c.rewriter.Tallies
	c.rewriter.Tallies = nil
	return done
}
