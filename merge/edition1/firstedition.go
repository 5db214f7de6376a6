package edition1

import (
	"bytes"
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Blocks of edition 0 keep no record of what their merges left open, and none of what somebody has decided by
// a merge or a drop. So what such a merge has left out on a source counts as open, unless the cell has been
// edited since: nobody's value is overwritten in silence because two versions of aergo have worked on a
// branch.

// undecidedBefore returns the disputes that merges of edition 0 have left open among the blocks that a
// source has alone.
func (c *common) undecidedBefore(ctx context.Context, alone map[object.Hash]ancestry.Block) ([]branch.Dispute, error) {
	var out []branch.Dispute
	for id, at := range alone {
		if at.Absorbed.IsZero() {
			continue
		}
		b, err := c.Chain.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		if edition, err := branch.EditionOf(b); err != nil || editions.Of(edition).ComparesStates {
			if err != nil {
				return nil, err
			}
			continue
		}
		body, err := c.Chain.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		for i := range body.Entries {
			e := &body.Entries[i]
			for j := range e.Excluded {
				x := &e.Excluded[j]
				if !x.Reason.Conflict() && x.Reason != object.ReasonOurs {
					continue
				}
				rows, err := c.rowsAt(ctx, c.source, [][]byte{x.Key})
				if err != nil {
					return nil, err
				}
				same, err := c.sameCell(ctx, b, rows[0], x.Key, x.Field)
				if err != nil {
					return nil, err
				}
				if same {
					out = append(out, branch.Dispute{Key: x.Key, Field: x.Field, Left: []branch.LeftOut{{Head: b.Absorbed, Batch: e.Batch, Index: x.Index}}})
				}
			}
		}
	}
	return out, nil
}

// sameCell says whether a block holds in a cell what a row does, nil for none.
func (c *common) sameCell(ctx context.Context, b branch.Block, row, key []byte, field string) (bool, error) {
	rows, err := c.rowsAt(ctx, b, [][]byte{key})
	if err != nil {
		return false, err
	}
	values := [][]byte{row, rows[0]}
	for i := range values {
		if field != "" && err == nil {
			values[i], _, err = c.Runtime.Lookup(values[i], field)
		}
	}
	return (values[0] == nil) == (values[1] == nil) && bytes.Equal(values[0], values[1]), err
}
