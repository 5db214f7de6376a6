package admin

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// PriceRequest asks for the fee of a batch.
type PriceRequest struct {
	// Signed is the signed batch, as returned by a submission with SubmitRequest.Hold set. If it is nil,
	// Price uses the batch that Commit would sign for the uncommitted changes.
	Signed *mempool.Submission `json:",omitempty"`
	Commit edit.CommitRequest
}

// Price returns the fee that a network would charge for a batch now. It changes nothing.
func (v Service) Price(ctx context.Context, req PriceRequest) (mempool.Price, error) {
	r := v.repo
	if req.Signed != nil {
		return mempool.PriceOf(ctx, r, *req.Signed, governance.Usage{})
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
	overhead, err := measurePush(ctx, r, b, p)
	if err != nil {
		return mempool.Price{}, err
	}
	return mempool.PriceOf(ctx, r, s, overhead)
}

// measurePush returns the overhead of pushing b once p is committed, or nothing unless r is a clone of a
// network. It makes the commit in memory.
func measurePush(ctx context.Context, r *plumbing.Repository, b ref.Branch, p *branch.PendingBatch) (none governance.Usage, _ error) {
	l := *r.Loaded()
	network := l.Directory
	for network != nil && network.Network() == nil {
		network = network.Source()
	}
	tracked, err := r.Refs.AllRemoteBranches(ctx)
	if err != nil || network == nil || network == l.Directory || len(tracked) == 0 {
		return none, err
	}

	c := branch.CommitRequest{Branch: b.ID, Now: r.Now(), Authored: r.Now()}
	scratch, scratchErr := store.NewScratch(ctx, l.Objects)
	var headErr, authorErr error
	c.Head, headErr = l.Block(ctx, b.Head)
	c.Author, authorErr = r.Signer(ctx, r.Opts.Identity)
	c.Sealer, err = r.Sealer(ctx, &l)
	if err := errors.Join(scratchErr, headErr, authorErr, err); err != nil {
		return none, err
	}
	commit, _, err := l.Commit(ctx, scratch, p, c)
	if err != nil {
		return none, err
	}

	l.Chain = branch.Chain{Objects: scratch}
	return governance.PushOverhead(ctx, &l, network, b.Name, commit, func(block branch.Block) (bool, error) {
		for _, t := range tracked {
			if has, err := r.IsAncestor(ctx, block.ID, t.Head); err != nil || has {
				return has, err
			}
		}
		return false, nil
	})
}
