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

// branchMarker appends an empty block to each given branch. The new head then states the edition of the field
// ledger, and refers to that ledger's Directory.
type branchMarker struct {
	change *plumbing.Change
	owner  branch.Signer
	ledger *branch.Ledger
	to     store.Writer
}

// appendEmptyBlock appends an empty block to a branch, and rebases the branch's pending transactions onto it.
// If they no longer apply, they are left unchanged.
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
