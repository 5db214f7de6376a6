package plumbing

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
)

// heads returns the blocks to which the change sets refs, and the Directory's if it has a configuration.
func (c *Change) heads() []object.Hash {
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
	return heads
}

// raiseVersion raises the version of the repository's folder if the blocks of the change need it.
//
// A program that does not know editions takes a block with an edition for invalid. So the version rises
// before refs lead to the first such block, no matter who made it: that program then correctly reports that
// it is too old. No undo lowers it to the first version again. It is no part of the change: stopping after it
// does no harm. The versions that a chosen edition and long values in volumes need come and go with those.
func (c *Change) raiseVersion(ctx context.Context) error {
	now := c.Repo.Config()
	if c.Config != nil && c.Config.Edition != now.Edition {
		c.Config.FitVersion()
		return nil
	}
	if now.Version < editionVersion {
		heads := c.heads()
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
		c.Config.FitVersion()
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
		if edition, err := branch.EditionOf(b); err != nil || editions.Of(edition).NamedInHeader {
			return editionVersion, err
		}
	}
	return firstVersion, nil
}

// FitConfig raises the edition and the version of this caller's configuration to what the Directory and the
// refs need. It is for a configuration that is new, or older than the refs, and writes no file.
func (r *Repository) FitConfig(ctx context.Context, chain branch.Chain) error {
	heads, err := r.allHeads(ctx)
	if err != nil {
		return err
	}
	c := r.Config()
	d, err := r.Directories.At(ctx, chain.Objects, c.DirectoryHead())
	if err != nil {
		return err
	}
	needed, err := versionFor(ctx, chain, heads)
	if err != nil {
		return err
	}
	c.Version = max(c.Version, needed)
	newest, _ := newestOf(ctx, chain.Objects, heads)
	c.raiseEdition(max(newest, editionAbove(d)))
	r.SetConfig(c)
	return nil
}

// editionAbove returns the latest edition of a Directory, of those above it, and of their networks.
func editionAbove(d *directory.Directory) (edition uint64) {
	for ; d != nil; d = d.Upstream {
		if edition = max(edition, d.MadeBy); d.Network() != nil {
			edition = max(edition, d.Edition())
		}
	}
	return min(edition, NewEdition)
}

// allHeads returns the blocks that the refs and the configuration name.
func (r *Repository) allHeads(ctx context.Context) ([]object.Hash, error) {
	heads, err := r.BranchHeads(ctx)
	if err != nil {
		return nil, err
	}
	tags, err := r.Refs.Tags(ctx)
	for _, t := range tags {
		heads = append(heads, t.Block)
	}
	return slices.Insert(heads, 0, r.Config().DirectoryHead()), err
}
