package admin

import (
	"context"
	"fmt"

	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
)

// PriceRequest asks for the fee of a batch.
type PriceRequest struct {
	// Signed is the signed batch, as returned by a submission with SubmitRequest.Hold set. If it is nil,
	// Price uses the batch that Commit would sign for the uncommitted changes.
	Signed *mempool.Submission `json:",omitempty"`
	Commit edit.CommitRequest
}

// Price returns the fee that a network would charge for a batch now. It changes nothing.
func Price(ctx context.Context, r *plumbing.Repository, req PriceRequest) (mempool.Price, error) {
	if req.Signed != nil {
		return mempool.PriceOf(ctx, r, *req.Signed)
	}

	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return mempool.Price{}, err
	}
	contents, err := r.LoadPending(ctx, b)
	if err != nil {
		return mempool.Price{}, err
	}
	p := plumbing.PendingIn(contents)
	if p == nil {
		return mempool.Price{}, fmt.Errorf("price: %w: there are no uncommitted changes", plumbing.ErrNothing)
	}
	s, _, err := signPending(ctx, r, b, p, req.Commit)
	if err != nil {
		return mempool.Price{}, err
	}
	return mempool.PriceOf(ctx, r, s)
}
