package remote

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/govern"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
	"aergo/repo/walk"
)

// FetchedBranch is a branch of a remote before and after a fetch.
type FetchedBranch struct {
	Name   ref.Name
	Before object.Hash // zero if the branch was not known
	Head   object.Hash
}

// Fetched is the result of a fetch.
type Fetched struct {
	Remote    ref.Name // empty for a repository that is named by its path only
	Branches  []FetchedBranch
	Tags      []ref.Tag // that are new here
	Conflicts []exchange.TagConflict
	Transfer  exchange.Transfer
	Repaired  []string // what was damaged here and came from the remote, a line each
}

// PullRequest says what to pull, and how to merge it.
type PullRequest struct {
	Remote  string   // a remote's name, or a path; empty for "origin"
	Branch  ref.Name // there; empty for the name of the branch that is checked out
	Mode    object.Mode
	Strict  bool
	Message string
}

// Pulled is the result of a pull.
type Pulled struct {
	exchange.Merged
	Fetched Fetched
}

// Fetch receives the branches of a remote, or the one that is named, and its
// tags. No branch of this repository moves. It checks every block first: if
// one is invalid, nothing changes, and the error names the block.
//
// If remote is a path of which no remote is configured, its branches are not recorded, and the next garbage
// collection removes the objects.
func Fetch(ctx context.Context, r *plumbing.Repository, remote string, branch ref.Name) (Fetched, error) {
	other, name, err := dial(ctx, r, remote)
	if err != nil {
		return Fetched{}, err
	}
	defer other.Close()
	return fetch(ctx, r, other, name, branch, 0)
}

// fetch is Fetch with an open remote. A depth above 0 deepens a shallow clone.
func fetch(ctx context.Context, r *plumbing.Repository, other exchange.Remote, name, only ref.Name, depth uint64) (out Fetched, err error) {
	out = Fetched{Remote: name}
	shown, err := attest(ctx, r, other, name)
	if err != nil {
		return out, err
	}
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return out, err
	}
	branches, heads, err := wanted(refs, only)
	if err != nil {
		return out, err
	}
	from := other.Objects()
	l, err := r.Ledger(ctx)
	if err != nil {
		return out, err
	}
	follows := govern.MayFollow(l, refs.Directory)
	if follows {
		heads = append(heads, refs.Directory)
	}
	erased, err := newErasures(ctx, r, l, from, refs.Tags)
	if err != nil {
		return out, err
	}
	defer func() { err = erased.settle(ctx, err, heads...) }()
	if err := GatherOfEdition(ctx, r, from, heads...); err != nil {
		return out, err
	}
	if err := filesAhead(ctx, r, from, false, heads...); err != nil {
		return out, err
	}
	err = UpdateReceived(ctx, r, "fetch", func(c *plumbing.Change) error {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		rc := NewReceiver(r, l, w, from)
		if err := erased.take(ctx, rc); err != nil {
			return err
		}
		if err := admitDepth(ctx, r, c, rc, depth, heads...); err != nil {
			return err
		}
		if err := rc.CheckTimes(ctx, r, append(blocksOf(refs.Tags), heads...)...); err != nil {
			return err
		}
		if err := erased.admit(ctx, c, rc.Ledger, rc.blocks); err != nil {
			return err
		}
		if err := rc.checkHeads(ctx, shown, refs.Directory, branches); err != nil {
			return err
		}
		if out.Branches, err = trackAll(ctx, r, c, name, branches); err != nil {
			return err
		}
		if follows {
			if err := govern.Follow(ctx, c, refs.Directory); err != nil {
				return err
			}
		}
		if out.Tags, out.Conflicts, err = rc.Tags(ctx, refs.Tags, namesHere(ctx, r)); err != nil {
			return err
		}
		for _, t := range out.Tags {
			c.SetTag(ref.Tag{}, t)
		}
		out.Transfer = rc.Transfer
		return shown.save(r)
	})
	if err == nil {
		err = filesAfter(ctx, r, from)
	}
	return out, err
}

// wanted returns the branches of a remote that are fetched, all or the one that is named, and the blocks that they and, with
// all branches, the tags name.
func wanted(refs exchange.RemoteRefs, only ref.Name) (branches []ref.Branch, heads []object.Hash, err error) {
	branches = refs.Branches
	if only != "" {
		b, err := branchNamed(refs, only)
		if err != nil {
			return nil, nil, err
		}
		branches = []ref.Branch{b}
	}
	for _, b := range branches {
		heads = append(heads, b.Head)
	}
	if only == "" {
		for _, t := range refs.Tags {
			heads = append(heads, t.Block)
		}
	}
	return branches, heads, nil
}

// checkLineage fails with branch.ErrForeign if a remote is not of our lineage.
func checkLineage(ctx context.Context, r *plumbing.Repository, home exchange.Home) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	if ours := l.Directory.Lineage; home.Lineage != ours {
		return fmt.Errorf("remote: %w: its lineage is %s, ours is %s: only clones of one repository share transactions",
			branch.ErrForeign, home.Lineage.Short(), ours.Short())
	}
	return nil
}

