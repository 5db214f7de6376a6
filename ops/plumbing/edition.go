package plumbing

import (
	"context"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/repo/object"
)

// Each repository has an edition, and no ref may point to a block of a later one. Config.Edition records it.
// In a network the Directory decides the edition, and the configuration only mirrors that decision.
// outdated.go has the rules for a repository whose edition is no longer written.

// NewEdition is the edition of new repositories, and the target of an upgrade. See branch.Edition.
const NewEdition = branch.Edition

// EditionUnder returns the repository's edition under the Directory d. In a network it comes from d and not
// from the configuration, so that all nodes agree, even about blocks that are not final yet.
func (r *Repository) EditionUnder(d *directory.Directory) uint64 { return r.Config().editionUnder(d) }

func (c Config) editionUnder(d *directory.Directory) uint64 {
	if d.Network() != nil {
		return min(d.Edition(), NewEdition)
	}
	return max(c.Edition, directory.LastUnrecordedEdition)
}

// CheckEditions fails with branch.ErrUpgrade if any of the blocks has a later edition than the repository
// accepts. It skips unreadable blocks, leaving the error to the code that needs them.
func (r *Repository) CheckEditions(ctx context.Context, from object.Getter, blocks ...object.Hash) error {
	if r.Config().Edition == NewEdition && r.Capabilities().Persists {
		return nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	return checkEditions(ctx, from, l.Directory, l.Edition, blocks)
}

// checkEditions implements CheckEditions for a repository with Directory d and edition own.
func checkEditions(ctx context.Context, from object.Getter, d *directory.Directory, own uint64, blocks []object.Hash) error {
	if own == NewEdition {
		return nil
	}
	edition, id := NewestEdition(ctx, from, blocks)
	if edition <= max(own, directory.LastUnrecordedEdition) {
		return nil
	}
	what := fmt.Sprintf("commit %s uses edition %d", id.Short(), edition)
	if d.Network() == nil {
		err := fmt.Errorf("%s, but %s's repository uses edition %d: %w", what, d.Owner.Name, own, branch.ErrUpgrade)
		if d.Upstream != nil {
			return hint.With(err, "run aergo upgrade in this clone, then try again")
		}
		return err
	}
	err := fmt.Errorf("%s, but the network uses edition %d: %w", what, own, branch.ErrUpgrade)
	if missing := d.NotReadyFor(edition); len(missing) > 0 {
		err = fmt.Errorf("%w, which needs the votes of %s", err, strings.Join(missing, ", "))
	}
	return err
}

// NewestEdition returns the latest edition among the readable blocks, and the first block that has it.
// Editions never decrease along a branch, so callers need to pass only heads.
func NewestEdition(ctx context.Context, from object.Getter, blocks []object.Hash) (newest uint64, first object.Hash) {
	for _, id := range blocks {
		if id.IsZero() {
			continue
		}
		h, err := object.GetHeader(ctx, from, id)
		if err != nil {
			continue
		}
		if edition, err := branch.EditionOf(branch.Block{ID: id, Header: h}); err == nil && edition > newest {
			newest, first = edition, id
		}
	}
	return newest, first
}

// enforceEdition rejects a change that points a ref to a block of a later edition than the repository's. It
// raises the repository's edition instead if the delegates have agreed on the change, or if the repository
// upgrades unasked.
func (c *Change) enforceEdition(ctx context.Context) error {
	r := c.Repo
	next := r.Config()
	if c.Config != nil {
		next = *c.Config
	}
	if c.isEmpty() || next.Edition == NewEdition && r.Capabilities().Persists {
		return nil
	}
	if c.isUpgrade {
		c.upgradeUnasked(next)
		return nil
	}

	heads := c.newHeads()
	if len(heads) == 0 {
		return nil
	}
	chain, err := c.chain()
	if err != nil {
		return err
	}
	if !c.Delegated {
		if newest, _ := NewestEdition(ctx, chain.Objects, heads); newest <= directory.LastUnrecordedEdition {
			return nil
		}
	}

	d, err := r.Directories.At(ctx, chain.Objects, next.DirectoryHead())
	if err != nil {
		return err
	}
	if d.Network() == nil || !c.Delegated || !r.Capabilities().Persists {
		return checkEditions(ctx, chain.Objects, d, next.editionUnder(d), heads)
	}
	next.raiseEdition(next.editionUnder(d))
	if next.Edition != r.Config().Edition {
		c.Config = &next
	}
	return nil
}

// chain returns read access to the repository's blocks, and to those that the change has written.
func (c *Change) chain() (branch.Chain, error) {
	if c.Writer != nil {
		return branch.Chain{Objects: c.Repo.Reader(c.Writer)}, nil
	}
	return c.Repo.Chain()
}
