package branch

import (
	"context"
	"fmt"

	"aergo/branch/chain"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/parallel"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
)

// checkOrders loads and checks a block's orders. At most one may be a merge.
func (l *Ledger) checkOrders(ctx context.Context, p *preparedBlock) ([]*object.Order, error) {
	b, body := p.Block, p.body
	var orders []*object.Order
	mergeSource := object.Hash{}
	seen := make(map[object.Hash]bool, len(body.Orders))
	for _, id := range body.Orders {
		if seen[id] {
			return nil, fmt.Errorf("order %s: %w: it appears twice", id.Short(), FaultOrderTwice)
		}
		seen[id] = true
		o, err := l.Order(ctx, id)
		if err != nil {
			return nil, err
		}
		err = l.checkOrder(ctx, p, o)
		if err == nil {
			err = l.addSignature(ctx, p.signatures, key.DomainOrder, o.Signer, id)
		}
		if err != nil {
			return nil, fmt.Errorf("order %s: %w", id.Short(), err)
		}
		if o.Kind == object.OrderMerge {
			if !mergeSource.IsZero() {
				return nil, fmt.Errorf("order %s: %w: the block already has a merge order", id.Short(), FaultOrderSource)
			}
			mergeSource = o.Source
		}
		orders = append(orders, o)
	}
	if len(orders) == 0 && b.MergeMode != object.ModeExclude {
		return nil, fmt.Errorf("%w: it has merge mode %s, but no merge order", FaultOrderMissing, b.MergeMode)
	}
	if !b.Absorbed.IsZero() && b.Absorbed != mergeSource && !b.Branch.IsZero() {
		return nil, fmt.Errorf("%w: it has a second parent, but no merge order for it", FaultOrderAbsorbed)
	}
	return orders, nil
}

func (l *Ledger) checkOrder(ctx context.Context, p *preparedBlock, o *object.Order) error {
	b, parent := p.Block, p.parent
	ext, critical := object.UnknownCritical(o.Extensions)
	switch {
	case critical:
		return fmt.Errorf("%w: critical extension %d %w", FaultOrderExtension, ext, ErrUnknownExtension)
	case o.Lineage != l.Directory.Lineage:
		return fmt.Errorf("%w: %w: lineage %s", FaultOrderLineage, ErrForeign, o.Lineage.Short())
	case o.Branch != b.Branch:
		return fmt.Errorf("%w: it is for another branch", FaultOrderBranch)
	case b.Branch.IsZero():
		return fmt.Errorf("%w: a Directory does not accept orders", FaultOrderDirectory)
	case o.Signer.Key != b.Producer.Key && !p.cited.MayWrite(o.Signer.Key, b.TimeMillis):
		return hint.With(fmt.Errorf("%w: its signer has no write access", FaultOrderSigner),
			"the signer needs write access; an administrator can give it with aergo directory grant NAME write")
	case o.Holds != nil && !editions.Of(p.edition).Holds:
		return fmt.Errorf("%w: edition %d cannot hold transactions", FaultOrderHold, p.edition)
	case o.Expiry != 0 && b.Height > o.Expiry:
		return fmt.Errorf("%w: it has expired", FaultOrderExpired)
	case o.Mode != b.MergeMode:
		return fmt.Errorf("%w: its merge mode is %s, but the block's is %s", FaultOrderMode, o.Mode, b.MergeMode)
	}
	if parent == nil || MarkTooOld(o.Mark.Height, b.Height) {
		return fmt.Errorf("%w: it was signed on a commit that is too old", FaultOrderWindow)
	}
	return checkMark(ctx, p.ancestors(l.Chain), o.Mark, FaultOrderMark)
}

// checkMark checks that m, the block on which a batch or order was signed, is among the ancestors. If not,
// the error wraps fault.
func checkMark(ctx context.Context, ancestors *chain.HeightIndex, m object.Mark, fault Fault) error {
	at, err := ancestors.At(ctx, m.Height)
	if err != nil {
		return fmt.Errorf("%w: the commit that it was signed on: %w", fault, err)
	}
	if at != m.Block {
		return fmt.Errorf("%w: it was signed on a commit that is not on this branch", fault)
	}
	return nil
}

// CheckBatches loads batches and checks them independently of any block. It checks their extensions and
// signatures, that they belong to this ledger's lineage, and that each was signed on top of a block of that
// lineage.
func (l *Ledger) CheckBatches(ctx context.Context, ids []object.Hash) ([]Batch, error) {
	seals := l.newSignatureBatch()
	batches, err := l.loadBatches(ctx, ids, Edition, seals)
	if err != nil {
		return nil, err
	}
	seals.start(ctx, l.Workers.Workers())
	return batches, seals.wait()
}

