package statemachine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// errEnacts is returned when anyone but the delegate whose turn it is tries to enact an amendment.
var errEnacts = hint.With(
	fmt.Errorf("directory: %w: a change of the settings takes effect automatically when it is due", plumbing.ErrNotPermitted),
	"no action is needed; aergo network changes shows when it is due")

// CharterOf returns the governance rules that apply to the delegates' next block, given the current Tree of
// Life t.
func (m Machine) CharterOf(ctx context.Context, t *directorytree.Tree) (*governance.Charter, error) {
	return charterOf(ctx, m.Inside(), t)
}

func charterOf(ctx context.Context, r *plumbing.Repository, t *directorytree.Tree) (*governance.Charter, error) {
	governed, _ := t.Branch(t.Default)
	return governance.CharterAt(ctx, r, t.Service, governed.Head)
}

// Enact puts into effect an amendment that is due according to the Directory in s. It returns the resulting
// Tree of Life, for this node's delegate to propose. The proposal contains no other change.
func (s *Sandbox) Enact(ctx context.Context, amendment uint64) (*directorytree.Tree, error) {
	signed, err := admin.Of(s.repo).SignDirectory(ctx, admin.DirectoryChange{
		As: s.repo.Config().Owner, Message: fmt.Sprintf("Change %d", amendment), Changes: []directory.Change{{Enact: amendment}},
	})
	if err != nil {
		return nil, err
	}
	a, err := mempool.ReadBatch(ctx, s.repo, signed)
	if err != nil {
		return nil, err
	}

	err = s.repo.Update(ctx, plumbing.DirectoryOp, func(c *plumbing.Change) error {
		refused, err := admin.SealDirectory(ctx, c, []*branch.AcceptedBatch{a})
		return errors.Join(append(refused, err)...)
	})
	if err != nil {
		return nil, err
	}
	return s.commit(ctx)
}

// mayEnact reports whether a signed change might enact an amendment. A block with such a change is rejected
// unless the amendment is due.
func mayEnact(s repo.Submission) bool {
	return slices.ContainsFunc(s.Chunks, func(data []byte) bool {
		chunk, err := object.DecodeChunk(data)
		return err == nil && directory.MayEnact(chunk.Names)
	})
}

// mayContinue reports whether the governor lets this node's delegate make the next block of a branch.
func (s *Sandbox) mayContinue(ctx context.Context, c *governance.Charter, l *branch.Ledger, name ref.Name) (bool, error) {
	if name != s.at.Default || c.Directory.Network().Governor == "" {
		return true, nil
	}
	_, head, err := mempool.SealingHead(ctx, s.repo, l, name)
	if err != nil {
		return false, err
	}
	self, err := admin.ThisDelegate(ctx, s.repo)
	if err != nil {
		return false, err
	}

	err = c.MayProduce(ctx, self.Identity.Key, head.Height+1)
	return err == nil, plumbing.Ignore(err, governance.ErrDenied)
}

// checkGovernorInputs fails if, between the trees before and after, an ordinary writer has changed anything
// on the default branch on which the governor contract's answers depend.
func (s *Sandbox) checkGovernorInputs(ctx context.Context, before, after *directorytree.Tree) error {
	old, _ := before.Branch(s.at.Default)
	moved, exists := after.Branch(s.at.Default)
	if !exists || moved.Head == old.Head {
		return nil
	}

	c, err := charterOf(ctx, s.home, before)
	if err != nil {
		return err
	}
	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return err
	}
	from, to, err := l.BlockPair(ctx, old.Head, moved.Head)
	if err != nil {
		return err
	}
	return c.CheckBlocks(ctx, l, from, to, s.repo.Now())
}

// prioritise sorts batches by the priority that the governor gives their authors, highest first. The sort is
// stable.
func prioritise(ctx context.Context, c *governance.Charter, batches []*branch.AcceptedBatch) error {
	if c.Directory.Network().Governor == "" {
		return nil
	}
	authors := lists.Map(batches, func(a *branch.AcceptedBatch) directory.Key { return a.Batch.Author.Key })

	priorities, err := c.Priorities(ctx, authors)
	if priorities != nil {
		slices.SortStableFunc(batches, func(a, b *branch.AcceptedBatch) int {
			return cmp.Compare(priorities[b.Batch.Author.Key], priorities[a.Batch.Author.Key])
		})
	}
	return err
}

// checkCharter checks a change of the Tree of Life. The change must enact exactly the amendment that is due,
// if any, and the governor must allow the producer to make the change's new blocks on the default branch.
func (t *transition) checkCharter(ctx context.Context, change *directorytree.Change) error {
	c, err := charterOf(ctx, t.repo, t.from)
	if err != nil {
		return err
	}
	if err := t.checkEnactment(ctx, c, change); err != nil {
		return err
	}

	if err := t.checkPowers(ctx, c); err != nil {
		return err
	}

	governed, _ := t.from.Branch(t.from.Default)
	for _, b := range t.blocks {
		if b.Branch != governed.ID || b.isOnlySystem() {
			continue
		}
		if err := c.MayProduce(ctx, t.producer, b.Height); err != nil {
			return fmt.Errorf("branch %s: %w", governed.Name, err)
		}
	}
	return nil
}

func (t *transition) checkEnactment(ctx context.Context, c *governance.Charter, change *directorytree.Change) error {
	after, err := t.ledger.DirectoryAt(ctx, t.to.Service)
	if err != nil {
		return err
	}

	alone := len(change.Branches)+len(change.Tags)+len(change.Removed) == 0 && after.Height == c.Directory.Height+1
	switch {
	case c.Due == nil && after.Network().Amended != c.Directory.Network().Amended:
		return fmt.Errorf("%w: it applies a change of the settings, but none is due", directorytree.ErrInvalid)
	case c.Due != nil && (!alone || after.Amendments()[c.Due.Number-1].Enacted == 0):
		return fmt.Errorf("%w: change %d of the settings is due, and must be alone in its block", directorytree.ErrInvalid, c.Due.Number)
	}
	return nil
}