// remoteRefs returns the branches and tags of a remote, and checks names and lineage.
func remoteRefs(ctx context.Context, r *plumbing.Repository, other exchange.Remote) (exchange.RemoteRefs, error) {
	refs, err := other.Refs(ctx)
	if err != nil {
		return exchange.RemoteRefs{}, fmt.Errorf("remote: %w", err)
	}
	if err := checkLineage(ctx, r, refs.Home); err != nil {
		return exchange.RemoteRefs{}, err
	}
	for _, b := range refs.Branches {
		if err := b.Name.Check(); err != nil {
			return exchange.RemoteRefs{}, fmt.Errorf("remote: %w", err)
		}
	}
	for _, t := range refs.Tags {
		if err := t.Name.Check(); err != nil {
			return exchange.RemoteRefs{}, fmt.Errorf("remote: %w", err)
		}
	}
	return refs, nil
}

func branchNamed(refs exchange.RemoteRefs, name ref.Name) (ref.Branch, error) {
	for _, b := range refs.Branches {
		if b.Name == name {
			return b, nil
		}
	}
	return ref.Branch{}, fmt.Errorf("remote: branch %s: %w", name, ref.ErrNotFound)
}

// Admit receives the objects to which the heads lead, and checks every new block, oldest first. A shallow
// clone receives new blocks only, and its boundary stays.
func Admit(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, rc *Receiver, heads ...object.Hash) error {
	return admitDepth(ctx, r, c, rc, 0, heads...)
}

// admitDepth is Admit that also deepens a shallow clone to a depth.
func admitDepth(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, rc *Receiver, depth uint64, heads ...object.Hash) error {
	if _, err := r.FreshConfig(); err != nil { // another process may have deepened it
		return err
	}
	if len(r.Lacking().BoundarySet()) == 0 {
		return admitAll(ctx, r, rc, heads)
	}
	before, err := walk.HistoryOf(ctx, r)
	if err != nil {
		return err
	}
	if depth == Unshallow {
		roots := &walk.Roots{}
		if _, err := roots.AddRefs(ctx, r, walk.FirstFault); err != nil {
			return err
		}
		heads = append(roots.Blocks, heads...)
	}
	boundary, err := admitWithin(ctx, r, rc, before, depth, heads)
	if err != nil {
		return err
	}
	return c.SetBoundary(boundary)
}

// admitAll is Admit with the whole history. States and accounts are not transferred, except to a filtered
// clone: executing the blocks makes them.
func admitAll(ctx context.Context, r *plumbing.Repository, rc *Receiver, heads []object.Hash) error {
	rc.rebuild = rc.rows == nil
	if err := rc.take(ctx, heads...); err != nil {
		return err
	}
	if rc.rebuild {
		return rebuildAll(ctx, r, rc)
	}
	return validateAll(ctx, r, rc, rc.blocks, nil)
}

// trackAll has the change record the branches of a remote, unless that has no name.
func trackAll(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, remote ref.Name, branches []ref.Branch) (out []FetchedBranch, err error) {
	for _, b := range branches {
		f := FetchedBranch{Name: b.Name, Head: b.Head}
		if remote != "" {
			if f.Before, err = track(ctx, r, c, remote, b); err != nil {
				return nil, err
			}
		}
		out = append(out, f)
	}
	return out, nil
}

// track has the change record the head of a remote's branch, and returns the head that was recorded before.
func track(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, remote ref.Name, b ref.Branch) (before object.Hash, err error) {
	old, err := r.Refs.RemoteBranch(ctx, remote, b.Name)
	if err != nil && !errors.Is(err, ref.ErrNotFound) {
		return object.Hash{}, err
	}
	next := ref.RemoteBranch{Remote: remote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root}
	if old != next {
		c.SetRemote(old, next)
	}
	return old.Head, nil
}

// namesHere looks up the block to which a tag or branch of this repository points.
func namesHere(ctx context.Context, r *plumbing.Repository) func(ref.Name) (object.Hash, bool, error) {
	return func(name ref.Name) (object.Hash, bool, error) {
		t, err := r.Refs.Tag(ctx, name)
		if err == nil || !errors.Is(err, ref.ErrNotFound) {
			return t.Block, err == nil, err
		}
		b, err := r.Refs.Branch(ctx, name)
		if errors.Is(err, ref.ErrNotFound) {
			return object.Hash{}, false, nil
		}
		return b.Head, err == nil, err
	}
}

// Pull fetches a branch and merges it into the one that is checked out. They are two
// operations: when the merge fails, what was fetched stays.
func Pull(ctx context.Context, r *plumbing.Repository, req PullRequest) (Pulled, error) {
	var out Pulled
	target, err := r.CurrentBranch(ctx)
	if err != nil {
		return out, err
	}
	if req.Branch == "" {
		req.Branch = target.Name
	}
	other, name, err := dial(ctx, r, req.Remote)
	if err != nil {
		return out, err
	}
	defer other.Close()
	if out.Fetched, err = fetch(ctx, r, other, name, req.Branch, 0); err != nil {
		return out, err
	}
	if req.Message == "" {
		from := req.Remote
		if name != "" {
			from = string(name)
		}
		req.Message = fmt.Sprintf("Merge %s:%s into %s", from, req.Branch, target.Name)
	}
	err = r.Update(ctx, "pull", func(c *plumbing.Change) error {
		l, _, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		source, err := l.Block(ctx, out.Fetched.Branches[0].Head)
		if err != nil {
			return err
		}
		if target, err = r.CurrentBranch(ctx); err != nil {
			return err
		}
		out.Merged, err = edit.MergeBlock(ctx, r, c, target, source, edit.MergeRequest{Mode: req.Mode, Strict: req.Strict, Message: req.Message}, true)
		return err
	})
	explain.CountOpen(ctx, r, &out.Merged, err)
	return out, err
}