// loadBatches loads batches and checks them by the rules of the given edition. It does not verify their
// signatures, but adds them to seals, to be verified later.
func (l *Ledger) loadBatches(ctx context.Context, ids []object.Hash, edition uint64, seals *signatureBatch) ([]Batch, error) {
	batches, signatures := make([]Batch, len(ids)), make([]key.Signature, len(ids))
	err := parallel.Each(ctx, l.Workers.Workers(), len(ids), func(i int) (err error) {
		if batches[i], err = l.Batch(ctx, ids[i]); err == nil {
			signatures[i], err = l.Chain.Seal(ctx, ids[i])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	marks := map[object.Hash]Block{}
	for i := range batches {
		if err := l.checkBatchRecord(ctx, batches[i], edition, marks); err != nil {
			return nil, fmt.Errorf("batch %s: %w", ids[i].Short(), err)
		}
		seals.add(key.DomainBatch, batches[i].Author, ids[i], signatures[i])
	}
	return batches, nil
}

// checkBatchRecord checks a batch's lineage, its extensions, and its mark: the block on top of which it was
// signed. marks caches these blocks by ID.
func (l *Ledger) checkBatchRecord(ctx context.Context, batch Batch, edition uint64, marks map[object.Hash]Block) error {
	if batch.Lineage != l.Directory.Lineage {
		return fmt.Errorf("%w: %w: lineage %s", FaultBatchLineage, ErrForeign, batch.Lineage.Short())
	}
	var known []uint64
	if editions.Of(edition).BatchExtensions {
		known = append(known, object.ExtensionValues, object.ExtensionMerge)
	}
	if editions.Of(edition).SystemCalls {
		known = append(known, object.ExtensionSystem)
	}

	if id, found := object.UnknownCritical(batch.Extensions, known...); found {
		return fmt.Errorf("%w: critical extension %d %w", FaultBatchExtension, id, ErrUnknownExtension)
	}
	mark, seen := marks[batch.Mark.Block]
	if !seen {
		var err error
		if mark, err = l.Block(ctx, batch.Mark.Block); err != nil {
			return fmt.Errorf("%w: the commit that it was signed on: %w", FaultBatchMark, err)
		}
		marks[batch.Mark.Block] = mark
	}
	if mark.Height != batch.Mark.Height || lineageOf(mark) != l.Directory.Lineage {
		return fmt.Errorf("%w: it was signed on a commit that is not in this repository's history", FaultBatchMark)
	}
	return nil
}

// CheckBatchScope checks that the batch's own restrictions, its expiry and its scope, allow it on the given
// branch and height. No order overrides them.
func CheckBatchScope(batch Batch, branch object.Hash, height uint64) error {
	switch {
	case batch.Expiry != 0 && height > batch.Expiry:
		return fmt.Errorf("batch %s: %w: it expired at height %d", batch.ID.Short(), FaultBatchExpired, batch.Expiry)
	case !batch.Scope.IsZero() && batch.Scope != branch:
		return hint.With(fmt.Errorf("batch %s: %w: it was signed for another branch", batch.ID.Short(), FaultBatchScope),
			"switch to the branch that the change was signed for, or make the change again on this branch")
	}
	return nil
}

// checkDirect checks that a batch may enter a block without an order.
func (l *Ledger) checkDirect(ctx context.Context, p *preparedBlock, batch Batch) error {
	if p.parent == nil || MarkTooOld(batch.Mark.Height, p.Height) {
		return fmt.Errorf("batch %s: %w: it was signed on a commit that is too old", batch.ID.Short(), FaultBatchWindow)
	}
	err := checkMark(ctx, p.ancestors(l.Chain), batch.Mark, FaultBatchElsewhere)
	if err == nil {
		err = l.checkAuthor(ctx, p, batch)
	}
	if err != nil {
		return fmt.Errorf("batch %s: %w", batch.ID.Short(), err)
	}
	return nil
}

// checkAuthor checks that the author of batch may write to the block's branch or Directory.
func (l *Ledger) checkAuthor(ctx context.Context, p *preparedBlock, batch Batch) error {
	if p.Branch.IsZero() {
		return l.checkDirectoryAuthor(ctx, l.Chain, p.cited, batch, p.TimeMillis)
	}
	if batch.Author.Key == p.Producer.Key || p.cited.MayWrite(batch.Author.Key, p.TimeMillis) {
		return nil
	}
	may, err := l.mayStillWrite(ctx, p, batch)
	if err == nil && !may {
		err = hint.With(fmt.Errorf("%w: its author has no write access", FaultBatchAuthor),
			"the change's author needs write access; an administrator can give it with aergo directory grant NAME write")
	}
	return err
}

// mayStillWrite reports whether batch was signed by a key that has since been rotated, but that could write
// at the block on top of which the batch was signed.
func (l *Ledger) mayStillWrite(ctx context.Context, p *preparedBlock, batch Batch) (bool, error) {
	if p.cited.KeyState(batch.Author.Key) != directory.Rotated {
		return false, nil
	}
	mark, err := l.Block(ctx, batch.Mark.Block)
	if err != nil {
		return false, err
	}
	then, err := l.DirectoryAt(ctx, mark.Header.Directory)
	if err != nil || then.Genesis != p.cited.Genesis {
		return false, err
	}
	return p.cited.PermissionBefore(batch.Author.Key, directory.AnyBranch, p.TimeMillis, then.Height) >= directory.Write, nil
}
