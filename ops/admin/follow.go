package admin

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/edit"
	"aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Contracts in a clone identify people by their names in the source repository. People may be added there
// after the clone was made. A fetch from the source therefore adds a block to the clone's Directory that
// takes in the newest block of the source's Directory.

// CanFollow reports whether [Follow] might merge a remote's Directory into the ledger's Directory. The
// argument shown is the newest Directory block that the remote advertises. Only Follow can decide for
// certain, once that block has been fetched.
func CanFollow(l *branch.Ledger, shown object.Hash) bool {
	d := l.Directory
	return editions.Of(l.Edition).FollowsUpstream && d.Network() == nil && d.Upstream != nil &&
		(d.Source().ID != shown || mustFollowAgain(l))
}

// mustFollowAgain reports whether an upgraded clone has last followed its source in an earlier edition. The
// administrators that it learned of then count only once its Directory has a block of the new edition.
func mustFollowAgain(l *branch.Ledger) bool {
	d := l.Directory
	return editions.Of(l.Edition).LaterAdministrators && !editions.Of(d.MadeBy).LaterAdministrators && d.Source().ID != d.Upstream.ID
}

// Follow lets a clone's contracts know the people who were added in the repository from which it was cloned
// (its source). The argument shown is a block of the source's Directory, which c must have received and
// validated. Follow adds a block to the clone's Directory that records shown as the source's newest known
// Directory block. It does nothing if shown is not from the clone's source, if shown changes nothing that
// contracts can see and lists no erasure (except once after an upgrade), or if the caller cannot seal blocks
// in this repository. fetched are the remote's branches; see regain.go.
func Follow(ctx context.Context, c *plumbing.Change, shown object.Hash, fetched ...Advance) error {
	regained, err := findRegained(ctx, c, fetched)
	if err != nil {
		return err
	}
	r, l := c.Repo, c.Ledger
	if regained.ID != l.Directory.ID {
		later := *edit.WithWriter(l, c.Writer)
		later.Directory, l = regained, &later
		if err := setDirectoryHead(c, regained.ID); err != nil {
			return err
		}
	}

	source, err := r.Directories.At(ctx, c.Writer, shown)
	if err != nil || !CanFollow(l, shown) || r.IsFiltered() || !l.Directory.MayFollow(source) {
		return err
	}
	if source.IsSameToContracts(l.Directory.Source()) && !mustFollowAgain(l) &&
		len(erase.Listed(ctx, edit.WithWriter(l, c.Writer), source, l.Directory.Source().Height)) == 0 {
		return nil
	}

	chain := branch.Chain{Objects: c.Writer}
	var blocks [3]branch.Block
	for i, id := range [...]object.Hash{l.Directory.ID, l.Directory.Source().ID, shown} {
		if blocks[i], err = chain.Block(ctx, id); err != nil {
			return err
		}
	}
	head, known, newest := blocks[0], blocks[1], blocks[2]
	if newest.ID != known.ID && newest.TimeMillis <= known.TimeMillis { // the remote is a backup or a lagging node
		return nil
	}

	owner, err := r.Delegate(ctx, l)
	if errors.Is(err, key.ErrNoKey) || errors.Is(err, plumbing.ErrNotPermitted) {
		return nil
	}
	if err != nil {
		return err
	}
	block, err := l.FollowDirectory(ctx, c.Writer, head, newest, r.Now(), owner)
	if err != nil {
		return err
	}
	return setDirectoryHead(c, block.ID)
}

// ForkDirectory writes the first block of a new Directory that is forked from upstream.
func ForkDirectory(r *plumbing.Repository, w store.Writer, owner branch.Signer, upstream *directory.Directory) (branch.Block, error) {
	nonce, err := r.Nonce()
	if err != nil {
		return branch.Block{}, err
	}

	return branch.PutGenesis(w, owner, nonce, r.Now(), upstream)
}

// Refork gives the repository a new Directory that is forked from upstream, and has the people and grants of
// the present one. If it cannot have them all, as with a key that was revoked or replaced, the repository
// keeps the present one.
func Refork(ctx context.Context, c *plumbing.Change, owner branch.Signer, upstream *directory.Directory) error {
	old := c.Ledger.Directory
	var changes []directory.Change
	for _, who := range old.Identities() {
		if keys := old.Keys(who.Name); len(keys) != 1 || keys[0].State != directory.Current {
			return nil
		}
		changes = append(changes, directory.Change{Add: who, Kept: old.IsKept(who.Key)})
	}
	for _, g := range old.Grants() {
		changes = append(changes, directory.Change{Grant: &g})
	}

	err := Fork(ctx, c, owner, upstream, DirectoryChange{Changes: changes, Message: "Keep the people"})
	if errors.Is(err, directory.ErrNameTaken) || errors.Is(err, directory.ErrKeyTaken) || errors.Is(err, directory.ErrBadChange) {
		return nil
	}
	return err
}

// Fork has c give the repository a new Directory that is forked from upstream, and begins with first.
func Fork(ctx context.Context, c *plumbing.Change, owner branch.Signer, upstream *directory.Directory, first DirectoryChange) error {
	genesis, err := ForkDirectory(c.Repo, c.Writer, owner, upstream)
	if err != nil {
		return err
	}
	var head branch.Block
	if len(first.Changes) > 0 {
		l := *edit.WithWriter(c.Ledger, c.Writer)
		if l.Directory, err = c.Repo.Directories.At(ctx, c.Writer, genesis.ID); err != nil {
			return err
		}
		commit := branch.CommitRequest{Head: genesis, Author: owner, Sealer: owner}
		p, err := prepareChange(ctx, c.Repo, &l, first, &commit)
		if err != nil {
			return err
		}
		if head, _, err = l.CommitDirectory(ctx, c.Writer, p, commit); err != nil {
			return err
		}
	}
	if err := setDirectoryHead(c, head.ID); err != nil {
		return err
	}
	c.Config.Directory = genesis.ID
	return nil
}

func setDirectoryHead(c *plumbing.Change, id object.Hash) error {
	if c.Config == nil {
		next, err := c.Repo.FreshConfig()
		if err != nil {
			return err
		}
		c.Config = &next
	}
	c.Config.Head = id
	return nil
}
