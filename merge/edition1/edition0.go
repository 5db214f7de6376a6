package edition1

import (
	"bytes"
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Blocks of edition 0 record neither the conflicts that their merges left unresolved, nor that a later merge
// or drop has resolved them. So if a merge of edition 0 has excluded a transaction on the source, the
// transaction counts as still in conflict, unless its cell has been edited since. That way no value is
// silently overwritten when two versions of aergo have worked on the same branch.

// edition0Disputes looks at the merges of edition 0 among the blocks that only the source has, and returns
// the conflicts that these merges have left unresolved.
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
