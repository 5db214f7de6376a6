package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// CloneAsOrigin clones a repository to an empty folder, and gives the clone no remote and all branches as its
// own. They keep their IDs, to which proposals, approvals and protections refer. name returns the owner's
// name in the clone, given the Directory that it forks.
func CloneAsOrigin(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, from exchange.Remote, isShared bool,
	name func(*directory.Directory, branch.Signer) (string, error),
) (*plumbing.Repository, error) {
	refs, err := from.Refs(ctx)
	if err != nil {
		return nil, fmt.Errorf("remote: %w", err)
	}
	j := &originJob{cloneJob{peer: &peer{remote: from, refs: refs}, req: CloneRequest{Remote: DefaultName}, nameOwner: name}, isShared}
	r, _, err := j.run(ctx, fs, opts, j)
	if err == nil { // as in Duplicate
		_ = r.Publish(ctx, func() ([]ref.Branch, error) { return r.Refs.Branches(ctx) })
	}
	return r, err
}

// originJob is the plumbing.Initializer of CloneAsOrigin.
type originJob struct {
	cloneJob
	isShared bool
}

// Fill implements plumbing.Initializer.
func (j *originJob) Fill(ctx context.Context, r *plumbing.Repository, w store.Writer, l *branch.Ledger, owner branch.Signer) error {
	if err := j.cloneJob.Fill(ctx, r, w, l, owner); err != nil {
		return err
	}
	c := r.Config()
	c.Remotes, c.Shared = nil, j.isShared
	r.SetConfig(c)

	for _, b := range j.refs.Branches {
		own, err := r.Refs.Branch(ctx, b.Name)
		if err := plumbing.Ignore(err, ref.ErrNotFound); err != nil {
			return err
		}
		if err := r.Refs.SetBranch(ctx, own, b); err != nil {
			return err
		}
		tracking := ref.RemoteBranch{Remote: j.req.Remote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root}
		if err := r.Refs.DeleteRemoteBranch(ctx, tracking); err != nil {
			return err
		}
	}
	return nil
}

// followDirectory lets a clone's Directory follow that of the remote from which it has fetched.
//
// If the remote has succeeded the clone's source, its blocks cite a Directory that is not upstream of the
// clone's. The clone could take them only by merging, and a protected branch would refuse these merges. So
// the clone forks the successor's Directory anew. Its branches stay valid: the old source is upstream of the
// successor, and the blocks of its owner count in any of that owner's clones. The same makes a clone of the
// repository from which a host's was created.
func (f *fetchJob) followDirectory(ctx context.Context, c *plumbing.Change) error {
	r, l := c.Repo, c.Ledger
	theirs, err := r.Directories.At(ctx, c.Writer, f.refs.Directory)
	if err != nil {
		return err
	}
	forks := f.joinsHost || // otherwise this is a clone
		f.out.Remote != "" && isSuccessor(theirs, l.Directory.Upstream, f.refs.Branches) && hasPlainDirectory(r, l.Directory)
	if !forks {
		var fetched []admin.Advance
		if f.isTrusted() && !r.IsFiltered() {
			for _, b := range f.out.Branches {
				fetched = append(fetched, admin.Advance{From: b.Before, To: b.Head})
			}
		}
		return admin.Follow(ctx, c, f.refs.Directory, fetched...)
	}

	owner, err := r.Delegate(ctx, l)
	if errors.Is(err, key.ErrNoKey) || errors.Is(err, plumbing.ErrNotPermitted) {
		return nil // the owner's next fetch does it
	}
	if err != nil {
		return err
	}
	return admin.Refork(ctx, c, owner, theirs)
}

// isCreatedHost reports whether the host with the Directory theirs, which may be nil, has its repository from
// this one, and decides for it from now on. A shared folder stays as it is, and so does a repository whose
// Directory has more than people and grants.
func (f *fetchJob) isCreatedHost(theirs *directory.Directory) bool {
	r, l := f.repo, f.repo.Loaded()
	if theirs == nil || l.Edition < editions.OldestWritten || r.Capabilities().ManyUsers {
		return false
	}
	d, copied := l.Directory, theirs.Upstream.Answers(l.Directory.Genesis)
	if copied == nil || d.Limits() != copied.Limits() || len(d.Protections())+len(d.Volumes())+len(r.Config().Volumes) > 0 {
		return false
	}
	isFounder := theirs.Owner.Key != d.Owner.Key && access.Allows(theirs, d.Owner.Key, access.Administer, access.AllBranches, r.Now())
	return f.out.Remote == DefaultName || isFounder && len(r.Config().Remotes) == 1
}

// isSuccessor reports whether the repository with the Directory d and the given branches has taken the place
// of that with the Directory old. A mere clone descends from old too, but has made the IDs of its branches.
func isSuccessor(d, old *directory.Directory, branches []ref.Branch) bool {
	isInherited := func(b ref.Branch) bool {
		for at := d.Upstream; at != nil; at = at.Upstream {
			for _, root := range [...]object.Hash{b.Root, {}} { // the first branch was made without a root
				if b.ID == object.BranchID(at.Genesis, root, string(b.Name), b.Nonce) {
					return true
				}
			}
		}
		return false
	}
	return d.Network() == nil && d.Upstream.Answers(old.Genesis) != nil && slices.ContainsFunc(branches, isInherited)
}

// hasPlainDirectory reports whether r, whose Directory is d, is a clone that would lose nothing with d.
func hasPlainDirectory(r *plumbing.Repository, d *directory.Directory) bool {
	return len(d.Identities())+len(d.Grants())+len(d.Protections())+len(d.Volumes())+len(r.Config().Volumes) == 0 &&
		d.Limits() == d.Source().Limits() && !r.IsFiltered() && !r.Capabilities().ManyUsers
}

// CountPrivateFiles returns the number of private files in a repository's history.
func CountPrivateFiles(ctx context.Context, r *plumbing.Repository) (int, error) {
	if !(localSource{repo: r}).HasFiles() {
		return 0, nil
	}
	files, err := walk.Files(ctx, r)
	if err != nil {
		return 0, err
	}
	return blobstore.CountPrivate(ctx, r, files)
}
