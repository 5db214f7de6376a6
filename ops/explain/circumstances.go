package explain

import (
	"cmp"
	"context"
	"time"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
)

// Circumstances describe how a branch came to its verdict on a transaction.
type Circumstances struct {
	Time  time.Time    // time of the deciding block
	Order *query.Order // the order that brought the transaction; nil if its author may write on the branch
	// Promised is the verdict that an earlier receipt stated. It is nil if there was no receipt, or the
	// receipt has been discarded.
	Promised *ReceiptVerdict
	// Conflict explains why the transaction is excluded, or was before it was dropped or replayed.
	Conflict *Conflict
	// Settled is the block that resolved the transaction's dispute. It is nil if the dispute is open, or
	// there was none.
	Settled *Settlement
	// Cause says in whole sentences why the transaction waits. It is empty if it does not.
	Cause string `json:",omitempty"`
}

// Settlement is the block that has resolved a dispute.
type Settlement struct {
	Block  object.Hash
	Height uint64
	Time   time.Time
	By     object.Identity // author of the block's only batch, or else the producer of the block
}

// findResolution returns the block after from, up to head, that resolved the dispute about tx. It returns nil
// if there is no such block.
func findResolution(ctx context.Context, l *branch.Ledger, head, from branch.Block, tx exchange.TxID) (*Settlement, error) {
	for at := head; at.ID != from.ID && !at.Parent.IsZero(); {
		parent, err := l.Block(ctx, at.Parent)
		if err != nil {
			return nil, err
		}
		if at.ID == head.ID || at.Header.State != parent.Header.State {
			now, err := OutlineAt(ctx, l, at)
			if err != nil || now.Against(tx) != nil {
				return nil, err
			}
			before, err := OutlineAt(ctx, l, parent)
			if err != nil {
				return nil, err
			}
			if before.Against(tx) != nil {
				return describeResolution(ctx, l, at)
			}
		}
		at = parent
	}
	return nil, nil
}

// describeResolution describes the block that has resolved a dispute.
func describeResolution(ctx context.Context, l *branch.Ledger, b branch.Block) (*Settlement, error) {
	out := &Settlement{Block: b.ID, Height: b.Height, Time: exchange.TimeOf(b.TimeMillis), By: b.Producer}
	body, err := l.Body(ctx, b)
	if err != nil || len(body.Entries) != 1 {
		return out, err
	}
	batch, err := l.Batch(ctx, body.Entries[0].Batch)
	if err == nil && body.Entries[0].Runs[0].Verdict != object.VerdictDropped {
		out.By = batch.Author
	}
	return out, err
}

// addCircumstances fills in, for each branch, how the branch came to its verdict on the transaction that s
// describes; see [Circumstances].
func addCircumstances(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, s *Story) error {
	for i := range s.Fates {
		f := &s.Fates[i]
		if f.Block.IsZero() {
			continue
		}
		decided, err := l.Block(ctx, f.Block)
		if err != nil {
			return err
		}
		f.Time = exchange.TimeOf(decided.TimeMillis)
		if f.Promised, err = receiptVerdict(ctx, r, f.Branch, s.Transaction); err != nil {
			return err
		}
		if f.Order, err = orderOf(ctx, l, decided, s.Transaction); err != nil {
			return err
		}
		if err := addConflict(ctx, r, l, f, decided, s.Transaction); err != nil {
			return err
		}
	}
	return nil
}

// addConflict sets f.Conflict to the conflict that blocks, or once blocked, the transaction on f.Branch.
func addConflict(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, f *Fate, decided branch.Block, tx exchange.TxID) error {
	b, err := r.Refs.Branch(ctx, f.Branch)
	if err != nil {
		return err
	}
	now := &lazyRecords{}
	if now.block, err = l.Block(ctx, b.Head); err != nil {
		return err
	}
	if f.Cause, err = findCause(ctx, l, now.block, tx); ignoreMissing(err) != nil {
		return err
	}
	listing, err := now.cellsListing(ctx, l, tx)
	if err != nil {
		return err
	}
	reason := f.Reason
	switch {
	case reason != nil:
		if f.Settled, err = findResolution(ctx, l, now.block, decided, tx); plumbing.IsLacking(err) {
			err = nil
		}
	case len(listing) > 0: // the value was applied, and a conflict opened later
		reason = &exchange.Exclusion{Transaction: tx, Reason: object.ReasonInherited, Field: listing[0].Field, Partial: true}
		reason.Table, reason.Key = splitStateKey(listing[0].Row)
	default:
		reason, err = formerReason(ctx, l, f, decided, tx)
	}
	if err != nil || reason == nil {
		return err
	}
	found, err := conflictsOf(ctx, l, cmp.Or(reason.Block, f.Block), []exchange.Exclusion{*reason}, true, now, &lazyRecords{block: decided})
	if err == nil {
		f.Conflict = &found[0]
	}
	return err
}

// formerReason returns why a transaction was originally excluded. It applies to a transaction that was later
// dropped or replayed on this branch, or dropped on the source of a merge. It returns nil if no earlier block
// of the branch that dropped or replayed the transaction has excluded it.
func formerReason(ctx context.Context, l *branch.Ledger, f *Fate, decided branch.Block, tx exchange.TxID) (*exchange.Exclusion, error) {
	switch {
	case f.Order == nil:
		return nil, nil
	case f.Order.Kind == object.OrderDrop, f.Order.Kind == object.OrderReplay:
		return exclusionBefore(ctx, l, decided, tx)
	case f.Verdict == object.VerdictDropped && f.Order.Kind == object.OrderMerge:
		source, err := l.Block(ctx, f.Order.Source)
		if err != nil {
			return nil, err
		}
		return exclusionBefore(ctx, l, source, tx)
	}
	return nil, nil
}

// entryDecides reports whether e, an entry of a block, holds a verdict on the transaction tx.
func entryDecides(e *object.Entry, tx exchange.TxID) bool {
	return e.Batch == tx.Batch && runset.Has(e.Runs, tx.Index)
}

// orderOf returns the signed instruction, such as a merge, that brought tx into block b, or nil if there was
// none.
func orderOf(ctx context.Context, l *branch.Ledger, b branch.Block, tx exchange.TxID) (*query.Order, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		if e.Order == 0 || e.Order > uint64(len(body.Orders)) || !entryDecides(e, tx) {
			continue
		}
		id := body.Orders[e.Order-1]
		o, err := l.Order(ctx, id)
		if err != nil {
			return nil, err
		}
		return &query.Order{
			ID: id, Kind: o.Kind, Signer: o.Signer, Source: o.Source, Mode: o.Mode, Message: o.Message, Time: exchange.TimeOf(o.TimeMillis),
		}, nil
	}
	return nil, nil
}

// exclusionBefore returns why a transaction was excluded before a block decided it again, with the block that
// excluded it; nil if none did.
func exclusionBefore(ctx context.Context, l *branch.Ledger, b branch.Block, tx exchange.TxID) (_ *exchange.Exclusion, err error) {
	for !b.Parent.IsZero() {
		if b, err = l.Block(ctx, b.Parent); err != nil {
			return nil, err
		}
		body, err := l.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		if x, _ := exclusionIn(body, tx); x != nil {
			reason := exchange.ExclusionOf(tx.Batch, *x)
			reason.Block = cmp.Or(reason.Block, b.ID)
			return &reason, nil
		}
	}
	return nil, nil
}
