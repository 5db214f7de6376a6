package proposal

import (
	"context"
	"slices"

	"aergo/ops/plumbing"
	"aergo/table"
)

// Fill gives an open proposal so many acts, in one block: the new ones are comments that nobody has signed.
func Fill(ctx context.Context, r *plumbing.Repository, number uint64, acts int) error {
	return r.Update(ctx, "proposal", func(c *plumbing.Change) error {
		if _, _, err := c.Begin(ctx); err != nil {
			return err
		}
		at, err := originOf(ctx, c.Repo, "")
		if err != nil {
			return err
		}
		p, err := at.readProposal(ctx, number)
		if err != nil {
			return err
		}

		var rows []table.Spec
		for position := len(p.events); position < acts; position++ {
			rows = append(rows, appendEventSpecs(&Event{Act: Act{Kind: Comment, Number: number}, Time: p.Opened}, position, p.From)[0])
		}
		_, err = appendBlock(ctx, c, p.target, "Talk", slices.Collect(slices.Chunk(rows, 100)))
		return err
	})
}
