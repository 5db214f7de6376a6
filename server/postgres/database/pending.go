package database

import (
	"context"
	"fmt"

	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/sql/sqledit"
)

// PendingWriter is a Writer that makes changes pending on the branch that is checked out, as aergo sql does.
type PendingWriter struct{}

// May implements Writer.
func (PendingWriter) May(ctx context.Context, r *repo.Repo, branch ref.Name) error {
	head, err := r.Inside().Refs.Head(ctx)
	if err == nil && head.Branch != branch {
		return ReadOnlyError("aergo checkout "+string(branch), "only the checked-out branch can be changed, and %s is not checked out", branch)
	}
	return err
}

// Write implements Writer.
func (p PendingWriter) Write(
	ctx context.Context, r *repo.Repo, branch ref.Name, _ string, fn func(s *edit.Script) error,
) (repo.PendingSummary, error) {
	return edit.RunScript(ctx, r.Inside(), "sql", false, func(s *edit.Script) error {
		if err := p.May(ctx, r, branch); err != nil { // now that nobody can check out another one
			return fmt.Errorf("%w: %w", sqledit.ErrOvertaken, err)
		}
		s.ExpectMore()
		return fn(s)
	})
}
