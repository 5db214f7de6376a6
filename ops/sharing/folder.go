package sharing

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// ErrUnfit means that a repository cannot be shared in the requested way.
var ErrUnfit = problem.New("sharing.unfit", "the repository cannot be shared this way")

// Destination is the location of a repository's shared copy.
type Destination struct {
	Address string           // the address for other users: an absolute path, or an object store
	Remote  ref.Name         // the name of the new remote
	Files   billy.Filesystem // an empty folder, or one left by an interrupted Move
	Lock    lock.Lock        // the lock of Files; nil if it has its own, or has no other user
	// Branches, if not empty, are the only branches to copy. The first is checked out there.
	Branches []ref.Name
	// IsFork gives the copy the first of Branches and a Directory of its own, and leaves the source as it is.
	// A clone needs that to keep following its origin's permissions.
	IsFork bool
}

// CheckMove returns the error with which Move would refuse r, as far as it does not depend on the
// destination's files.
func CheckMove(ctx context.Context, r *plumbing.Repository, to Destination) error {
	name := to.Remote
	if err := name.CheckPart(); err != nil {
		return err
	}
	if err := checkShareable(ctx, r); err != nil {
		return err
	}

	switch c := r.Config(); {
	case c.Shared:
		return hint.With(fmt.Errorf("%w: it is already a shared folder", ErrUnfit), "to give someone access, run aergo invite NAME")
	case len(c.Volumes) > 0: // volumes identify a repository by its Directory, which Move replaces
		return hint.With(fmt.Errorf("%w: its files are stored in volumes", ErrUnfit),
			"share it in place by running aergo share . here, or share a clone of it")
	case c.Remotes[name] != "" && c.Remotes[name] != to.Address:
		err := fmt.Errorf("remote %s: %w: it points to %s", name, remote.ErrRemoteExists, c.Remotes[name])
		return hint.With(err, "aergo share lists who has access to it; to share through another folder too, add --remote NAME")
	}
	return nil
}

// checkShareable returns an error if the caller cannot share r in any way.
func checkShareable(ctx context.Context, r *plumbing.Repository) error {
	l, err := r.Ledger(ctx)
	switch {
	case err != nil:
		return err
	case l.Directory.Network() != nil:
		return hint.With(fmt.Errorf("%w: it is run by a network", ErrUnfit),
			"others can clone it from a daemon; give them access with aergo directory add NAME --key KEY --grant write")
	case !r.Capabilities().WholeHistory:
		return hint.With(fmt.Errorf("%w: it is a partial clone", ErrUnfit),
			"share a full clone; aergo fetch --unshallow completes a shallow one")
	}

	if err := r.CheckUpgraded(ctx); err != nil {
		return err
	}
	if _, err := r.Delegate(ctx, l); err != nil {
		owner := l.Directory.Owner.Name
		return hint.With(fmt.Errorf("%w: only %s, who owns the repository, can share it", plumbing.ErrNotPermitted, owner),
			"ask "+owner+" to share it, or share a clone of your own")
	}
	return nil
}

// Move copies a repository to a destination, with its Directory and all its commits, and turns r into a clone
// of the copy. If it is interrupted, r is unchanged, and repeating the call resumes the move. It needs the
// owner's key.
func Move(ctx context.Context, r *plumbing.Repository, to Destination) error {
	if err := CheckMove(ctx, r, to); err != nil {
		return err
	}

	opts := r.Opts
	opts.Lock, opts.Intake, opts.DerivedPath = to.Lock, nil, ""
	if to.IsFork {
		return plumbing.Batch(ctx, to.Files, func() error {
			fork, err := remote.Fork(ctx, to.Files, opts, r, to.Branches[0])
			if err != nil {
				return err
			}
			return errors.Join(InPlace(ctx, fork), fork.Close())
		})
	}

	if len(to.Branches) > 0 {
		to.Branches = append(slices.Clip(to.Branches), plumbing.ProposalsBranch) // see GiveUpDirectory
	}
	var shared *plumbing.Repository
	release := func() {
		if shared != nil {
			_ = shared.Release()
		}
	}
	defer release()
	err := plumbing.Batch(ctx, to.Files, func() (err error) {
		release()
		if shared, err = plumbing.Open(to.Files, opts); errors.Is(err, plumbing.ErrNoRepository) {
			shared, _, err = remote.Duplicate(ctx, to.Files, opts, r, to.Branches...)
		}
		return err
	})
	if err != nil {
		return err
	}

	tags, err := shared.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	if err := r.Update(ctx, "share", func(c *plumbing.Change) error { return becomeClone(ctx, c, shared, to) }); err != nil {
		return err
	}
	remote.RememberTags(r, to.Address, tags)
	return nil
}

