package statemachine

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// The network calls the hooks of its governor by system batches. They are all in the turn's last block of the
// default branch, the system block, which also has the turn's submissions for that branch.
//
// The invariant is that a hook runs on the default branch only when it is due. So transition recomputes the
// system batches of the system block, and refuses all others there. Any other branch may get a system batch
// only by a merge, and only one that the default branch has: the call then runs again on that branch's copy
// of the tables, which keeps later calls from conflicting, and has no way back.

// SetDue sets the system calls that the turn after the sandbox's tree has to make, until the next MoveTo. The
// producer and the validators of a turn must set the same. A turn that enacts an amendment or erases values
// makes none, so the calls stay due.
func (s *Sandbox) SetDue(calls []governance.SystemCall) { s.due = calls }

// systemFrame adds the system batches to the system block. It implements mempool.Frame.
type systemFrame struct {
	charter *governance.Charter
	due     []governance.SystemCall
}

// Open implements mempool.Frame.
func (f *systemFrame) Open(ctx context.Context, b *mempool.Draft) ([]branch.Span, error) {
	return f.putCalls(ctx, b, b.Ledger.State(b.Parent), f.due)
}

// Close implements mempool.Frame.
func (f *systemFrame) Close(context.Context, *mempool.Draft, *branch.Executor) ([]branch.Span, error) {
	return nil, nil
}

// putCalls writes a system batch with the calls whose functions exist in a state, and returns its span.
func (f *systemFrame) putCalls(ctx context.Context, b *mempool.Draft, in state.Tree, calls []governance.SystemCall) ([]branch.Span, error) {
	p, err := f.charter.DraftSystemCalls(ctx, b.Writer, in, b.Parent, calls)
	if err != nil || p.Count() == 0 {
		return nil, err
	}
	batch, err := b.Ledger.PutSystemBatch(b.Writer, p, b.Parent, nil, b.Sealer)
	return []branch.Span{{Batch: batch, Count: batch.Count}}, err
}

// newBlock is a block of a turn, with the batch of each entry.
type newBlock struct {
	branch.Block
	body    *object.Body
	batches []branch.Batch
}

// readBatches sets b.batches.
func (b *newBlock) readBatches(ctx context.Context, l *branch.Ledger) (err error) {
	b.batches = make([]branch.Batch, len(b.body.Entries))
	for i := range b.batches {
		if b.batches[i], err = l.Batch(ctx, b.body.Entries[i].Batch); err != nil {
			return err
		}
	}
	return nil
}

// isOnlySystem reports whether the block has system batches, and nothing else.
func (b *newBlock) isOnlySystem() bool {
	return len(b.batches) > 0 && len(b.body.Orders) == 0 &&
		!slices.ContainsFunc(b.batches, func(batch branch.Batch) bool { return !batch.IsSystem() })
}

// checkSystemEntries checks the system batches of a new block other than the system block: they come by a
// merge from the default branch.
func (t *transition) checkSystemEntries(ctx context.Context, b *newBlock) error {
	governed, _ := t.from.Branch(t.from.Default)
	for i, batch := range b.batches {
		if !batch.IsSystem() {
			continue
		}
		head, err := t.ledger.Block(ctx, governed.Head)
		if err != nil {
			return err
		}
		undecided, err := t.ledger.Undecided(ctx, head, batch)
		if err != nil {
			return err
		}
		if len(undecided) > 0 || b.body.Entries[i].Order == 0 || b.Branch == governed.ID {
			return fmt.Errorf("%w: batch %s has system calls that the network has not made", directorytree.ErrInvalid, batch.ID.Short())
		}
	}
	return nil
}

// checkSystemCalls checks that the turn has the system batches that are due, and no others. It follows
// check, and needs the records of the change's tags.
func (t *transition) checkSystemCalls(ctx context.Context, change *directorytree.Change) error {
	governed, _ := t.to.Branch(t.from.Default)
	last := &newBlock{}
	for _, b := range t.blocks {
		if b.ID == governed.Head && b.Branch == governed.ID && b.Absorbed.IsZero() && !t.isUnfinished {
			last = b
		} else if err := t.checkSystemEntries(ctx, b); err != nil {
			return err
		}
	}
	if t.isUnfinished {
		return nil
	}

	c, err := charterOf(ctx, t.repo, t.from)
	if err != nil {
		return err
	}
	due := t.due
	erased, err := erasuresIn(ctx, t.ledger.Objects, change.Tags)
	if err != nil {
		return err
	}
	if c.Due != nil || len(erased) > 0 {
		due = nil
	}
	return t.checkSystemBlock(ctx, c, last, due)
}

// checkSystemBlock checks the system batches of the system block, which has no header if the turn lacks it.
func (t *transition) checkSystemBlock(ctx context.Context, c *governance.Charter, b *newBlock, due []governance.SystemCall) error {
	governed, _ := t.to.Branch(t.from.Default)
	if b.Header != nil {
		governed.Head = b.Parent
	}
	parent, err := t.ledger.Block(ctx, governed.Head)
	if err != nil {
		return err
	}
	scratch, err := store.NewScratch(ctx, t.ledger.Objects)
	if err != nil {
		return err
	}
	want, err := c.DraftSystemCalls(ctx, scratch, t.ledger.State(parent), parent, due)
	if err != nil {
		return err
	}

	rest := b.batches
	if want.Count() > 0 {
		if len(rest) == 0 || !b.hasSystemBatch(0, want) {
			return fmt.Errorf("%w: it lacks the system calls that are due", directorytree.ErrInvalid)
		}
		rest = rest[1:]
	}
	if slices.ContainsFunc(rest, func(batch branch.Batch) bool { return batch.IsSystem() }) {
		return fmt.Errorf("%w: it has system calls that are not due", directorytree.ErrInvalid)
	}
	return nil
}

// hasSystemBatch reports whether an entry is a whole system batch of the producer, with the chunks of want.
func (b *newBlock) hasSystemBatch(entry int, want *branch.PendingBatch) bool {
	batch := b.batches[entry]
	return batch.IsSystem() && batch.Author.Key == b.Producer.Key && slices.Equal(batch.Chunks, want.Closed) && b.isWhole(entry)
}

// isWhole reports whether an entry has all transactions of its batch, in their order.
func (b *newBlock) isWhole(entry int) bool {
	next := uint64(0)
	for _, run := range b.body.Entries[entry].Runs {
		if run.First != next {
			return false
		}
		next += run.Count
	}
	return next == b.batches[entry].Count
}
