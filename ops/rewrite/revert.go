package rewrite

import (
	"context"

	"aergo/ops/edit"
)

// Revert undoes the effects of transactions on the checked out branch: of one, of all in a batch, or of all
// that a block has applied (see explain.Select).
func (v Service) Revert(ctx context.Context, name, message string) (edit.CommitResult, error) {
	return edit.Revert(ctx, v.in, name, message)
}

// RevertUnchanged is Revert for what has not changed since.
func (v Service) RevertUnchanged(ctx context.Context, name, message string) (edit.RevertResult, error) {
	return edit.RevertUnchanged(ctx, v.in, name, message)
}
