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
	// ChunkReader reads the transactions of successive spans.
	ChunkReader = chain.ChunkReader
	// Block is a header with its ID.
	Block = chain.Block
	// Batch is a batch with its ID.
	Batch = chain.Batch
	// VerdictTree holds the verdict of every transaction that a branch has seen.
	Account = chain.Account
	// BatchVerdicts holds verdicts of one batch on a branch.
	AccountEntry = chain.AccountEntry
)

// EachMissing is chain.EachMissing.
func Missing(ctx context.Context, target, source Account, fn func(AccountEntry) error) error {
	return chain.Missing(ctx, target, source, fn)
}

// EachDecidedInBoth is chain.EachDecidedInBoth.
func Decided(ctx context.Context, a, b Account, fn func(markHeight uint64, batch object.Hash, inA, inB []object.Run) error) error {
	return chain.Decided(ctx, a, b, fn)
}
