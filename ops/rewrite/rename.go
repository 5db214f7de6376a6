package rewrite

import (
	"cmp"
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/ops/contracts"
	"aergo/ops/draft"
	"aergo/ops/plumbing"
	"aergo/ops/refedit"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// RenameBranch renames the branch old, or the checked out branch if old is empty. A branch's ID is derived
// from its name, so this creates a new branch with the head and the pending transactions of the old branch.
// Merge logic is tied to a branch's ID, so renaming a branch with merge logic fails with ErrShared.
func (v Service) RenameBranch(ctx context.Context, old, name ref.Name) (ref.Branch, error) {
	return v.rename(ctx, old, name, false)
}

// ReplaceBranch is like RenameBranch, but discards a branch that already has the new name, unless that is
// checked out. Renaming a branch to its own name does nothing.
func (v Service) ReplaceBranch(ctx context.Context, old, name ref.Name) (ref.Branch, error) {
	return v.rename(ctx, old, name, true)
}

func (v Service) rename(ctx context.Context, old, name ref.Name, replaces bool) (ref.Branch, error) {
	var out ref.Branch
	r := v.repo
	err := r.Update(ctx, "branch", func(c *plumbing.Change) error {
		h, err := r.Refs.Head(ctx)
		if err != nil {
			return err
		}
		old = cmp.Or(old, h.Branch)
		was, err := r.Refs.Branch(ctx, old)
		if err != nil {
			return err
		}
		if replaces && old == name {
			out = was
			return nil
		}
		if err := cmp.Or(checkRenamable(ctx, r, old, name), checkNoDrafts(r, was)); err != nil {
			return err
		}

		replaced, err := r.Refs.Branch(ctx, name)
		switch {
		case err != nil || !replaces:
			replaced = ref.Branch{}
			out, err = refedit.PrepareBranch(ctx, r, name, was.Head.String())
		case h.Branch == name:
			err = fmt.Errorf("branch %s: %w", name, refedit.ErrCurrent)
		default:
			out, err = refedit.NewBranch(r, name, was.Head), checkRenamable(ctx, r, name, old)
		}
		if err != nil {
			return err
		}
		out.Parent, out.Nonce = was.Parent, was.Nonce // a renamed main branch stays the main branch
		out.ID = object.BranchID(r.Config().Directory, out.Root, string(name), out.Nonce)
		if err := movePool(ctx, c, was, replaced, name); err != nil {
			return err
		}
		c.DiscardsAcknowledged = replaced.Name != "" // only a forced rename replaces a branch
		keepUpstream(c, was, out)
		c.SetBranch(replaced, out)
		c.SetBranch(was, ref.Branch{})
		if h.Branch == old {
			c.SetHead(h, ref.Head{Branch: name})
		}
		return nil
	})
	return out, err
}

// keepUpstream gives a renamed branch the upstream that was chosen for it.
func keepUpstream(c *plumbing.Change, was, now ref.Branch) {
	next := c.Repo.Config()
	if u := next.UpstreamOf(was); u != plumbing.DefaultUpstream(was.Name) {
		next.SetUpstream(now, u)
		c.Config = &next
	}
}

// checkNoDrafts fails if somebody has edits in a sheet on b, since drafts are found by their branch's ID.
func checkNoDrafts(r *plumbing.Repository, b ref.Branch) error {
	drafts := draft.Of(r)
	names, err := drafts.Names(b.ID)
	if err != nil {
		return err
	}
	for _, name := range names {
		d, err := drafts.Read(name)
		if err != nil {
			return err
		}
		if !d.Sent.IsZero() {
			d.DropSent()
		}
		if len(d.Rows) > 0 {
			return hint.With(fmt.Errorf("branch %s: %w: %s has uncommitted edits in the browser", b.Name, ErrShared, d.Who.Name),
				fmt.Sprintf("commit or drop them first; aergo drafts --branch %s shows them", b.Name))
		}
	}
	return nil
}

// checkRenamable fails if the branch old has merge logic or waiting submissions, which are tied to its name.
func checkRenamable(ctx context.Context, r *plumbing.Repository, old, name ref.Name) error {
	logic, err := contracts.MergeLogicOf(ctx, r, old)
	if err != nil {
		return err
	}
	if logic != nil {
		return hint.With(fmt.Errorf("branch %s: %w: its merge logic %s is tied to the branch's name", old, ErrShared, logic.Name),
			fmt.Sprintf("create another branch with that logic: aergo branch %s %s --merge-logic=%s", name, old, logic.Name))
	}
	inbox, err := r.Inbox(old).Load()
	if err != nil {
		return err
	}
	if n := len(inbox.Open); n > 0 {
		return hint.With(fmt.Errorf("branch %s: %w: it has submissions that are not committed yet (%d)", old, ErrShared, n),
			"wait until aergo daemon has committed them, and try again")
	}
	return nil
}

// movePool moves the pending transactions of was to the branch name, and drops those of replaced, the branch
// that had this name, if any.
func movePool(ctx context.Context, c *plumbing.Change, was, replaced ref.Branch, name ref.Name) error {
	contents, err := c.Repo.LoadPending(ctx, was)
	if err != nil {
		return err
	}
	if plumbing.PendingIn(contents) != nil {
		return c.MovePending(was.Name, contents, name)
	}
	if replaced.Name == "" {
		return nil
	}
	if contents, err = c.Repo.LoadPending(ctx, replaced); contents.Pending != nil {
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: name, From: contents})
	}
	return err
}
