package remote

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// PreviewPush returns the result that Push would have, and changes neither repository. It downloads the
// remote's branch and tries the merge locally, so it does not learn whether the remote would permit the push.
func (v Service) PreviewPush(ctx context.Context, req PushRequest) (PushResult, error) {
	b, err := req.prepare(ctx, v.repo)
	if err != nil {
		return PushResult{}, err
	}

	other, name, err := dial(ctx, v.repo, req.Remote)
	if err != nil {
		return PushResult{}, err
	}
	defer other.Close()
	refs, err := remoteRefs(ctx, v.repo, other)
	if err != nil {
		return PushResult{}, err
	}

	out := PushResult{Remote: name, Branch: req.Branch}
	out.Tags, out.Conflicts, err = previewTags(ctx, v.repo, name, refs, b.Head)
	if err != nil {
		return out, err
	}
	theirs, err := branchNamed(refs, req.Branch)
	if errors.Is(err, ref.ErrNotFound) {
		out.Created = true
		out.MergeResult = exchange.MergeResult{Target: req.Branch, Source: b.Head, Block: b.Head, DryRun: true}
		return out, nil
	}
	merge := merging.Request{Mode: req.Mode, Strict: req.Strict, Message: req.Message, HoldsFailed: req.HoldsFailed}
	out.MergeResult, err = tryMerge(ctx, v.repo, other.Objects(), b.Head, theirs, merge)
	return out, advisePusher(ctx, v.repo, req.Remote, err)
}

// previewTags returns the local tags that a push of head would create on a remote, and the tags that name a
// different block there. The remote accepts only the tags whose blocks it has after the push.
func previewTags(
	ctx context.Context, r *plumbing.Repository, name ref.Name, refs exchange.RemoteRefs, head object.Hash,
) (created []ref.Tag, conflicts []exchange.TagConflict, err error) {
	tags, err := listUnsentTags(ctx, r, name)
	if err != nil {
		return nil, nil, err
	}

	heads := append(headsOf(refs.Branches), head)
	byName := indexTags(refs.Tags)
	for _, t := range tags {
		theirs, isTaken := byName[t.Name]
		switch {
		case theirs.Block == t.Block, !isErasure(t) && !isBehind(ctx, r, t.Block, heads):
		case isTaken:
			conflicts = append(conflicts, exchange.TagConflict{Name: t.Name, Ours: theirs.Block, Theirs: t.Block})
		default:
			created = append(created, t)
		}
	}
	return created, conflicts, ctx.Err()
}

// errDryRun rolls back the change in which tryMerge ran its merge.
var errDryRun = errors.New("merge was only tried")

// tryMerge merges a local block into a remote's branch as a dry run. It keeps nothing that it downloads.
func tryMerge(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, pushed object.Hash, theirs ref.Branch, req merging.Request,
) (out exchange.MergeResult, err error) {
	if err := PrefetchChecked(ctx, r, from, theirs.Head); err != nil {
		return out, err
	}

	req.DryRun = true
	err = receiveFrom(ctx, r, from, "push", func(c *plumbing.Change, rc *Receiver) error {
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		c.Ledger = rc.Ledger
		source, err := rc.Ledger.Block(ctx, pushed)
		if err != nil {
			return err
		}
		out, err = merging.MergeBlock(ctx, c, theirs, merging.Source{Block: source, From: merging.FromPush}, req)
		return cmp.Or(err, errDryRun)
	})
	return out, plumbing.Ignore(err, errDryRun)
}

// selectErasuresOf returns the tags that erase values from the history of heads.
func selectErasuresOf(ctx context.Context, r *plumbing.Repository, tags []ref.Tag, heads []object.Hash) (found []ref.Tag, err error) {
	for _, t := range tags {
		if !isErasure(t) {
			continue
		}
		e, err := plumbing.ReadErasure(ctx, r.Store, t.Object)
		if err != nil {
			return nil, err
		}
		if e.Record != nil && slices.ContainsFunc(e.Record.Blocks, func(b object.Hash) bool { return isBehind(ctx, r, b, heads) }) {
			found = append(found, t)
		}
	}
	return found, ctx.Err()
}

// isBehind reports whether one of heads leads to a block. It skips heads that were never fetched.
func isBehind(ctx context.Context, r *plumbing.Repository, block object.Hash, heads []object.Hash) bool {
	return slices.ContainsFunc(heads, func(head object.Hash) bool {
		is, _ := r.IsAncestor(ctx, block, head)
		return is
	})
}
