package conflicts

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// An OpenCell is a field of a row, with its conflicting values.
type OpenCell struct {
	Row, Field string
	Cell       cellmerge.Cell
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
