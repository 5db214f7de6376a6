package erase

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/branch/runset"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/ops/edit"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// remake returns the block that takes the place of a block, which is that block itself unless it is stale.
func (x *recommit) remake(ctx context.Context, id object.Hash) (branch.Block, error) {
	if made, ok := x.replaced[id]; ok {
		return made, nil
	}
	b, err := x.ledger.Block(ctx, id)
	if err != nil || !x.stale[id] {
		return b, err
	}
	body, err := x.ledger.Body(ctx, b)
	if err != nil {
		return b, err
	}
	head, err := x.remake(ctx, b.Parent)
	if err != nil {
		return b, err
	}

	x.inheritPostponed(id, b.Parent)
	if !b.Absorbed.IsZero() {
		x.replaced[id], err = x.remakeMerge(ctx, head, b, body)
		x.inheritPostponed(id, b.Absorbed)
		return x.replaced[id], err
	}
	if len(body.Orders) == 1 {
		order, err := x.ledger.Order(ctx, body.Orders[0])
		if err != nil {
			return b, err
		}
		if order.Holds != nil {
			x.replaced[id], err = x.remakeHoldingReplay(ctx, id, head, order)
			return x.replaced[id], err
		}
	}
	can, err := x.canRepeatDecision(ctx, head, body)
	if err != nil {
		return b, err
	}
	if !can {
		x.noteLeftOut(id)
		x.replaced[id] = head
		return head, nil
	}
	for _, entry := range body.Entries {
		if head, err = x.remakeEntry(ctx, id, head, body, entry); err != nil {
			return b, err
		}
	}
	x.replaced[id] = head
	return head, nil
}

func (x *recommit) noteLeftOut(decision object.Hash) {
	x.notef("left out the resolution %s, whose conflict has changed; see aergo conflicts", decision.Short())
}

// remakeHoldingReplay repeats on head the order of the block id, a replay that holds transactions. It takes
// one block, so that none of them is left half applied.
func (x *recommit) remakeHoldingReplay(ctx context.Context, id object.Hash, head branch.Block, old *object.Order) (branch.Block, error) {
	sealer, err := x.change.Repo.Sealer(ctx, x.ledger)
	if err != nil {
		return head, err
	}
	req := merge.Request{Branch: x.on.ID, Message: old.Message, Signer: sealer, Now: x.change.Repo.Now()}
	for _, h := range old.Holds {
		items, err := x.remakeItems(ctx, h.Items)
		if err != nil {
			return head, err
		}
		for _, item := range items {
			for i := uint64(0); i < item.Count && h.Fate == object.FateDisplaced; i++ {
				tx := branch.TxID{Batch: item.Batch, Index: item.First + i}
				req.Policy.Displaced = append(req.Policy.Displaced, cellwise.Claim{Tx: tx, Row: h.Row, Field: h.Field})
			}
		}
	}
	items, err := x.remakeItems(ctx, old.Items)
	if err != nil {
		return head, err
	}

	made, err := merge.Select(ctx, x.ledger, x.writer, merge.Selection{Target: head, Kind: old.Kind, Items: items}, req)
	if errors.Is(err, merge.ErrNothing) || errors.Is(err, merge.ErrWrongResult) || errors.Is(err, branch.FaultOrderHold) {
		x.noteLeftOut(id)
		return head, nil
	}
	if err != nil {
		return head, err
	}
	return made.Block, nil
}

// remakeItems returns the selections that take the place of old, without those that other clones must sign.
func (x *recommit) remakeItems(ctx context.Context, old []object.Selection) (items []object.Selection, _ error) {
	for _, item := range old {
		batch, err := x.ledger.Batch(ctx, item.Batch)
		if err != nil {
			return nil, err
		}
		batch, ok, err := x.remakeBatch(ctx, batch)
		if err != nil {
			return nil, err
		}
		if ok {
			item.Batch = batch.ID
			items = append(items, item)
		}
	}
	return items, nil
}

