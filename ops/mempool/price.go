package mempool

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Price is the fee that a batch would cost now.
type Price struct {
	IsCharged bool // false if the repository charges no fees; the other fields are then zero
	Payer     string
	Usage     governance.Usage
	Fee       uint64 // includes the tip
	Funds     uint64 // the payer's funds for fees
	Refusal   string // why the network would refuse the batch for its fee; empty if it would not
}

// PriceOf runs a signed batch on the block that it was signed on, and returns its fee. A node uses its newest
// prices and funds, and a clone uses the prices and funds in that block. The fee includes overhead,
// which is what the batch's way to the network uses.
func PriceOf(ctx context.Context, r *plumbing.Repository, s Submission, overhead governance.Usage) (Price, error) {
	a, err := branch.ReadAcceptedBatch(s.Batch, s.Seal, s.Chunks)
	if err != nil {
		return Price{}, err
	}
	var on tip
	if on.ledger, err = r.Ledger(ctx); err != nil {
		return Price{}, err
	}
	on.head, err = on.ledger.Block(ctx, a.Batch.Mark.Block)
	if errors.Is(err, store.ErrNotFound) {
		return Price{}, fmt.Errorf("batch %s: %w: it was signed on an unknown commit", a.Batch.ID.Short(), branch.FaultBatchElsewhere)
	}
	if err != nil {
		return Price{}, err
	}
	tariff, err := tariffFor(ctx, r, on)
	if err != nil || tariff == nil {
		return Price{}, err
	}

	re, runs, err := on.runAlone(ctx, a, r.Now())
	if err != nil {
		return Price{}, err
	}
	it, refusal := measureRehearsed(ctx, tariff, re, a, runs)
	if refusal == nil || errors.Is(refusal, governance.ErrFeeLimit) {
		it.Usage.Add(overhead)
		refusal = tariff.SetFee(ctx, &it)
	}
	if refusal != nil && !errors.Is(refusal, governance.ErrFeeLimit) {
		return Price{}, refusal
	}
	out := Price{IsCharged: true, Payer: it.Payer, Usage: it.Usage, Fee: it.Fee}
	if out.Funds, err = tariff.Funds(ctx, it.Payer); err != nil {
		return Price{}, err
	}

	if needs := max(it.Fee, it.Offer.MaxFee); refusal == nil && needs > out.Funds {
		refusal = governance.NewFundsError(it.Payer, needs, out.Funds)
	}
	if refusal != nil {
		out.Refusal = refusal.Error()
	}
	return out, nil
}

// tariffFor returns the prices and funds that the local node uses. If no node runs here, it returns the
// prices and funds as of the block on.head.
func tariffFor(ctx context.Context, r *plumbing.Repository, on tip) (*governance.Tariff, error) {
	if Of(r).tree.Load() != nil {
		return Of(r).tariff(ctx)
	}
	d := on.ledger.Directory
	for d != nil && d.Network() == nil {
		d = d.Source()
	}
	if d == nil {
		return nil, nil
	}
	only := ref.Branch{Name: plumbing.DefaultBranch, Head: on.head.ID}
	return governance.TariffAt(ctx, r, directorytree.NewTree(d.ID, only.Name, []ref.Branch{only}, nil))
}
