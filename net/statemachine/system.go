package statemachine

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// The network calls the functions (hooks) of its governor contract through batches of its own, the system
// batches. These batches are all in the system block, which is the last block that a delegate makes on the
// default branch in one turn. That block also holds the turn's submissions for the default branch.
//
// The invariant is that a hook runs on the default branch only when it is due. So [transition] recomputes the
// system batches of the system block, and rejects any other system batch on the default branch. Another
// branch may receive a system batch only by a merge, and only if the default branch has that batch. The call
// then runs again on the other branch's copy of the tables, which prevents conflicts with later calls. The
// repeated call cannot be merged back into the default branch.

// SetDue sets the system calls that a delegate must make in the turn that builds on the sandbox's Tree of
// Life. The setting lasts until the next MoveTo. The producer and the validators of a turn must set the same
// calls. A turn that enacts an amendment or erases values makes no system calls, so they stay due.
func (s *Sandbox) SetDue(calls []governance.SystemCall) { s.due = calls }

// newBlock is a block that a delegate has made in its turn, with the batch that each entry of the block's
// body refers to.
type newBlock struct {
	branch.Block
	body    *object.Body
	batches []branch.Batch
}

func readNewBlock(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, block branch.Block) (*newBlock, error) {
	batches, body, err := branch.Chain{Objects: l.Objects, Decoded: mempool.RelayedTo(r)}.Batches(ctx, block)
	return &newBlock{Block: block, body: body, batches: batches}, err
}

// isOnlySystem reports whether the block has system batches, and nothing else.
func (b *newBlock) isOnlySystem() bool {
	return len(b.batches) > 0 && len(b.body.Orders) == 0 &&
		!slices.ContainsFunc(b.batches, func(batch branch.Batch) bool { return !batch.IsSystem() })
}

// checkSystemEntries checks a new block other than the block in which the network makes its own system calls.
// Every batch of system calls in the new block must have been merged from the default branch.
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

