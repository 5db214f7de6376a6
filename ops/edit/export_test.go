package edit

import (
	"context"

	"aergo/ops/plumbing"
)

func IsOneImport(ctx context.Context, r *plumbing.Repository, on Current) bool {
	return isOneImport(ctx, r, on)
}
