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
	head, err := r.Inside().Head(ctx)
	if err == nil && head.Branch != branch {
		return ReadOnlyError("run SELECT aergo_switch('"+string(branch)+"'), or aergo checkout "+string(branch), "%s is not checked out", branch)
	}
	return err
}

// Write implements Writer.
func (p PendingWriter) Write(
	ctx context.Context, r *repo.Repo, branch ref.Name, _ string, fn func(s *edit.Script) error,
) (CommitResult, error) {
	out, err := edit.RunScript(ctx, r.Inside(), "sql", false, func(s *edit.Script) error {
		if err := p.May(ctx, r, branch); err != nil { // check again, under the repository's lock
			return fmt.Errorf("%w: %w", sqledit.ErrOvertaken, err)
		}
		s.ExpectMore()
		return fn(s)
	})
	return CommitResult{PendingSummary: out}, err
}

// Operate implements Writer.
func (PendingWriter) Operate(_ context.Context, r *repo.Repo, _ ref.Name, fn func(r *repo.Repo) (any, error)) (any, error) {
	return fn(r)
}