// checkSystemCalls checks that the blocks which a delegate proposes in its turn have the required system
// batches, which hold the network's own calls, and no other system batches. It must be called after t.check,
// and the objects to which the tags in change refer must be stored.
func (t *transition) checkSystemCalls(ctx context.Context, change *directorytree.Change) error {
	governed, _ := t.to.Branch(t.from.Default)
	var system *newBlock
	for _, b := range t.blocks {
		isLast := b.ID == governed.Head && b.Branch == governed.ID && b.Absorbed.IsZero() && !t.isUnfinished
		if isLast && slices.ContainsFunc(b.batches, branch.Batch.IsSystem) {
			system = b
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
	erased, err := erasuresIn(ctx, t.ledger.Objects, change.Tags)
	if err != nil {
		return err
	}
	check := systemCheck{transition: t, charter: c, block: system}
	if c.Due != nil || len(erased) > 0 {
		return check.run(ctx, nil, governance.Bill{})
	}
	if check.tariff, err = governance.TariffAt(ctx, t.repo, t.from); err != nil {
		return err
	}
	if check.tariff == nil {
		return check.run(ctx, t.due, governance.Bill{})
	}

	err = check.runWithFees(ctx, change)
	if isInvalid(err) && t.isBeforeErasure() {
		return nil
	}
	return err
}

// isBeforeErasure reports whether this node has already applied an erasure that comes after the turn, which
// happens when a node catches up. The erasure has changed the sizes of batches, so the turn's fees cannot be
// recomputed. That is harmless: the erasure is final, so the turn is either final too, or will never become
// final.
func (t *transition) isBeforeErasure() bool {
	applied, earlier := t.repo.Erasures(), 0
	for tag := range t.from.Tags() {
		if applied.Contains(tag.Object) {
			earlier++
		}
	}
	return earlier < applied.Len()
}

// systemCheck verifies the system batches in a delegate's proposal by computing them again. These are the
// batches by which the network itself calls its governor.
type systemCheck struct {
	*transition
	charter *governance.Charter
	tariff  *governance.Tariff // nil without fees
	block   *newBlock          // nil if the turn has no system block
}

// runWithFees computes the fees of a change, and calls c.run with the resulting bill.
func (c systemCheck) runWithFees(ctx context.Context, change *directorytree.Change) error {
	payments, err := c.readPayments(c.block)
	if err != nil {
		return err
	}
	m, err := c.measure(ctx, c.tariff, change, c.block, payments)
	if err != nil {
		return err
	}
	return c.run(ctx, c.due, governance.MakeBill(m.items))
}

// run checks the system batches in c.block, which hold the network's own calls. The first batch must reserve
// the funds for the fees in bill, and make the calls listed in due. The last batch must make the remaining
// calls that charge these fees. The block must have no other system batch.
func (c systemCheck) run(ctx context.Context, due []governance.SystemCall, bill governance.Bill) error {
	governed, _ := c.to.Branch(c.from.Default)
	b := &newBlock{}
	if c.block != nil {
		b = c.block
		governed.Head = b.Parent
	}
	parent, err := c.ledger.Block(ctx, governed.Head)
	if err != nil {
		return err
	}
	before := c.ledger.CachedState(parent)
	if bill, err = c.filterChargeable(ctx, before, bill); err != nil {
		return err
	}

	first, err := c.checkBatch(ctx, 0, before, parent, append(bill.Opening(), due...))
	if err != nil || c.block == nil {
		return err
	}
	bill.ReadOpening(b.body.Entries[0].Runs)
	if err := c.checkFunds(ctx, before, bill.Held); err != nil {
		return err
	}

	after, last := c.ledger.CachedState(b.Block), len(b.batches)-1
	if bill, err = c.filterChargeable(ctx, after, bill); err != nil {
		return err
	}
	bill.ReadClosing(b.body.Entries[last].Runs)
	closing, err := c.checkBatch(ctx, last, after, parent, bill.Closing())
	if err != nil {
		return err
	}
	if first+closing > len(b.batches) || slices.ContainsFunc(b.batches[first:len(b.batches)-closing], branch.Batch.IsSystem) {
		return fmt.Errorf("%w: it has system calls that are not due", directorytree.ErrInvalid)
	}
	return c.checkFunds(ctx, after, bill.Late)
}

// filterChargeable returns bill unchanged if the governor contract in the given state has the functions that
// charge fees. Otherwise it returns an empty bill.
func (c systemCheck) filterChargeable(ctx context.Context, in state.Tree, bill governance.Bill) (governance.Bill, error) {
	if len(bill.Held)+len(bill.Late) == 0 {
		return bill, nil
	}
	if can, err := c.charter.CanChargeIn(ctx, in); err != nil || !can {
		return governance.Bill{}, err
	}
	return bill, nil
}

// checkBatch checks one entry of the block that holds the network's own contract calls. The entry with the
// given index must be a batch with exactly the given calls, except the calls of functions that do not exist
// in the state tree passed as in. checkBatch returns the number of entries that it has checked: 1, or 0 if no
// call remains.
func (c systemCheck) checkBatch(
	ctx context.Context, entry int, in state.Tree, parent branch.Block, calls []governance.SystemCall,
) (entries int, err error) {
	if len(calls) == 0 {
		return 0, nil
	}
	scratch, err := store.NewScratch(ctx, c.ledger.Objects)
	if err != nil {
		return 0, err
	}
	want, err := c.charter.DraftSystemCalls(ctx, scratch, in, parent, calls)
	if err != nil || want.Count() == 0 {
		return 0, err
	}
	if c.block == nil || !c.block.hasSystemBatch(entry, want) {
		return 0, fmt.Errorf("%w: it lacks the system calls that are due", directorytree.ErrInvalid)
	}
	return 1, nil
}

// checkFunds fails if, in the given state, a payer lacks the funds for one of the groups of fees, so that the
// governor has refused that group.
func (c systemCheck) checkFunds(ctx context.Context, in state.Tree, groups []governance.BillGroup) error {
	short, err := c.tariff.FindShortfalls(ctx, in, groups)
	if err == nil && len(short) > 0 {
		err = short[0]
	}
	return err
}

// hasSystemBatch reports whether the block's entry with the given index includes the whole of a system batch
// (the network's own calls) that the block's producer has signed, and that has the same transactions as want.
func (b *newBlock) hasSystemBatch(entry int, want *branch.PendingBatch) bool {
	batch := b.batches[entry]
	return batch.IsSystem() && batch.Author.Key == b.Producer.Key && slices.Equal(batch.Chunks, want.Closed) && b.isWhole(entry)
}

// isWhole reports whether the block's [object.Entry] with the given index has all transactions of its batch,
// in their order.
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
