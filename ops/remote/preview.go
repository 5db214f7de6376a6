package remote

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// PreviewPush returns the result that Push would have, and changes neither repository. It downloads the
// remote's branch and tries the merge locally, so it does not learn whether the remote would permit the push.
func PreviewPush(ctx context.Context, r *plumbing.Repository, req PushRequest) (PushResult, error) {
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return PushResult{}, err
	}
	req.Branch = cmp.Or(req.Branch, b.Name)
	if err := req.Branch.Check(); err != nil {
		return PushResult{}, err
	}
	if err := walk.EnsureExecuted(ctx, r); err != nil {
		return PushResult{}, err
	}

	other, name, err := dial(ctx, r, req.Remote)
	if err != nil {
		return PushResult{}, err
	}
	defer other.Close()
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return PushResult{}, err
	}

	out := PushResult{Remote: name, Branch: req.Branch}
	out.Tags, out.Conflicts, err = previewTags(ctx, r, refs, b.Head)
	if err != nil {
		return out, err
	}
	theirs, err := branchNamed(refs, req.Branch)
	if errors.Is(err, ref.ErrNotFound) {
		out.Created = true
		out.Merged = exchange.MergeResult{Target: req.Branch, Source: b.Head, Block: b.Head, DryRun: true}
		return out, nil
	}
	merge := edit.MergeRequest{Mode: req.Mode, Strict: req.Strict, Message: req.Message, IsPushed: true}
	out.Merged, err = tryMerge(ctx, r, other.Objects(), b.Head, theirs, merge)
	return out, err
}

// previewTags returns the local tags that a push of head would create on a remote, and the tags that name a
// different block there. The remote accepts only the tags whose blocks it has after the push.
func previewTags(
	ctx context.Context, r *plumbing.Repository, refs exchange.RemoteRefs, head object.Hash,
) (created []ref.Tag, conflicts []exchange.TagConflict, err error) {
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return nil, nil, err
	}

	heads := append(headsOf(refs.Branches), head)
	for _, t := range tags {
		at := slices.IndexFunc(refs.Tags, func(theirs ref.Tag) bool { return theirs.Name == t.Name })
		leadsToTag := func(head object.Hash) bool {
			is, _ := r.IsAncestor(ctx, t.Block, head) // a head that was never fetched cannot be searched
			return is
		}
		switch {
		case at >= 0 && refs.Tags[at].Block == t.Block, !isErasure(t) && !slices.ContainsFunc(heads, leadsToTag):
		case at >= 0:
			conflicts = append(conflicts, exchange.TagConflict{Name: t.Name, Ours: refs.Tags[at].Block, Theirs: t.Block})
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
	ctx context.Context, r *plumbing.Repository, from exchange.Source, pushed object.Hash, theirs ref.Branch, req edit.MergeRequest,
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
		out, err = edit.MergeBlock(ctx, c, theirs, source, req, true)
		return cmp.Or(err, errDryRun)
	})
	return out, plumbing.Ignore(err, errDryRun)
}
