package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/ops/admin"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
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
	return (&fetching{repo: r, only: branch}).from(ctx, remote)
}

// fetching is a fetch under way.
type fetching struct {
	repo  *plumbing.Repository
	only  ref.Name // the one branch that is wanted; empty for all
	depth uint64   // above 0 to deepen a shallow clone

	shown    *attested
	refs     exchange.RemoteRefs
	branches []ref.Branch  // those of refs that are wanted
	heads    []object.Hash // whose history is wanted
	follows  bool          // the remote's Directory is among them
	erased   *erasures
	out      Fetched
}

// from fetches from a remote, by its name or its path.
func (f *fetching) from(ctx context.Context, remote string) (Fetched, error) {
	other, name, err := dial(ctx, f.repo, remote)
	if err != nil {
		return Fetched{}, err
	}
	defer other.Close()

	f.out.Remote = name
	if err = f.ask(ctx, other); err == nil {
		err = f.transfer(ctx, other.Objects())
	}
	return f.out, err
}

// ask finds out what the remote has, and which of that is wanted.
func (f *fetching) ask(ctx context.Context, other exchange.Remote) (err error) {
	if f.shown, err = attest(ctx, f.repo, other, f.out.Remote); err != nil {
		return err
	}
	if f.refs, err = remoteRefs(ctx, f.repo, other); err != nil {
		return err
	}

	if f.only == "" {
		f.branches, f.heads = f.refs.Branches, append(headsOf(f.refs.Branches), blocksOf(f.refs.Tags)...)
		return nil
	}
	b, err := branchNamed(f.refs, f.only)
	f.branches, f.heads = []ref.Branch{b}, []object.Hash{b.Head}
	return err
}

// transfer receives what is wanted. It takes the lock only when the objects have crossed the network.
func (f *fetching) transfer(ctx context.Context, from exchange.Source) (err error) {
	r := f.repo
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	if f.follows = admin.MayFollow(l, f.refs.Directory); f.follows {
		f.heads = append(f.heads, f.refs.Directory)
	}
	if f.erased, err = newErasures(ctx, r, l, from, f.refs.Tags); err != nil {
		return err
	}
	defer func() { err = f.erased.settle(ctx, err, f.heads...) }()

	if err := GatherOfEdition(ctx, r, from, f.heads...); err != nil {
		return err
	}
	if err := filesAhead(ctx, r, from, false, f.heads...); err != nil {
		return err
	}
	err = receiveFrom(ctx, r, from, "fetch", func(c *plumbing.Change, rc *Receiver) error {
		if err := f.admit(ctx, c, rc); err != nil {
			return err
		}
		return f.record(ctx, c, rc)
	})
	if err != nil {
		return err
	}
	return filesAfter(ctx, r, from)
}

// admit stores the blocks, and checks them.
func (f *fetching) admit(ctx context.Context, c *plumbing.Change, rc *Receiver) error {
	if err := f.erased.take(ctx, rc); err != nil {
		return err
	}
	if err := admitDepth(ctx, f.repo, c, rc, f.depth, f.heads...); err != nil {
		return err
	}
	if err := rc.CheckTimes(ctx, f.repo, append(blocksOf(f.refs.Tags), f.heads...)...); err != nil {
		return err
	}
	if err := f.erased.admit(ctx, c, rc.Ledger, rc.blocks); err != nil {
		return err
	}
	return rc.checkHeads(ctx, f.shown, f.refs.Directory, f.branches)
}

// record adds the remote's branches, Directory and tags to the change. The branches of a remote without a
// name are only reported.
func (f *fetching) record(ctx context.Context, c *plumbing.Change, rc *Receiver) (err error) {
	for _, b := range f.branches {
		fetched := FetchedBranch{Name: b.Name, Head: b.Head}
		if f.out.Remote != "" {
			if fetched.Before, err = track(ctx, c, f.out.Remote, b); err != nil {
				return err
			}
		}
		f.out.Branches = append(f.out.Branches, fetched)
	}

	if f.follows {
		if err := admin.Follow(ctx, c, f.refs.Directory); err != nil {
			return err
		}
	}
	if f.out.Tags, f.out.Conflicts, err = rc.setTags(ctx, c, f.refs.Tags); err != nil {
		return err
	}
	f.out.Transfer = rc.Transfer
	return f.shown.save(f.repo)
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

// track adds the head of a remote's branch to the change, and returns the head that was recorded before.
func track(ctx context.Context, c *plumbing.Change, remote ref.Name, b ref.Branch) (before object.Hash, err error) {
	old, err := c.Repo.Refs.RemoteBranch(ctx, remote, b.Name)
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
	req.Branch = cmp.Or(req.Branch, target.Name)
	if out.Fetched, err = Fetch(ctx, r, req.Remote, req.Branch); err != nil {
		return out, err
	}

	if req.Message == "" {
		from := cmp.Or(string(out.Fetched.Remote), req.Remote)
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
		out.Merged, err = edit.MergeBlock(ctx, c, target, source, edit.MergeRequest{Mode: req.Mode, Strict: req.Strict, Message: req.Message}, true)
		return err
	})
	explain.CountOpen(ctx, r, &out.Merged, err)
	return out, err
}