// canRepeatDecision reports whether a block that replays or drops transactions can be repeated whole on head.
// It may apply a copy of a transaction that it drops, and a part of it would lose the change or count it
// twice. The result is true for other blocks.
func (x *recommit) canRepeatDecision(ctx context.Context, head branch.Block, body *object.Body) (bool, error) {
	decides := map[uint64]bool{}
	for i, id := range body.Orders {
		order, err := x.ledger.Order(ctx, id)
		if err != nil {
			return false, err
		}
		if order.Kind != object.OrderPick {
			decides[uint64(i+1)] = true
		}
	}
	if len(decides) == 0 {
		return true, nil
	}

	for _, entry := range body.Entries {
		old, err := x.ledger.Batch(ctx, entry.Batch)
		if err != nil || len(old.Originals()) > 0 && x.stale[old.Mark.Block] { // it stands in for a call of a stale batch
			return false, err
		}
		if old.ByMerge() || old.IsSystem() {
			continue
		}
		batch, ok, err := x.remakeBatch(ctx, old)
		if err != nil || !ok {
			return false, err
		}
		verdicts, err := x.ledger.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
		settled := runset.Subtract(runset.Union(entry.Runs), runset.Only(verdicts, object.VerdictExcluded))
		if err != nil || decides[entry.Order] && len(settled) > 0 {
			return false, err
		}
	}
	return true, nil
}

// remakeMerge repeats the merge b on head. If that is refused, the source stays on a branch of its own.
func (x *recommit) remakeMerge(ctx context.Context, head, b branch.Block, body *object.Body) (branch.Block, error) {
	source, err := x.remake(ctx, b.Absorbed)
	if err != nil {
		return head, err
	}
	merged, err := x.repeatMerge(ctx, head, source, body)
	if isDiskFailure(err) {
		return head, err
	}
	if err != nil {
		name := source.ID.Short()
		if !x.shared[source.ID] {
			name = string(x.setAside(source))
		}
		x.notef("could not repeat the merge %s (%v); run aergo merge %s", b.ID.Short(), err, name)
		return head, ctx.Err()
	}
	return merged, nil
}

// repeatMerge merges source into head as the order in body did. It fails if that order used merge logic which
// head lacks, since the usual rules would give other values.
func (x *recommit) repeatMerge(ctx context.Context, head, source branch.Block, body *object.Body) (branch.Block, error) {
	if len(body.Orders) == 0 {
		return x.merge(ctx, head, source, merging.FromRemote, merging.Request{})
	}
	order, err := x.ledger.Order(ctx, body.Orders[0])
	if err != nil {
		return head, err
	}
	if order.Mode != object.ModeResolve {
		req := merging.Request{Message: order.Message, Mode: order.Mode, Imported: object.ImportedIn(order.Extensions)}
		return x.merge(ctx, head, source, merging.FromRemote, req)
	}
	logic, err := x.ledger.MergeLogic(ctx, head, x.on.ID)
	if err != nil {
		return head, err
	}
	if logic == nil {
		return head, errors.New("it needs the merge logic of its branch")
	}
	return x.merge(ctx, head, source, merging.FromRemote, merging.Request{Message: order.Message, HoldsFailed: order.Holds != nil})
}

// merge merges source into head, and moves no ref.
func (x *recommit) merge(ctx context.Context, head, source branch.Block, from merging.Route, req merging.Request) (branch.Block, error) {
	target := x.on
	target.Name, target.Head = erasure.Prefix+"work", head.ID // the branch's pending transactions follow later
	unapplied := &plumbing.Change{Repo: x.change.Repo, Ledger: x.ledger, Writer: x.writer}
	out, err := merging.MergeBlock(ctx, unapplied, target, merging.Source{Block: source, From: from}, req)
	if err != nil {
		return head, err
	}
	return x.ledger.Block(ctx, out.Block)
}

