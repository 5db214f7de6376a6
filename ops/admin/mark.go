package admin

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// branchMarker puts empty blocks on branches, by which they go over to the edition and the Directory of a
// ledger.
type branchMarker struct {
	change *plumbing.Change
	owner  branch.Signer
	ledger *branch.Ledger
	to     store.Writer
}

// appendEmptyBlock puts an empty block on a branch, and what is pending behind it. What no longer applies
// stays as it is.
func (m *branchMarker) appendEmptyBlock(ctx context.Context, b ref.Branch) error {
	r := m.change.Repo
	head, err := m.ledger.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	now := r.Now()
	block, _, err := m.ledger.Commit(ctx, m.to, branch.NewPendingBatch(head), branch.CommitRequest{
		Branch: b.ID, Head: head, Author: m.owner, Sealer: m.owner, Authored: now, Now: now,
	})
	if err != nil {
		return fmt.Errorf("branch %s: %w", b.Name, err)
	}
	moved := b
	moved.Head = block.ID
	if err = edit.MoveBranch(ctx, m.change, m.ledger, m.to, b, moved); errors.Is(err, branch.ErrStale) {
		m.change.SetBranch(b, moved)
		return nil
	}
	return err
}
