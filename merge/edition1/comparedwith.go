package edition1

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflictsv1"
	"aergo/repo/object"
)

// ComparedWith returns the sorted IDs of the blocks, other than source and target, whose states are read when
// source is merged into target. These are the merge bases and, for each unresolved conflict, the heads whose
// values were excluded and the merge bases of the conflicting cell.
func ComparedWith(ctx context.Context, chain branch.Chain, target, source branch.Block) ([]object.Hash, error) {
	l := &branch.Ledger{Chain: chain}
	c := newBaseFinder(l, l.Objects, target, source)
	out := map[object.Hash]bool{}
	if _, _, err := c.mergeBases(ctx, [2]map[object.Hash]bool{}); err != nil {
		return nil, err
	}
	rows := map[string]map[string]*cellHistory{}
	for side, at := range []branch.Block{target, source} {
		list, err := l.Disputes(ctx, at)
		if err != nil {
			return nil, err
		}
		for i := range list {
			list[i].AddHeads(cellIn(rows, list[i].Cell()).without[side])
			list[i].AddHeads(out)
		}
	}
	inheritRowHeads(rows)
	for row, cells := range rows {
		for field, cell := range cells {
			id := conflictsv1.Cell{Key: row, Field: field}
			if _, _, err := c.mergeBases(ctx, cell.without); err != nil {
				return nil, err
			}
			heads := maps.Clone(cell.without[0])
			maps.Copy(heads, cell.without[1])
			for head := range heads {
				if head.IsZero() {
					continue
				}
				at, err := c.Chain.Block(ctx, head)
				if err != nil {
					return nil, err
				}
				both, err := c.sharedWith(ctx, id, at, cell.without)
				if err == nil {
					err = c.addBases(ctx, both, out, 0)
				}
				if err != nil {
					return nil, err
				}
			}
		}
	}
	for _, w := range slices.Collect(maps.Values(c.walks)) {
		if err := c.addBases(ctx, w.common, out, 0); err != nil {
			return nil, err
		}
	}
	for _, id := range [...]object.Hash{{}, target.ID, source.ID} {
		delete(out, id)
	}
	return ancestry.Sorted(out), nil
}

// addBases adds blocks to a set. If there are several blocks, it also adds the merge bases of these blocks,
// recursively.
func (c *baseFinder) addBases(ctx context.Context, blocks []ancestry.Block, to map[object.Hash]bool, depth int) error {
	var first branch.Block
	for i, at := range blocks {
		to[at.ID] = true
		b, err := c.Chain.Block(ctx, at.ID)
		if err != nil {
			return err
		}
		if i == 0 || depth == maxBaseDepth {
			first = b
			continue
		}
		rows := []conflictsv1.Cell{{}} // an undisputed cell, followed by the disputed cells
		for _, b := range []branch.Block{first, b} {
			list, err := c.disputesAt(ctx, b)
			if err != nil {
				return err
			}
			for i := range list {
				rows = append(rows, list[i].Cell(), list[i].Cell().Row())
			}
		}
		for _, row := range rows {
			before, err := c.cellBases(ctx, row, first, b)
			if err == nil {
				err = c.addBases(ctx, before, to, depth+1)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
