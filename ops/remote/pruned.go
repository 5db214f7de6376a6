package remote

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// isPrunedAway reports whether a plain pull from the origin has failed for commits that the origin lacks too.
func (f *fetchJob) isPrunedAway(req PullRequest, into ref.Name, err error) bool {
	isPlain := req.Branch == into && !req.Strict && req.Mode == object.ModeExclude
	isOurs := func(id object.Hash) bool { return f.repo.Boundary()[id] }
	return errors.Is(err, plumbing.ErrBeyond) && isPlain && f.isTrusted() && slices.ContainsFunc(f.refs.Boundary, isOurs)
}

// recommit commits the unpushed work of a branch again on the fetched head, which could not be merged for the
// given cause.
func (f *fetchJob) recommit(ctx context.Context, name ref.Name, cause error) (out exchange.MergeResult, err error) {
	var notes []string
	err = f.repo.Update(ctx, "pull", func(c *plumbing.Change) error {
		b, _, err := c.OnCurrentBranch(ctx)
		if err != nil {
			return err
		}
		source, err := c.Ledger.Block(ctx, f.out.Branches[0].Head)
		if err != nil {
			return err
		}
		if may, err := edit.CanFollow(ctx, f.repo, c.Ledger, source); err != nil || !may || b.Name != name {
			return cmp.Or(err, cause)
		}
		head, made, err := erase.RecommitOnto(ctx, c, b, source)
		out, notes = exchange.MergeResult{Target: name, Source: source.ID, Block: head.ID, Height: head.Height}, made
		return err
	})
	if errors.Is(err, plumbing.ErrPublished) {
		err = hint.With(cause, "the origin has pruned these commits, and your unpushed work is also on another branch or in another "+
			"clone; get them from a clone or a backup with aergo fetch --unshallow PATH")
	}
	if err != nil {
		return exchange.MergeResult{}, err
	}
	for _, note := range notes {
		f.repo.Opts.Note(note)
	}
	return out, nil
}
