package edition1

import (
	"bytes"
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Blocks of edition 0 record neither the conflicts that their merges left open, nor decisions by a merge or a
// drop. So a transaction that such a merge has excluded on the source counts as open, unless the cell has
// been edited since. That way no value is silently overwritten because two versions of aergo have worked on a
// branch.

// edition0Disputes returns the disputes that merges of edition 0 have left open in the blocks that only the
// source has.
func (c *baseFinder) edition0Disputes(ctx context.Context, alone map[object.Hash]ancestry.Block) ([]branch.Dispute, error) {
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
					out = append(out, branch.Dispute{
						Key: x.Key, Field: x.Field, Left: []branch.DisputedTx{{Head: b.Absorbed, Batch: e.Batch, Index: x.Index}},
					})
				}
			}
		}
	}
	return out, nil
}

// sameCell reports whether a cell has the same value at b as in row, which is nil if absent.
func (c *baseFinder) sameCell(ctx context.Context, b branch.Block, row, key []byte, field string) (bool, error) {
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
