package explain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/exchange"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
	"aergo/repo/store/derived"
)

// The transaction index maps batches to the blocks that have decided their transactions, so that a search for one
// transaction does not read the body of every block. Its keys are
//
//	'b' batch id, block id    the block has decided transactions of the batch
//	'h' block id              the block and all its ancestors are in the index
//
// Each search first adds the new blocks, or builds the index again if it is lost. A search works without the index if
// another process has it open, or the repository has no folder for derived data.

const (
	indexBatch = 'b'
	indexBlock = 'h'
)

// blocksWith returns the blocks with transactions of a batch, among all ancestors of the branches' heads. ok is false
// if there is no index.
func blocksWith(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, batch object.Hash) (blocks map[object.Hash]bool, ok bool, err error) {
	if r.Opts.DerivedPath == "" || r.Boundary() != nil {
		return nil, false, nil // the index of a shallow clone would lack blocks after the clone is deepened
	}
	x, err := derived.Open(r.Opts.DerivedPath)
	if errors.Is(err, derived.ErrInUse) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer x.Close()
	build := func(ctx context.Context, x *derived.Index) error { return indexHeads(ctx, r, l, x) }
	err = x.Use(ctx, build, func(ctx context.Context, x *derived.Index) error {
		blocks = map[object.Hash]bool{}
		prefix := append([]byte{indexBatch}, batch[:]...)
		return x.Range(ctx, prefix, nil, func(k, _ []byte) error {
			id, err := object.HashFromBytes(k[len(prefix):])
			blocks[id] = true
			return err
		})
	})
	return blocks, err == nil, err
}

// indexHeads adds the ancestors of every branch that are not in the index yet.
func indexHeads(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, x *derived.Index) error {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		if err := indexAncestors(ctx, l, x, b.Head, r.Opts.Limits.IndexedBlocks); err != nil {
			return err
		}
	}
	return nil
}

// indexAncestors adds a block and its ancestors, ancestors first and so many blocks with each write. If it is
// interrupted, the index still has all ancestors of each block in it.
func indexAncestors(ctx context.Context, l *branch.Ledger, x *derived.Index, head object.Hash, blocksPerWrite int) error {
	var missing []branch.Block
	seen := map[object.Hash]bool{}
	for stack := []object.Hash{head}; len(stack) > 0; {
		id := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if id.IsZero() || seen[id] {
			continue
		}
		seen[id] = true
		if _, known, err := x.Get(append([]byte{indexBlock}, id[:]...)); err != nil || known {
			if err != nil {
				return err
			}
			continue
		}
		b, err := l.Block(ctx, id)
		if err != nil {
			return err
		}
		missing = append(missing, b)
		stack = append(stack, b.Parent, b.Absorbed)
	}
	slices.SortFunc(missing, func(a, b branch.Block) int {
		switch {
		case a.TimeMillis < b.TimeMillis:
			return -1
		case a.TimeMillis > b.TimeMillis:
			return 1
		}
		return 0
	})
	var batch derived.Batch
	for i, b := range missing {
		body, err := l.Body(ctx, b)
		if err != nil {
			return err
		}
		for e := range body.Entries {
			k := append([]byte{indexBatch}, body.Entries[e].Batch[:]...)
			batch.Put(append(k, b.ID[:]...), nil)
		}
		batch.Put(append([]byte{indexBlock}, b.ID[:]...), nil)
		if (i+1)%blocksPerWrite == 0 || i+1 == len(missing) {
			if err := x.Write(&batch, b.ID[:]); err != nil {
				return err
			}
		}
	}
	return nil
}

// Circumstances tell how a branch came to its verdict on a transaction.
type Circumstances struct {
	Time  time.Time    // time of the deciding block
	Order *query.Order // the order by which the block took the transaction; nil if its author may write on the branch
	// Promised is the earlier verdict of a receipt; nil if there was none, or it is forgotten.
	Promised *Promised
	// Conflict tells why the transaction is excluded, or was before it was dropped or replayed.
	Conflict *Conflict
	// Settled is the end of the transaction's dispute; nil if the dispute is open, or there was none.
	Settled *Settled
}

// Settled is the block that has settled a dispute.
type Settled struct {
	Block  object.Hash
	Height uint64
	Time   time.Time
	By     object.Identity // author of the block's only batch, or else the producer of the block
}

// settledSince returns the block between a later head and an earlier block that has settled the dispute about a
// transaction; nil if none has.
func settledSince(ctx context.Context, l *branch.Ledger, head, from branch.Block, tx exchange.TxID) (*Settled, error) {
	for at := head; at.ID != from.ID && !at.Parent.IsZero(); {
		parent, err := l.Block(ctx, at.Parent)
		if err != nil {
			return nil, err
		}
		if at.ID == head.ID || at.Header.State != parent.Header.State {
			now, err := DisputedAt(ctx, l, at)
			if err != nil || now[tx] != nil {
				return nil, err
			}
			before, err := DisputedAt(ctx, l, parent)
			if err != nil {
				return nil, err
			}
			if before[tx] != nil {
				return settledBy(ctx, l, at)
			}
		}
		at = parent
	}
	return nil, nil
}

