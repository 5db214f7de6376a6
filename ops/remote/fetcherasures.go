package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// isTrusted reports whether the user has chosen the remote as the origin: it has that name, or is the only
// one.
func (f *fetchJob) isTrusted() bool {
	return f.out.Remote == DefaultName || f.out.Remote != "" && len(f.repo.Config().Remotes) == 1 && f.repo.Loaded().Directory.Upstream != nil
}

// readErasures sets f.erased to the remote's new erasures that this repository may take.
func (f *fetchJob) readErasures(ctx context.Context, l *branch.Ledger, from exchange.Source) (err error) {
	if !f.isTrusted() {
		var refused []exchange.TagConflict
		f.refs.Tags, refused, err = withoutUnauthorized(ctx, f.repo, from, f.refs.Tags, f.heads...)
		if errors.Is(err, erase.ErrNotYours) {
			return hint.With(err, "run aergo fetch in both clones, then try again")
		}
		if err != nil {
			return err
		}
		for _, t := range refused {
			f.repo.Opts.Note(fmt.Sprintf("ignored the erasure %s, whose signer is not known here as an administrator", t.Name))
		}
	}
	f.erased, err = readIncomingErasures(ctx, f.repo, l, from, f.refs.Tags)
	if err != nil {
		return err
	}
	f.erased.isJudged = f.isTrusted()
	if len(f.erased.Fresh) == 0 || !f.isTrusted() {
		return nil
	}

	// Local work must not be committed again if it has arrived on any branch of the remote.
	isUnpushed := func(b ref.Branch) bool {
		tracked, err := f.repo.Refs.RemoteBranch(ctx, f.out.Remote, b.Name)
		return err != nil || !isBehind(ctx, f.repo, b.Head, []object.Hash{tracked.Head})
	}
	branches, err := f.repo.Refs.Branches(ctx)
	if slices.ContainsFunc(branches, isUnpushed) {
		f.heads = append(f.heads, headsOf(f.refs.Branches)...)
	}
	return err
}

// admitErasures applies the fetched erasures, and refuses a colleague's blocks that bring erased values back.
func (f *fetchJob) admitErasures(ctx context.Context, c *plumbing.Change, rc *Receiver) error {
	if f.erased.Set == nil {
		return nil
	}
	from := erase.Sender{Heads: blocksOf(f.refs.Tags), Branches: map[ref.Name]object.Hash{}, MayExtend: f.mayExtend}
	from.IsOrigin = f.isTrusted() || isOrigin(ctx, rc.Ledger, f.out.Remote, f.refs.Home) // also under another address, or as a bundle
	for _, b := range f.refs.Branches {
		from.Heads, from.Branches[b.Name] = append(from.Heads, b.Head), b.Head
		if tracked, err := f.repo.Refs.RemoteBranch(ctx, f.out.Remote, b.Name); err == nil && from.IsOrigin {
			from.Heads = append(from.Heads, tracked.Head)
		}
	}

	if !from.IsOrigin && !f.repo.IsFiltered() {
		if err := erase.CheckPushed(ctx, f.repo, rc.Ledger, rc.blocks, f.refs.Tags); err != nil {
			return err
		}
	}
	if from.IsOrigin && !f.repo.IsFiltered() && !f.mayExtend {
		if err := f.erased.CheckUnexecuted(ctx, rc.Ledger, rc.blocks); err != nil {
			return err
		}
	}
	return f.erased.admit(ctx, c, rc, from)
}

// explainErased gives the hint for a fetch that fails because one side lacks an erasure.
func (f *fetchJob) explainErased(err error) error {
	if errors.Is(err, erase.ErrNeedsSignature) {
		return err
	}
	if f.isTrusted() {
		return hint.With(fmt.Errorf("%w%.0w", err, erase.ErrErased), "the remote lacks an erasure: send it with aergo push, and then pull")
	}
	return hint.With(err, "once the origin has the erasure, run aergo fetch in both clones; then try again")
}
