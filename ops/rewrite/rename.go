package rewrite

import (
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/ops/contracts"
	"aergo/ops/plumbing"
	"aergo/ops/refedit"
	"aergo/repo/ref"
)

// RenameBranch renames the branch old, or the checked out branch if old is empty. A branch's ID is derived
// from its name, so this creates a new branch with the head and the pending transactions of the old branch.
// Merge logic is tied to a branch's ID, so renaming a branch with merge logic fails with ErrShared.
func (v Service) RenameBranch(ctx context.Context, old, name ref.Name) (ref.Branch, error) {
	var out ref.Branch
	r := v.repo
	err := r.Update(ctx, "branch", func(c *plumbing.Change) error {
		h, err := r.Refs.Head(ctx)
		if err != nil {
			return err
		}
		if old == "" {
			old = h.Branch
		}
		was, err := r.Refs.Branch(ctx, old)
		if err != nil {
			return err
		}
		if logic, err := contracts.MergeLogicOf(ctx, r, old); err != nil || logic != nil {
			if err == nil {
				err = hint.With(fmt.Errorf("branch %s: %w: its merge logic %s is tied to the branch's name", old, ErrShared, logic.Name),
					fmt.Sprintf("create another branch with that logic: aergo branch %s %s --merge-logic=%s", name, old, logic.Name))
			}
			return err
		}
		inbox, err := r.Inbox(old).Load()
		if err != nil {
			return err
		}
		if n := len(inbox.Open); n > 0 {
			return hint.With(fmt.Errorf("branch %s: %w: it has submissions that are not committed yet (%d)", old, ErrShared, n),
				"wait until aergo daemon has committed them, and try again")
		}
		if out, err = refedit.PrepareBranch(ctx, r, name, was.Head.String()); err != nil {
			return err
		}
		out.Parent = was.Parent
		contents, err := r.LoadPending(ctx, was)
		if err != nil {
			return err
		}
		if plumbing.PendingIn(contents) != nil {
			if err := c.MovePending(old, contents, name); err != nil {
				return err
			}
		}
		c.SetBranch(ref.Branch{}, out)
		c.SetBranch(was, ref.Branch{})
		if h.Branch == old {
			c.SetHead(h, ref.Head{Branch: name})
		}
		return nil
	})
	return out, err
}