// settledBy describes the block that has settled a dispute.
func settledBy(ctx context.Context, l *branch.Ledger, b branch.Block) (*Settled, error) {
	out := &Settled{Block: b.ID, Height: b.Height, Time: exchange.TimeOf(b.TimeMillis), By: b.Producer}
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

// Transaction returns a transaction's author, message and operations, without its verdicts on the branches.
func Transaction(ctx context.Context, r *plumbing.Repository, name string) (Story, error) {
	s, _, err := FindTransaction(ctx, r, name)
	if err == nil {
		namingAt(ctx, r, "").operations(s.Operations)
	}
	return s, err
}

// FindTransaction is Transaction, and also returns the batch that holds the transaction.
func FindTransaction(ctx context.Context, r *plumbing.Repository, name string) (Story, branch.Batch, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return Story{}, branch.Batch{}, err
	}
	items, err := Select(ctx, r, l, name)
	if err != nil {
		return Story{}, branch.Batch{}, err
	}
	if len(items) != 1 || items[0].Count != 1 {
		return Story{}, branch.Batch{}, fmt.Errorf("%q: %w: name one transaction, as in 3f2a9c1e.17", name, plumbing.ErrNoRevision)
	}
	batch, err := l.Batch(ctx, items[0].Batch)
	if err != nil {
		return Story{}, branch.Batch{}, err
	}
	s := Story{
		Transaction: exchange.TxID{Batch: batch.ID, Index: items[0].First}, Author: batch.Author, Message: batch.Message,
		Batch: query.Batch{ID: batch.ID, Author: batch.Author, Message: batch.Message, Time: exchange.TimeOf(batch.TimeMillis), Total: batch.Count},
	}
	_, s.Operations, err = NewOperationReader(l).Read(ctx, batch, items[0].First)
	return s, batch, err
}

// addCircumstances adds to a story how each branch came to its verdict.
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
		if f.Promised, err = promised(ctx, r, f.Branch, s.Transaction); err != nil {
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

// addConflict adds to a fate what is in the way of the transaction, or was.
func addConflict(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, f *Fate, decided branch.Block, tx exchange.TxID) error {
	b, err := r.Refs.Branch(ctx, f.Branch)
	if err != nil {
		return err
	}
	now := &recorded{}
	if now.block, err = l.Block(ctx, b.Head); err != nil {
		return err
	}
	listing, err := now.listing(ctx, l, tx)
	if err != nil {
		return err
	}
	reason := f.Reason
	switch {
	case reason != nil:
		if f.Settled, err = settledSince(ctx, l, now.block, decided, tx); plumbing.IsLacking(err) {
			err = nil
		}
	case len(listing) > 0: // it was shown when it came
		reason = &exchange.Exclusion{Transaction: tx, Reason: object.ReasonInherited, Field: listing[0].Field, Partial: true}
		reason.Table, reason.Key = rowOf(listing[0].Row)
	default:
		reason, err = formerReason(ctx, l, f, decided, tx)
	}
	if err != nil || reason == nil {
		return err
	}
	found, err := conflictsOf(ctx, r, l, cmp.Or(reason.Block, f.Block), []exchange.Exclusion{*reason}, true, now, &recorded{block: decided})
	if err == nil {
		f.Conflict = &found[0]
	}
	return err
}

// formerReason returns why a transaction was excluded before it was dropped or replayed here, or dropped on the
// source of a merge. It returns nil if no block of that chain has excluded it.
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

// decides says whether an entry of a block decides a transaction.
func decides(e *object.Entry, tx exchange.TxID) bool {
	return e.Batch == tx.Batch && len(runset.Intersect(e.Runs, object.Run{First: tx.Index, Count: 1})) > 0
}

// orderOf returns the order by which a block took a transaction; nil if there was none.
func orderOf(ctx context.Context, l *branch.Ledger, b branch.Block, tx exchange.TxID) (*query.Order, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		if e.Order == 0 || e.Order > uint64(len(body.Orders)) || !decides(e, tx) {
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

// exclusionBefore returns why a transaction was excluded before a block decided it again, with the block that excluded
// it; nil if none did.
func exclusionBefore(ctx context.Context, l *branch.Ledger, b branch.Block, tx exchange.TxID) (*exchange.Exclusion, error) {
	for !b.Parent.IsZero() {
		parent, err := l.Block(ctx, b.Parent)
		if err != nil {
			return nil, err
		}
		b = parent
		body, err := l.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		for i := range body.Entries {
			e := &body.Entries[i]
			for _, x := range e.Excluded {
				if e.Batch != tx.Batch || x.Index != tx.Index {
					continue
				}
				reason := exchange.ExclusionOf(e.Batch, x)
				if reason.Block.IsZero() {
					reason.Block = b.ID
				}
				return &reason, nil
			}
		}
	}
	return nil, nil
}
