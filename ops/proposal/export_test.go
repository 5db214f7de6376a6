package proposal

import (
	"context"
	"slices"

	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table"
)

// Fill adds unsigned comments to an open proposal, in one block, until the proposal has the given number of
// acts.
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

// RecordAgain records the last act of a proposal a second time, as a dishonest delegate might do to collect
// the fee again. change may alter the event, and returns the transactions to record.
func RecordAgain(
	ctx context.Context, r *plumbing.Repository, number uint64, change func(e *Event, record func() []table.Spec) [][]table.Spec,
) error {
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

		e := &p.events[len(p.events)-1]
		_, err = appendBlock(ctx, c, p.target, "", change(e, func() []table.Spec { return appendEventSpecs(e, len(p.events), p.From) }))
		return err
	})
}

// Sign signs an event's act.
func (e *Event) Sign(lineage object.Hash, by key.Private) { e.sign(lineage, by) }

// Submission returns the event's act as it travels between machines.
func (e *Event) Submission() mempool.Submission { return e.submission() }
