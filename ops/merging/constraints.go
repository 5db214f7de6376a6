package merging

import (
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
)

// ErrViolation is wrapped, beside edit.ErrConflict, if a merge would break a constraint.
var ErrViolation = problem.NewSubkind("edit.violation", "the result would break a constraint")

// enforceConstraints checks the result of a merge, and corrects its generated columns.
func (m *job) enforceConstraints(ctx context.Context) error {
	if m.out.UpToDate || m.out.FastForward && m.from != FromPush || !edit.CanHaveConstraints(m.repo, m.ledger) {
		return nil
	}
	l := edit.WithWriter(m.ledger, m.writer)
	merged, err := l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}

	head := merged
	if m.isApproved || m.out.FastForward { // no block may follow
		err = edit.CheckBlock(ctx, m.repo, l, m.plan.Target, merged)
	} else {
		c := &plumbing.Change{Repo: m.repo, Ledger: l, Writer: m.writer}
		head, err = edit.EnforceOnHead(ctx, c, m.target, merged, m.sealer)
	}
	// An earlier release may have left a violation at the remote. It can be mended only after a pull.
	if edit.IsViolation(err) && m.from.isPull() && edit.CheckBlock(ctx, m.repo, l, m.plan.Source, head) == nil {
		err = nil
	}
	if edit.IsViolation(err) {
		return hint.With(fmt.Errorf("merge: %w: %w: %w", edit.ErrConflict, ErrViolation, err),
			"change the rows or the definition on one side, commit, and try again; aergo diff HEAD "+m.plan.Source.ID.Short()+" compares the sides")
	}
	if err == nil && head.ID != merged.ID && !m.DryRun {
		m.repo.Opts.Note("generated columns were computed again from the merged rows")
	}
	m.out.Block, m.out.Height = head.ID, head.Height
	return err
}
