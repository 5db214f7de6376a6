// Package unchecked makes merges and replays by an edition's rules alone, without the producer's policy and
// checks. Earlier releases make such blocks, and so may anybody who can sign.
package unchecked

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Run makes the block of an order on target. The order needs only its Kind, Branch and TimeMillis, and
// whichever of Source, Items and Holds apply. l must read what w has written.
func Run(
	ctx context.Context, l *branch.Ledger, w store.Writer, target branch.Block, o object.Order, by branch.Signer,
) (branch.Block, error) {
	sides := branch.Sides{Target: target, Source: target, IsReplay: o.Kind == object.OrderReplay, Holds: o.Holds, Directory: l.Directory}
	next := branch.After(target, o.TimeMillis)
	if !sides.IsReplay {
		source, err := l.Block(ctx, o.Source)
		if err != nil {
			return target, err
		}
		sides.Source, next.Absorbed = source, &source
	}
	for _, item := range o.Items {
		batch, err := l.Batch(ctx, item.Batch)
		if err != nil {
			return target, err
		}
		sides.Spans = append(sides.Spans, branch.Span{Batch: batch, Order: 1, First: item.First, Count: item.Count, Replayed: true})
	}

	x := l.NewExecutor(w, next)
	sides.Next, sides.Nodes = x.Next(), x.Nodes(l.Objects)
	found, err := l.Reconcile(ctx, l.Edition, sides)
	if err != nil {
		return target, err
	}
	choices, err := signChoices(l, w, found, branch.CommitRequest{Head: target, Author: by, Authored: o.TimeMillis, IsByMerge: true})
	if err != nil {
		return target, err
	}
	x.SetReconciliation(found)
	if err := x.Propose(ctx, append(found.Spans, choices...)); err != nil {
		return target, err
	}

	o.Lineage, o.Mark = l.Directory.Lineage, target.Mark()
	id, err := branch.PutOrder(w, &o, by)
	if err != nil {
		return target, err
	}
	return l.Seal(ctx, w, branch.Draft{Branch: o.Branch, Run: x, Orders: []object.Hash{id}, Extensions: found.Extensions()}, by)
}

func signChoices(l *branch.Ledger, w store.Writer, found *branch.Reconciliation, req branch.CommitRequest) ([]branch.Span, error) {
	if len(found.Carried) == 0 {
		return nil, nil
	}
	p := branch.NewPendingBatch(req.Head)
	for i := range found.Carried {
		if err := l.Runtime.ForceEffects(found.Carried[i:i+1], p.Open); err != nil {
			return nil, err
		}
	}
	batch, err := l.SignPending(w, p, req, object.Hash{})
	return []branch.Span{{Batch: batch, Count: uint64(len(found.Carried))}}, err
}
