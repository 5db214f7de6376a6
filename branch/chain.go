package branch

import (
	"context"

	"aergo/branch/chain"
	"aergo/repo/object"
)

// ErrInvalid is wrapped by the error for any block or batch that is well-formed but breaks a rule.
var ErrInvalid = chain.ErrInvalid

type (
	// Chain reads blocks and the objects that they refer to.
	Chain = chain.Chain
	// ChunkReader reads successive ranges of transactions from the chunks in which their batches store them.
	ChunkReader = chain.ChunkReader
	// StoredTx is a transaction with its place in a batch.
	StoredTx = chain.StoredTx
	// Block is a header with its ID.
	Block = chain.Block
	// Batch is a batch with its ID.
	Batch = chain.Batch
	// VerdictTree holds the verdict of every transaction that a branch has seen.
	VerdictTree = chain.VerdictTree
	// BatchVerdicts holds verdicts of one batch on a branch.
	BatchVerdicts = chain.BatchVerdicts
)

// EachMissing calls fn for every batch with transactions that have a verdict in source but not in target. See
// chain.EachMissing.
func EachMissing(ctx context.Context, target, source VerdictTree, fn func(BatchVerdicts) error) error {
	return chain.EachMissing(ctx, target, source, fn)
}

// EachDecidedInBoth calls fn for every range of a batch's transactions for which both trees have verdicts,
// unless the verdicts are identical. See chain.EachDecidedInBoth.
func EachDecidedInBoth(
	ctx context.Context, a, b VerdictTree, fn func(markHeight uint64, batch object.Hash, inA, inB []object.Run) error,
) error {
	return chain.EachDecidedInBoth(ctx, a, b, fn)
}
