// Package sharedfolder sets up a folder or object store through which several users share a repository
// without a daemon, and manages who may use it.
//
// The shared copy takes over the repository's Directory, and the original becomes an ordinary clone of it. So
// there is a single list of users, and a block that any of them seals there is valid in all clones. Private
// keys are never copied to the shared location. Package durable handles file permissions.
package sharedfolder

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/editions"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrUnfit says that a repository cannot be shared in the way that was asked for.
var ErrUnfit = problem.New("sharing.unfit", "the repository cannot be shared this way")

// Destination is where a repository is to be shared.
type Destination struct {
	Address string           // as others name it: an absolute path, or the address of an object store
	Remote  ref.Name         // what the repository is to call it
	Files   billy.Filesystem // an empty folder, or what an interrupted Move has made of one
	Lock    lock.Lock        // of that folder; nil if its files have their own, or nobody else uses it
}

// CheckMove returns why Move would refuse a repository, as far as that does not depend on the place.
func CheckMove(ctx context.Context, r *plumbing.Repository, name ref.Name) error {
	if err := name.CheckPart(); err != nil {
		return err
	}
	if err := checkShareable(ctx, r); err != nil {
		return err
	}

	switch c := r.Config(); {
	case c.Shared:
		return hint.With(fmt.Errorf("%w: it is already a shared folder", ErrUnfit), "to give someone access, run aergo share add NAME KEY")
	case len(c.Volumes) > 0: // which know a repository by its Directory
		return hint.With(fmt.Errorf("%w: its files are stored in volumes", ErrUnfit),
			"share it in place by running aergo share . here, or share a clone of it")
	case c.Remotes[name] != "":
		err := fmt.Errorf("remote %s: %w: it points to %s", name, remote.ErrRemoteExists, c.Remotes[name])
		return hint.With(err, "aergo share lists who has access to it; to share through another folder too, add --remote NAME")
	}
	return nil
}

// checkShareable returns why a repository cannot be shared at all by this caller.
func checkShareable(ctx context.Context, r *plumbing.Repository) error {
	l, err := r.Ledger(ctx)
	switch {
	case err != nil:
		return err
	case l.Directory.Network() != nil:
		return hint.With(fmt.Errorf("%w: it is run by a network", ErrUnfit),
			"others can clone it from a daemon; give them access with aergo directory add NAME --key KEY --grant write")
	case r.Partial() != nil:
		return hint.With(fmt.Errorf("%w: it is a partial clone", ErrUnfit),
			"share a full clone; aergo fetch --unshallow completes a shallow one")
	case !editions.Of(l.Edition).WritersSeal:
		return fmt.Errorf("this repository uses edition %d, in which only the owner can merge: %w", l.Edition, branch.ErrUpgrade)
	}

	if _, err := r.Delegate(ctx, l); err != nil {
		owner := l.Directory.Owner.Name
		return hint.With(fmt.Errorf("%w: only %s, who owns the repository, can share it", plumbing.ErrNotPermitted, owner),
			"ask "+owner+" to share it, or share a clone of your own")
	}
	return nil
}

// Move copies a repository to a place, with its Directory and all that is committed, and makes it a clone of
// that one. If it is interrupted the repository is as before, and the same call goes on. It needs the owner's
// key.
func Move(ctx context.Context, r *plumbing.Repository, to Destination) error {
	if err := CheckMove(ctx, r, to.Remote); err != nil {
		return err
	}

	opts := r.Opts
	opts.Lock, opts.MempoolLock, opts.DerivedPath = to.Lock, nil, ""
	place, err := plumbing.Open(to.Files, opts)
	if errors.Is(err, plumbing.ErrNoRepository) {
		place, _, err = remote.Duplicate(ctx, to.Files, opts, r)
	}
	if err != nil {
		return err
	}
	defer func() { _ = place.Close() }()

	return r.Update(ctx, "share", func(c *plumbing.Change) error { return becomeClone(ctx, c, place, to) })
}

// becomeClone adds to a change a fork of the Directory, which the place has from now on, and the place as a
// remote.
func becomeClone(ctx context.Context, c *plumbing.Change, place *plumbing.Repository, to Destination) error {
	r := c.Repo
	next, err := r.FreshConfig()
	if err != nil {
		return err
	}
	if there := place.Config(); !there.Shared || there.DirectoryHead() != next.DirectoryHead() {
		return hint.With(fmt.Errorf("%s: %w", to.Address, plumbing.ErrExists),
			"choose a new folder, or use the existing repository: aergo clone "+to.Address)
	}

	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	owner, err := r.Delegate(ctx, l)
	if err != nil {
		return err
	}
	nonce, err := r.Nonce()
	if err != nil {
		return err
	}
	genesis, err := branch.PutGenesis(w, owner, nonce, r.Now(), l.Directory)
	if err != nil {
		return err
	}

	branches, err := place.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		if has, err := w.Has(ctx, b.Head); err != nil {
			return err
		} else if has { // else somebody has pushed since a call that was interrupted, and the next fetch brings it
			c.SetRemote(ref.RemoteBranch{}, ref.RemoteBranch{Remote: to.Remote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root})
		}
	}

	next.Directory, next.Head, next.Remotes[to.Remote] = genesis.ID, object.Hash{}, to.Address
	c.Config = &next
	return deleteProposals(ctx, c)
}

// deleteProposals adds the deletion of the proposals to a change; they go on in the place. A clone with
// proposals of its own would show those, and merge them under no rule.
func deleteProposals(ctx context.Context, c *plumbing.Change) error {
	b, err := c.Repo.Refs.Branch(ctx, plumbing.ProposalsBranch)
	if err == nil {
		c.Proposing = true
		c.SetBranch(b, ref.Branch{})
	}
	return plumbing.Ignore(err, ref.ErrNotFound)
}

// InPlace makes a repository itself the shared one. It needs the owner's key, and does nothing if it is
// shared already.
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
