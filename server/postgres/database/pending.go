package database

import (
	"context"

	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/ref"
)

// PendingWriter is a Writer that makes changes pending, as aergo sql does.
type PendingWriter struct{}

// May implements Writer.
func (PendingWriter) May(context.Context, *repo.Repo, ref.Name) error { return nil }

// Write implements Writer.
func (PendingWriter) Write(
	ctx context.Context, r *repo.Repo, branch ref.Name, _ string, fn func(s *edit.Script) error,
) (CommitResult, error) {
	out, err := edit.RunOnTip(ctx, r.Inside(), branch, "sql", fn)
	return CommitResult{PendingSummary: out}, err
}

// Operate implements Writer.
func (PendingWriter) Operate(_ context.Context, r *repo.Repo, _ ref.Name, fn func(r *repo.Repo) (any, error)) (any, error) {
	return fn(r)
}
