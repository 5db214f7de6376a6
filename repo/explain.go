package repo

import (
	"context"

	"aergo/ops/explain"
	"aergo/ops/resolve"
)

type (
	// Writer is the author of a cell's present value.
	Writer = explain.Writer
	// Version is the content of a cell on one side of a conflict.
	Version = explain.Version
	// Cell is a field, or a row as a whole, about which a transaction and a branch disagree.
	Cell = explain.Cell
	// Conflict explains in full why a transaction is excluded.
	Conflict = explain.Conflict
	// OpenCellsRequest selects which cells with unresolved conflicts OpenCells reports.
	OpenCellsRequest = explain.OpenCellsRequest
	// ReceiptVerdict is the outcome that was promised for a submitted transaction, in the receipt for its
	// batch.
	ReceiptVerdict = explain.ReceiptVerdict
	// Fate says whether one branch has applied, excluded or dropped a transaction.
	Fate = explain.Fate
	// Story describes a transaction, and its verdict on every branch.
	Story = explain.Story
	// Circumstances describe how a branch came to its verdict on a transaction.
	Circumstances = explain.Circumstances
	// Settlement is the block that has resolved a dispute.
	Settlement = explain.Settlement
)

// ErrNewest says that the newest block of a branch is missing, as in a folder copied while in use.
var ErrNewest = explain.ErrNewest

// OpenCells calls fn, in row order, for every cell that has an unresolved conflict at a revision. It passes
// the competing values and their authors.
func (r *Repo) OpenCells(ctx context.Context, req OpenCellsRequest, fn func(OpenCell) error) error {
	return resolve.OpenCells(ctx, r.in, req, fn)
}