// becomeClone turns the repository into a clone of its copy in a shared folder, by adding two changes to c.
// The current Directory belongs to the shared copy from now on, so the repository gets a fork of that
// Directory. And the shared copy is added as a remote.
func becomeClone(ctx context.Context, c *plumbing.Change, shared *plumbing.Repository, to Destination) error {
	if err := GiveUpDirectory(ctx, c); err != nil {
		return err
	}
	if there := shared.Config(); !there.Shared || there.DirectoryHead() != c.Ledger.Directory.ID {
		return hint.With(fmt.Errorf("%s: %w", to.Address, plumbing.ErrExists),
			"choose a new folder, or use the existing repository: aergo clone "+to.Address)
	}
	c.Config.Remotes[to.Remote] = to.Address

	branches, err := shared.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		if has, err := c.Writer.Has(ctx, b.Head); err != nil {
			return err
		} else if has { // otherwise it was pushed after an interrupted Move, and the next fetch gets it
			c.SetRemote(ref.RemoteBranch{}, ref.RemoteBranch{Remote: to.Remote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root})
		}
	}
	return nil
}

// GiveUpDirectory gives the repository a fork of its Directory, and deletes its proposals, since a copy keeps
// both from now on. A clone with its own proposals branch would show these stale proposals, and would merge
// them without enforcing any branch protection.
func GiveUpDirectory(ctx context.Context, c *plumbing.Change) error {
	l, _, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	owner, err := c.Repo.Delegate(ctx, l)
	if err != nil {
		return err
	}
	if err := admin.Fork(ctx, c, owner, l.Directory, admin.DirectoryChange{}); err != nil {
		return err
	}

	b, err := c.Repo.Refs.Branch(ctx, plumbing.ProposalsBranch)
	if err == nil {
		c.Proposing = true
		c.SetBranch(b, ref.Branch{})
	}
	return plumbing.Ignore(err, ref.ErrNotFound)
}

// InPlace marks a repository itself as the shared copy. It needs the owner's key, and does nothing if the
// repository is already shared.
func InPlace(ctx context.Context, r *plumbing.Repository) error {
	return r.Update(ctx, "share", func(c *plumbing.Change) error {
		if err := checkShareable(ctx, r); err != nil {
			return err
		}

		next, err := r.FreshConfig()
		if err == nil && !next.Shared {
			next.Shared, c.Config = true, &next
		}
		return err
	})
}

// RemoveUnused removes the refs and the configuration of a repository that has not been used since its owner
// created it, so that Move can take its folder. It does nothing, and returns false, for any other repository
// and for one that somebody other than owner owns.
func RemoveUnused(ctx context.Context, r *plumbing.Repository, owner directory.Key) (bool, error) {
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return false, err
	}
	defer unlock()
	d, err := r.CurrentDirectory(ctx)
	if err != nil || d.Owner.Key != owner || d.ID != d.Genesis || r.Cipher() != nil {
		return false, err
	}
	if is, err := IsUnused(ctx, r); err != nil || !is {
		return false, err
	}
	for _, name := range []string{plumbing.OperationsNote, plumbing.OperationsFile, plumbing.ConfigFile, plumbing.RefsFolder} {
		if err := util.RemoveAll(r.FS, name); err != nil {
			return false, err
		}
	}
	return true, nil
}

// CreateCommand is the command under which a host logs the steps that create a repository.
const CreateCommand = "create"

// IsUnused reports whether a repository was created empty, and has been neither changed nor cloned.
func IsUnused(ctx context.Context, r *plumbing.Repository) (bool, error) {
	if c := r.Config(); len(c.Remotes)+len(c.Volumes) > 0 {
		return false, nil
	}
	for _, folder := range []string{plumbing.PublishedFolder, plumbing.PoolsFolder, plumbing.DraftsFolder, plumbing.InboxesFolder} {
		if names, err := durable.Names(r.FS, folder); len(names) > 0 || plumbing.Ignore(err, fs.ErrNotExist) != nil {
			return false, err
		}
	}
	for entry, err := range r.Log.List(ctx) {
		if err != nil || entry.Verb != "branch" && !slices.Equal(entry.Args, []string{CreateCommand}) { // init -b renames the first branch
			return false, err
		}
	}
	l, err := r.Ledger(ctx)
	if err != nil || l.Directory.Upstream != nil || l.Directory.Settings != nil {
		return false, err
	}
	head, err := r.Resolve(ctx, "HEAD")
	return head.Height == 0, err
}
