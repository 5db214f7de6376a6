package admin

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// CheckRules fails with directory.ErrBadChange if a signed change of the Directory protects a branch that has
// moved since the change was signed. A delegate must check each change before putting it into a block,
// because one such change would invalidate the whole block.
func CheckRules(ctx context.Context, r *plumbing.Repository, a *branch.AcceptedBatch) error {
	protects := func(c *object.Chunk) bool { return slices.Contains(c.Names, directory.TableProtections) }
	if !slices.ContainsFunc(a.Chunks, protects) {
		return nil
	}

	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	after, err := previewDirectory(ctx, r, l, a)
	if err != nil {
		return plumbing.Ignore(err, directory.ErrInvalid) // the ledger will refuse an invalid change
	}
	return r.CheckNewRules(ctx, l.ProtectionChecker(), l.Directory, after.Protections())
}

// previewDirectory returns the Directory as it would be after a signed change.
func previewDirectory(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, a *branch.AcceptedBatch) (directory.View, error) {
	head, err := l.Block(ctx, l.Directory.ID)
	if err != nil {
		return directory.View{}, err
	}
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return directory.View{}, err
	}
	if err := a.Put(scratch); err != nil {
		return directory.View{}, err
	}
	x := l.NewExecutor(scratch, branch.After(head, r.Now()))
	if err := x.Propose(ctx, []branch.Span{{Batch: a.Batch, Count: a.Batch.Count}}); err != nil {
		return directory.View{}, err
	}

	return directory.ReadView(ctx, x.State())
}