// remakeEntry repeats on head what the stale block id did with one batch.
func (x *recommit) remakeEntry(
	ctx context.Context, id object.Hash, head branch.Block, body *object.Body, entry object.Entry,
) (branch.Block, error) {
	old, err := x.ledger.Batch(ctx, entry.Batch)
	if err != nil || old.ByMerge() || old.IsSystem() { // these follow from the other batches
		return head, err
	}
	batch, ok, err := x.remakeBatch(ctx, old)
	if err != nil || !ok {
		return head, err
	}
	if entry.Order > 0 {
		order, err := x.ledger.Order(ctx, body.Orders[entry.Order-1])
		if err != nil {
			return head, err
		}
		if order.Kind != object.OrderPick {
			decided, _, err := x.order(ctx, head, order.Kind, batch, entry.Runs)
			return decided, err
		}
	}

	p := postponed{old, batch, entry}
	made, waiting, err := x.commit(ctx, head, batch, entry.Runs)
	if isDiskFailure(err) {
		return head, err
	}
	if err != nil {
		waiting = math.MaxInt
	}
	if waiting > len(entry.Excluded) {
		if err := x.postpone(ctx, id, head, p, waiting); err == nil || isDiskFailure(err) {
			return head, err
		}
	}
	if err != nil {
		return head, err
	}
	return made, x.accept(ctx, p, head, made, waiting)
}

// accept checks the block that commits p again on head, and tells the user if more of it waits than before.
func (x *recommit) accept(ctx context.Context, p postponed, head, made branch.Block, waiting int) error {
	x.isUsed[p.batch.ID] = true
	if waiting > len(p.entry.Excluded) {
		x.notef("some changes of the commit %q no longer apply, and wait; see aergo conflicts", p.batch.Message)
	}
	if made.ID == head.ID || !x.isOnOrigin && !x.hasGaps && len(x.postponed) == 0 {
		return nil
	}
	return x.review(ctx, p.old, made)
}

// remakeBatch returns the batch that takes the place of old. ok is false if another clone has to sign it.
func (x *recommit) remakeBatch(ctx context.Context, old branch.Batch) (batch branch.Batch, ok bool, err error) {
	if made, known := x.batches[old.ID]; known {
		return made, made.Batch != nil, nil
	}
	if is, err := x.isBatchStale(ctx, old); err != nil || !is {
		return old, true, err
	}
	if _, isOurs := x.authors[old.ID]; !isOurs {
		x.batches[old.ID], x.leftOut = branch.Batch{}, append(x.leftOut, old)
		x.hasGaps = true
		return old, false, nil
	}
	seen, err := x.remake(ctx, old.Mark.Block)
	if err != nil {
		return old, false, err
	}
	batch, err = x.signAgain(ctx, old, seen)
	x.batches[old.ID], x.authors[batch.ID] = batch, x.authors[old.ID]
	return batch, true, err
}

// signAgain signs the transactions of a batch without the erased values, as made on the block seen.
func (x *recommit) signAgain(ctx context.Context, old branch.Batch, seen branch.Block) (branch.Batch, error) {
	_, author, err := x.signers(ctx, old)
	if err != nil {
		return old, err
	}
	record := *old.Batch
	record.Mark, record.Chunks = seen.Mark(), slices.Clone(old.Chunks)
	if err := x.rewriteChunks(ctx, record.Chunks); err != nil {
		return old, err
	}
	return branch.PutBatch(x.writer, &record, author)
}

func (x *recommit) signers(ctx context.Context, batch branch.Batch) (sealer, author branch.Signer, err error) {
	sealer, author, err = edit.Signers(ctx, x.change.Repo, x.ledger, x.authors[batch.ID])
	if author.Identity.Key == batch.Author.Key {
		author.Identity.Name = batch.Author.Name
	}
	return sealer, author, err
}

// commit makes a block on head with some transactions of a batch, and returns how many of them wait. If an
// ordinary commit results in the same batch, it makes that, since only such a block can be amended or reset.
func (x *recommit) commit(ctx context.Context, head branch.Block, batch branch.Batch, runs []object.Run) (branch.Block, int, error) {
	sealer, author, err := x.signers(ctx, batch)
	if err != nil {
		return head, 0, err
	}
	_, isOurs := x.authors[batch.ID]
	if isOurs && batch.Mark.Block == head.ID && author.Identity == batch.Author && runset.Count(runs) == batch.Count {
		p, now := branch.NewPendingBatch(head), x.change.Repo.Now()
		p.Closed, p.Values = batch.Chunks, batch.NamesValues()
		offer, _ := batch.Offer() // with another offer, the batch is not the same
		made, signed, err := x.ledger.Commit(ctx, x.writer, p, branch.CommitRequest{
			Branch: x.on.ID, Head: head, Author: author, Sealer: sealer, Message: batch.Message, Authored: batch.TimeMillis, Now: now, Offer: offer,
			Imported: object.ImportedIn(batch.Extensions),
		})
		if err == nil && signed.ID == batch.ID {
			return made, 0, nil
		}
	}
	return x.order(ctx, head, object.OrderPick, batch, runs)
}

