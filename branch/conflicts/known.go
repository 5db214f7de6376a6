package conflicts

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"aergo/internal/parallel"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// An OpenCell is a field of a row, with its conflicting values.
type OpenCell struct {
	Row, Field string
	Cell       cellmerge.Cell
}

// RecordsOf returns the records of all open cells of some rows, in key order. The cells of a row must come in
// the order of their fields. It sorts before it encodes, so that the state's update reads memory in sequence.
func RecordsOf(ctx context.Context, cells []OpenCell, workers int) ([]state.Edit, error) {
	type place struct {
		id           [value.HashSize]byte
		cell, length int32
	}
	order := make([]place, len(cells))
	for i := range cells {
		order[i] = place{value.Seen([]byte(cells[i].Row)), int32(i), int32(len(cells[i].Cell))}
	}
	parallel.Sort(workers, order, func(a, b place) int { return cmp.Or(bytes.Compare(a.id[:], b.id[:]), int(a.cell-b.cell)) })

	starts, numbers := make([]int, len(order)+1), make([]int, len(order))
	for i, at := range order {
		starts[i+1] = starts[i] + int(at.length)
		if i > 0 && at.id == order[i-1].id {
			numbers[i] = numbers[i-1] + int(order[i-1].length)
		}
	}
	records := slices.Grow([]state.Edit(nil), starts[len(order)])[:starts[len(order)]]
	return records, parallel.Each(ctx, workers, len(order), func(i int) error {
		appendCell(records[:starts[i]], order[i].id, numbers[i], &cells[order[i].cell])
		return nil
	})
}

// Known holds all open cells of one state, so that the merge which has written their records need not read
// them back. The zero value knows nothing.
type Known struct {
	Root  object.Hash
	Cells []OpenCell // those of a row are adjacent
}

// EachCell is like the function EachCell, for a tree in the store that has k.Root. It decodes no records if
// they are the same in both.
func (k Known) EachCell(ctx context.Context, tree state.Tree, fn func(row, field string, cell cellmerge.Cell)) error {
	if len(k.Cells) == 0 {
		return EachCell(ctx, tree, fn)
	}
	changed, err := Differing(ctx, state.New(tree.Reader(), k.Root), tree)
	if err != nil {
		return err
	}
	if len(changed) > 0 {
		return EachCell(ctx, tree, fn)
	}
	for _, c := range k.Cells {
		fn(c.Row, c.Field, c.Cell)
	}
	return nil
}

// ListKnown returns the open cells of the rows that k has read or modified. The rows come in no useful order.
func (k *Set) ListKnown() (cells []OpenCell) {
	for row, r := range k.rows {
		for field, cell := range r.Open {
			cells = append(cells, OpenCell{row, field, cell})
		}
	}
	return cells
}
