package rewrite

import (
	"context"

	"aergo/ops/edit"
)

// Revert undoes the effects of transactions on the checked out branch: a single transaction, a whole batch,
// or all that a block applied (see explain.Select).
func (v Service) Revert(ctx context.Context, name, message string) (edit.CommitResult, error) {
	return edit.Revert(ctx, v.repo, name, message)
}

// RevertUnchanged is like Revert, but skips a transaction if one of its rows or fields has changed since, or
// if its inverse would break a rule.
func (v Service) RevertUnchanged(ctx context.Context, name, message string) (edit.RevertResult, error) {
	return edit.RevertUnchanged(ctx, v.repo, name, message)
}