// order picks, replays or drops some transactions of a batch, and returns how many of them wait.
func (x *recommit) order(
	ctx context.Context, head branch.Block, kind object.OrderKind, batch branch.Batch, runs []object.Run,
) (branch.Block, int, error) {
	out, err := x.sealOrder(ctx, head, kind, batch, runs)
	if err != nil {
		return head, 0, plumbing.Ignore(err, merge.ErrNothing)
	}
	return out.Block, len(out.Excluded), nil
}

func (x *recommit) sealOrder(
	ctx context.Context, head branch.Block, kind object.OrderKind, batch branch.Batch, runs []object.Run,
) (*merge.Result, error) {
	sealer, err := x.change.Repo.Sealer(ctx, x.ledger)
	if err != nil {
		return nil, err
	}
	if kind == object.OrderPick { // a merge that was made again may have brought the batch already
		decided, err := x.ledger.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
		if err != nil {
			return nil, err
		}
		runs = runset.Subtract(runset.Union(runs), decided)
		if len(runs) == 0 {
			return nil, merge.ErrNothing
		}
	}
	s := merge.Selection{Target: head, Kind: kind}
	for _, run := range runs {
		s.Items = append(s.Items, object.Selection{Batch: batch.ID, First: run.First, Count: run.Count})
	}
	req := merge.Request{Branch: x.on.ID, Message: batch.Message, Signer: sealer, Now: x.change.Repo.Now()}
	if _, isOurs := x.authors[batch.ID]; isOurs && kind == object.OrderPick {
		req.Message = fmt.Sprintf("%.1000s%s", batch.Message, ownTrailer)
	}
	return merge.Select(ctx, x.ledger, x.writer, s, req)
}

// rewriteChunks puts the result of rewriteChunk in the place of each chunk.
func (x *recommit) rewriteChunks(ctx context.Context, chunks []object.ChunkRef) error {
	for i := range chunks {
		data, err := x.writer.Get(ctx, chunks[i].Hash)
		if err != nil {
			return err
		}
		c, err := x.rewriteChunk(chunks[i].Hash, data)
		if err != nil {
			return err
		}
		data = c.Encode()
		chunks[i].Hash = object.Sum(data)
		if err := x.writer.Put(object.KindChunk, chunks[i].Hash, data); err != nil {
			return err
		}
	}
	return nil
}

// rewriteChunk returns the chunk h without the erased values, in which reverts name the new batches.
func (x *recommit) rewriteChunk(h object.Hash, data []byte) (*object.Chunk, error) {
	for _, d := range x.redactions {
		redacted, err := d.redactAsListed(h, data)
		if err != nil {
			return nil, err
		}
		if redacted != nil {
			data = redacted
		}
	}
	c, err := object.DecodeChunk(data)
	if err != nil {
		return nil, err
	}
	for _, tx := range c.Transactions {
		for i, e := range tx.Extensions {
			if id, index, ok := tx.RevertedCall(); ok && e.ID == object.ExtensionCallRevert && x.batches[id].Batch != nil {
				tx.Extensions[i] = object.CallRevertExtension(x.batches[id].ID, index)
			}
			if id, index, ok := tx.MovedRow(); ok && e.ID == object.ExtensionMoved && x.batches[id].Batch != nil {
				tx.Extensions[i] = object.MovedExtension(x.batches[id].ID, index)
			}
			if r, ok := tx.Revert(); ok && e.ID == object.ExtensionRevert && x.batches[r.Original.Batch].Batch != nil {
				now := x.batches[r.Original.Batch]
				r.Original.Batch, r.Original.MarkHeight = now.ID, now.Mark.Height
				tx.Extensions[i] = r.Extension()
			}
		}
	}
	return c, nil
}
