package sheet

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/ops/plumbing"
)

// HeldRow keeps a row at a position of a view, wherever the view's order and filters would put it. The page
// holds the rows that its user has committed, so that they do not jump away.
type HeldRow struct {
	Row      string `json:"row"` // Row.ID
	Position int    `json:"position"`
}

// MaxHeldRows limits Request.Held.
const MaxHeldRows = 100

// holdRows returns the complete order o with the held rows at their positions. It skips rows that do not
// exist.
func (g *grid) holdRows(ctx context.Context, o *rowOrder, held []HeldRow) (*rowOrder, error) {
	if len(held) > MaxHeldRows {
		return nil, userError{plumbing.ErrTooLarge, fmt.Sprintf("a request can hold at most %d rows", MaxHeldRows), "hold fewer rows"}
	}
	out := &rowOrder{root: o.root, data: slices.Clip(o.data)}
	isHeld := map[string]bool{}
	var positions []int
	var spans []span
	for _, h := range slices.SortedFunc(slices.Values(held), func(a, b HeldRow) int { return cmp.Compare(a.Position, b.Position) }) {
		tuple, err := tupleOf(h.Row)
		if err != nil {
			return nil, err
		}
		row, err := g.storedRow(ctx, g.session.head.ID, tuple)
		if err != nil {
			return nil, err
		}
		if row != nil && !isHeld[string(tuple)] {
			isHeld[string(tuple)] = true
			positions, spans = append(positions, h.Position), append(spans, out.appendRow(nil, tuple))
		}
	}

	out.rows = slices.DeleteFunc(slices.Clone(o.rows), func(s span) bool { return isHeld[string(o.tuple(s))] })
	for i, position := range positions {
		out.rows = slices.Insert(out.rows, max(0, min(position, len(out.rows))), spans[i])
	}
	out.total = len(out.rows)
	return out, nil
}
