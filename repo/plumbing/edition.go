package plumbing

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/repo/store"
)

// NewEdition is the edition of the rules by which new blocks are made, unless Options ask for
// another one. See branch.Edition.
const NewEdition = branch.Edition

// edition returns the edition by which new blocks are made under a Directory: the newest, or in a
// network the newest that its delegates know. In a clone the networks of all repositories above it count,
// too, since they are to accept blocks that are pushed to them. Later are the newest blocks of Directories that are known
// besides, by their geneses: those above a clone stay what they were when it was made.
func (r *Repository) edition(d *directory.Directory, later map[object.Hash]*directory.Directory) uint64 {
	newest := r.NewestEdition()
	for ; d != nil; d = d.Upstream {
		at := d
		if l := later[d.Genesis]; l != nil && l.Height > d.Height {
			at = l
		}
		newest = min(newest, at.Edition())
	}
	return newest
}

// cited returns the newest blocks of Directories that the heads of branches name, here and of remotes, by their geneses.
// What cannot be read is passed over: whoever needs it will say so.
func (r *Repository) cited(ctx context.Context, objects store.Reader) map[object.Hash]*directory.Directory {
	out := map[object.Hash]*directory.Directory{}
	var heads []object.Hash
	own, _ := r.Refs.Branches(ctx)
	for _, b := range own {
		heads = append(heads, b.Head)
	}
	names, _ := r.Refs.Remotes(ctx)
	for _, name := range names {
		seen, _ := r.Refs.RemoteBranches(ctx, name)
		for _, b := range seen {
			heads = append(heads, b.Head)
		}
	}
	for _, head := range heads {
		b, err := branch.Chain{Objects: objects}.Block(ctx, head)
		if err != nil {
			continue
		}
		d, err := r.Directories.At(ctx, objects, b.Directory)
		for ; err == nil && d != nil; d = d.Upstream {
			if known := out[d.Genesis]; known == nil || known.Height < d.Height {
				out[d.Genesis] = d
			}
		}
	}
	return out
}

// NewestEdition returns the newest edition by which this program makes blocks.
func (r *Repository) NewestEdition() uint64 {
	if r.Opts.Edition != nil {
		return *r.Opts.Edition
	}
	return NewEdition
}

// raiseVersion raises the version of the repository's folder if the blocks of the change need it.
//
// A program that does not know editions takes a block with an edition for invalid. So the version rises
// before refs lead to the first such block, whoever made it: then that program reports the truth, that
// it is too old. No undo lowers the version; Config.SetValues does, when long values come back beside the rows. It is no
// part of the change: stopping after it does no harm.
func (c *Change) raiseVersion(ctx context.Context) error {
	now := c.Repo.Config()
	if now.Version < editionVersion {
		var heads []object.Hash
		for _, e := range c.Branches {
			heads = append(heads, e.New.Head)
		}
		for _, e := range c.tags {
			heads = append(heads, e.New.Block)
		}
		for _, e := range c.remotes {
			heads = append(heads, e.New.Head)
		}
		if c.Config != nil {
			heads = append(heads, c.Config.DirectoryHead())
		}
		if len(heads) == 0 {
			return nil
		}
		chain, err := c.Repo.Chain()
		if err != nil {
			return err
		}
		if now.Version, err = versionFor(ctx, chain, heads); err != nil {
			return err
		}
		if now.Version == editionVersion {
			if err := WriteConfig(c.Repo.FS, now); err != nil {
				return err
			}
			c.Repo.SetConfig(now)
			c.Repo.Opts.Note("this repository now has blocks that aergo 0.1 cannot read; use this version or a later one")
		}
	}
	switch {
	case c.Config == nil:
	case c.Config.Values != now.Values:
		c.Config.SetValues(c.Config.Values)
	default:
		c.Config.Version = now.Version
	}
	return nil
}

// versionFor returns the version that a folder needs if its refs lead to these heads. Editions only rise
// along a branch, so looking at the heads is enough.
func versionFor(ctx context.Context, chain branch.Chain, heads []object.Hash) (int, error) {
	for _, id := range heads {
		if id.IsZero() {
			continue
		}
		b, err := chain.Block(ctx, id)
		if errors.Is(err, store.ErrNotFound) {
			continue // setting a ref to it will fail
		}
		if err != nil {
			return 0, err
		}
		if edition, err := branch.EditionOf(b); err != nil || edition > 0 {
			return editionVersion, err
		}
	}
	return firstVersion, nil
}

// setFirstVersion raises the version of a new repository, whose refs have been set, if its blocks need it.
func (r *Repository) setFirstVersion(ctx context.Context, chain branch.Chain) error {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	remotes, err := r.Refs.Remotes(ctx)
	if err != nil {
		return err
	}
	c := r.Config()
	heads := []object.Hash{c.DirectoryHead()}
	for _, b := range branches {
		heads = append(heads, b.Head)
	}
	for _, t := range tags {
		heads = append(heads, t.Block)
	}
	for _, name := range remotes {
		seen, err := r.Refs.RemoteBranches(ctx, name)
		if err != nil {
			return err
		}
		for _, b := range seen {
			heads = append(heads, b.Head)
		}
	}
	needed, err := versionFor(ctx, chain, heads)
	if err != nil {
		return err
	}
	c.Version = max(c.Version, needed)
	r.SetConfig(c)
	return nil
}
