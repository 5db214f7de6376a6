package remote

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/merge"
	"aergo/ops/access"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A protected branch takes no pushes, so a repository that was restored from a backup would never get its
// later merges back. But it can tell them among the blocks of any push: they are new to it, and it has sealed
// them itself. Approvals alone would not do, since no block shows that one was withdrawn.

// takeBackMerges returns the lost blocks among those received to their protected branches. It returns the
// branches that have got any, as they will be.
func takeBackMerges(ctx context.Context, c *plumbing.Change, received []object.Hash) (map[ref.Name]ref.Branch, error) {
	moved := map[ref.Name]ref.Branch{}
	for _, rule := range c.Ledger.Directory.Protections() {
		was, err := c.Repo.Refs.Branch(ctx, ref.Name(rule.Branch))
		if err != nil {
			return nil, err
		}
		b := was
		for _, id := range received {
			if b.Head, err = takeBack(ctx, c, rule, b, id); err != nil {
				return nil, err
			}
		}
		if b == was {
			continue
		}
		if err := edit.Advance(ctx, c, was, b.Head); err != nil {
			return nil, err
		}
		moved[b.Name], c.Reinstates = b, true
	}
	return moved, nil
}

// takeBack returns the head that b has with a received block. That is the present one unless b has lost the
// block, and still takes it.
func takeBack(ctx context.Context, c *plumbing.Change, rule *directory.Protection, b ref.Branch, id object.Hash) (object.Hash, error) {
	r, l := c.Repo, c.Ledger
	lost, err := l.Block(ctx, id)
	if err != nil {
		return b.Head, err
	}
	if lost.Branch != b.ID {
		return b.Head, nil
	}
	cited, err := l.DirectoryAt(ctx, lost.Directory)
	if err != nil {
		return b.Head, err
	}
	// In a shared folder any writer seals merges, and could move the branch without asking.
	isInFolder := r.Capabilities().ManyUsers && r.Opts.Actor == access.LocalUser()
	if l.Directory.Answers(cited.Genesis) == nil || lost.Producer.Key != cited.Owner.Key && !isInFolder {
		return b.Head, nil
	}

	if lost.Parent == b.Head && cited.Owner.Key == l.Directory.Owner.Key {
		can, err := canForward(ctx, r, l, rule, b, id)
		if err != nil {
			return b.Head, err
		}
		if can {
			return id, nil
		}
	}
	head, err := repeatMerge(ctx, c, b, lost)
	if isRefusal(err) || edit.IsViolation(err) || errors.Is(err, merging.ErrHolds) || errors.Is(err, key.ErrNoKey) {
		return b.Head, nil // it needs a new proposal
	}
	return head, err
}

// repeatMerge merges the source of lost into b, which has gone another way, and returns the new head. An
// approval names no head of the target, so it holds if the present rule counts it. b does not move.
func repeatMerge(ctx context.Context, c *plumbing.Change, b ref.Branch, lost branch.Block) (object.Hash, error) {
	l := c.Ledger
	body, err := l.Body(ctx, lost)
	if err != nil {
		return b.Head, err
	}
	if len(body.Orders) != 1 || lost.Absorbed.IsZero() {
		return b.Head, nil
	}
	order, err := l.Order(ctx, body.Orders[0])
	if err != nil {
		return b.Head, err
	}
	signer, err := c.Repo.Sealer(ctx, l)
	if err != nil {
		return b.Head, err
	}
	signer.Identity.Name = order.Signer.Name // the credit stays with whoever has merged it
	req := merging.Request{Message: order.Message, Strict: true, Orderer: &signer}
	if req.Approvals, err = approval.Of(order); err != nil {
		return b.Head, err
	}
	source, err := l.Block(ctx, lost.Absorbed)
	if err != nil {
		return b.Head, err
	}

	merged, err := merging.MergeBlock(ctx, c, b, merging.Source{Block: source, IsProposed: true, MovesNoBranch: true}, req)
	if err != nil {
		return b.Head, err
	}
	if merged.UpToDate {
		return b.Head, nil
	}
	c.Ledger = edit.WithWriter(l, c.Writer)
	made, err := c.Ledger.Block(ctx, merged.Block)
	if err != nil {
		return b.Head, err
	}
	return made.ID, c.Ledger.ProtectionChecker().CheckBlock(ctx, made, l.Directory)
}

// mergePushed is mergeReceived, and also takes lost merges back. A push to a protected branch succeeds if
// these are all that it brings.
func mergePushed(
	ctx context.Context, c *plumbing.Change, rc *Receiver, out *exchange.RemoteMergeResult, head branch.Block, req exchange.RemoteMerge,
) error {
	refusal := mergeReceived(ctx, c.Repo, c, out, head, req)
	if refusal != nil && !errors.Is(refusal, plumbing.ErrProtected) || !c.Repo.Capabilities().DecidesAlone {
		return refusal
	}
	moved, err := takeBackMerges(ctx, c, rc.blocks)
	if err != nil {
		return err
	}
	b, hasMoved := moved[req.Branch]
	if !hasMoved {
		return refusal
	}

	target, err := c.Ledger.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	rest, err := merge.NewPlan(ctx, c.Ledger.Chain, target, head)
	if err != nil {
		return err
	}
	if len(rest.Spans) > 0 {
		return refusal
	}
	out.Branch = b
	out.Merged = exchange.MergeResult{Target: b.Name, Source: head.ID, Block: b.Head, Height: target.Height, FastForward: true}
	return nil
}
