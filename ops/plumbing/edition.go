package plumbing

import (
	"context"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A repository has an edition, by which its new blocks are made and executed. No ref leads to a block of a
// later one, but for the step from 0 to 1, which a repository takes by itself. Config.Edition says which it
// is; in a network the Directory does, and the configuration follows.

// NewEdition is the edition that new repositories begin with, unless Options ask for another one, and to
// which others are upgraded. See branch.Edition.
const NewEdition = branch.Edition

// firstEdition returns the edition that a new repository begins with.
func (r *Repository) firstEdition() uint64 {
	if r.Opts.Edition != nil {
		return *r.Opts.Edition
	}
	return NewEdition
}

// AutomaticEdition returns the edition to which a repository moves without an upgrade.
func (r *Repository) AutomaticEdition() uint64 {
	return min(r.firstEdition(), directory.AutomaticEdition)
}

// chosen returns the edition that was chosen for the repository under a Directory, and 0 if none was. A
// network goes by its Directory alone, so that all nodes agree, also about blocks that are not final yet.
func (r *Repository) chosen(d *directory.Directory) uint64 {
	edition := r.Config().Edition
	if d.Network() != nil {
		edition = min(d.Edition(), NewEdition)
	}
	if !editions.Of(edition).NeedsUpgrade {
		return 0
	}
	return edition
}

// edition returns the edition by which new blocks are made under a Directory: the chosen one, or else the
// automatic one, if the delegates of a network know it. In a clone the networks of all repositories above it
// count, too, since they are to accept blocks that are pushed to them. later has newer blocks of those
// Directories, by genesis, since the ones above a clone are frozen when it is made.
func (r *Repository) edition(d *directory.Directory, later map[object.Hash]*directory.Directory) uint64 {
	if chosen := r.chosen(d); chosen != 0 {
		return chosen
	}
	newest := r.AutomaticEdition()
	for ; d != nil; d = d.Upstream {
		at := d
		if l := later[d.Genesis]; l != nil && l.Height > d.Height {
			at = l
		}
		newest = min(newest, at.Edition())
	}
	return newest
}

// isOfEdition says whether a ledger is of the edition that the repository has now.
func (r *Repository) isOfEdition(l *branch.Ledger) bool {
	chosen := r.chosen(l.Directory)
	return l.Edition == chosen || chosen == 0 && !editions.Of(l.Edition).NeedsUpgrade
}

// cited returns the newest blocks of Directories that the heads of branches name, here and of remotes, by
// their geneses. It skips what cannot be read: the code that needs it will report that.
func (r *Repository) cited(ctx context.Context, objects store.Reader) map[object.Hash]*directory.Directory {
	out := map[object.Hash]*directory.Directory{}
	heads, _ := r.BranchHeads(ctx)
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

// Outdated describes a repository of an earlier edition than NewEdition.
type Outdated struct {
	Edition uint64
	Network bool     // its delegates vote on the edition
	Missing []string // candidates whose votes are missing
	Clone   bool     // it has a remote, which must be upgraded first to accept pushes
}

// Outdated returns nil if the repository is of the newest edition.
func (r *Repository) Outdated(ctx context.Context) (*Outdated, error) {
	if err := r.RefreshConfig(); err != nil { // another process may have upgraded it, or voted
		return nil, err
	}
	c := r.Config()
	if c.Edition == NewEdition {
		return nil, nil
	}
	chain, err := r.Chain()
	if err != nil {
		return nil, err
	}
	d, err := r.Directories.At(ctx, chain.Objects, c.DirectoryHead())
	switch {
	case err != nil || r.chosen(d) == NewEdition:
		return nil, err
	case d.Network() != nil:
		return &Outdated{Edition: r.edition(d, nil), Network: true, Missing: d.NotReadyFor(NewEdition)}, nil
	}
	return &Outdated{Edition: max(c.Edition, r.AutomaticEdition()), Clone: d.Upstream != nil && len(c.Remotes) > 0}, nil
}

// CheckEditions fails with branch.ErrUpgrade if one of the blocks is of a later edition than the repository
// takes. It skips blocks that cannot be read: the code that needs them will report that.
func (r *Repository) CheckEditions(ctx context.Context, from object.Getter, blocks ...object.Hash) error {
	if r.Config().Edition == NewEdition && r.Lower == nil {
		return nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	return checkEditions(ctx, from, l.Directory, l.Edition, blocks)
}

// checkEditions is CheckEditions for a repository with a Directory and an edition.
func checkEditions(ctx context.Context, from object.Getter, d *directory.Directory, own uint64, blocks []object.Hash) error {
	if own == NewEdition {
		return nil
	}
	edition, id := newestOf(ctx, from, blocks)
	if edition <= max(own, directory.AutomaticEdition) {
		return nil
	}
	what := fmt.Sprintf("block %s is of edition %d", id.Short(), edition)
	if d.Network() == nil {
		return fmt.Errorf("%s, and %s's repository of edition %d: %w", what, d.Owner.Name, own, branch.ErrUpgrade)
	}
	err := fmt.Errorf("%s, and the network of edition %d: %w", what, own, branch.ErrUpgrade)
	if missing := d.NotReadyFor(edition); len(missing) > 0 {
		err = fmt.Errorf("%w, by the votes of %s", err, strings.Join(missing, ", "))
	}
	return err
}

// newestOf returns the latest edition among the blocks that can be read, and the first block that has it.
// Editions only rise along a branch, so looking at heads is enough.
func newestOf(ctx context.Context, from object.Getter, blocks []object.Hash) (newest uint64, first object.Hash) {
	for _, id := range blocks {
		if id.IsZero() {
			continue
		}
		data, err := from.Get(ctx, id)
		if err != nil {
			continue
		}
		h, err := object.DecodeHeader(data)
		if err != nil {
			continue
		}
		if edition, err := branch.EditionOf(branch.Block{ID: id, Header: h}); err == nil && edition > newest {
			newest, first = edition, id
		}
	}
	return newest, first
}

// keepEdition refuses a change after which a ref would lead to a block of a later edition than the
// repository's. Changes that delegates have agreed on are not refused: there the configuration follows.
func (c *Change) keepEdition(ctx context.Context) error {
	r, heads := c.Repo, c.heads()
	now, next := r.Config(), r.Config()
	if c.Config != nil {
		next = *c.Config
	}
	if len(heads) == 0 || next.Edition == NewEdition && r.Lower == nil {
		return nil
	}
	chain, err := r.Chain()
	if err != nil {
		return err
	}
	if c.Writer != nil {
		chain.Objects = r.Reader(c.Writer)
	}
	if !c.Delegated {
		if newest, _ := newestOf(ctx, chain.Objects, heads); !editions.Of(newest).NeedsUpgrade {
			return nil
		}
	}
	d, err := r.Directories.At(ctx, chain.Objects, next.DirectoryHead())
	switch {
	case err != nil:
		return err
	case d.Network() == nil:
		return checkEditions(ctx, chain.Objects, d, max(next.Edition, r.AutomaticEdition()), heads)
	case !c.Delegated || r.Lower != nil:
		return checkEditions(ctx, chain.Objects, d, r.edition(d, nil), heads)
	}
	if next.raiseEdition(r.chosen(d)); next.Edition != now.Edition {
		c.Config = &next
	}
	return nil
}
