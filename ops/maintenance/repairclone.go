package maintenance

import (
	"context"
	"encoding/json"
	"errors"
	"path"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// restoreClonedBranch recreates the checked-out branch if it is lost and no operation has ever changed it.
// Such a branch was created by the clone, at the head that the remote's branch of that name had then.
// restored holds the ref files that the operation log mentions; the branch's file is added to it.
func (rj *repairJob) restoreClonedBranch(ctx context.Context, restored map[string]bool) error {
	r := rj.repo
	head, err := r.Refs.Head(ctx)
	file := plumbing.RefFile("branches/" + string(head.Branch))
	if err != nil || head.Branch == "" || restored[file] {
		return err
	}
	if _, err := r.Refs.Branch(ctx, head.Branch); !errors.Is(err, ref.ErrNotFound) {
		return err
	}

	source, found, err := findClonedBranch(ctx, r, head.Branch)
	if err != nil || !found {
		return err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return ctx.Err() // objects are missing too; the next repair retries once they are fetched
	}
	b := ref.Branch{Name: source.Name, Root: source.Root, Head: source.Head, Nonce: r.Now()}
	b.ID = object.BranchID(l.Directory.Genesis, b.Root, string(b.Name), b.Nonce)
	if err := r.Refs.SetBranch(ctx, ref.Branch{}, b); err != nil {
		return err
	}
	restored[file] = true
	rj.reportf("%s: reset to commit %s, at which it was cloned", file, b.Head.Short())
	return nil
}

// findClonedBranch returns the remote branch with the given name as it was before the first logged operation.
func findClonedBranch(ctx context.Context, r *plumbing.Repository, name ref.Name) (b ref.RemoteBranch, found bool, err error) {
	present, err := r.Refs.AllRemoteBranches(ctx)
	if err != nil {
		return b, false, err
	}
	first := map[string]ref.RemoteBranch{}
	for _, each := range present {
		first[path.Join("remotes", string(each.Remote), string(each.Name))] = each
	}

	for entry, err := range r.Log.List(ctx) { // newest first
		if err != nil {
			return b, false, err
		}
		for _, change := range entry.Refs {
			var before ref.RemoteBranch
			delete(first, change.Name)
			if json.Unmarshal(change.Before, &before) == nil && before.Remote != "" {
				first[change.Name] = before
			}
		}
	}

	for _, each := range first { // a clone begins with one remote
		if each.Name == name {
			return each, true, nil
		}
	}
	return b, false, nil
}
