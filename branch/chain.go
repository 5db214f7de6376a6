package branch

import (
	"context"

	"aergo/branch/chain"
	"aergo/repo/object"
)

// ErrInvalid is wrapped by every refusal of a block or batch: its bytes are sound but it
// breaks a rule.
var ErrInvalid = chain.ErrInvalid

type (
	// Chain reads blocks and the objects that they refer to.
	Chain = chain.Chain
	// ChunkReader reads the transactions of one span after another.
	ChunkReader = chain.ChunkReader
	// Block is a header with the id that names it.
	Block = chain.Block
	// Batch is a batch with the id that names it.
	Batch = chain.Batch
	// Account is the tree that says what became of every transaction on a branch.
	Account = chain.Account
	// AccountEntry is verdicts of one batch on a branch.
	AccountEntry = chain.AccountEntry
)

// Missing calls fn for every batch of which source has decided transactions that target has not: see
// chain.Missing.
func Missing(ctx context.Context, target, source Account, fn func(AccountEntry) error) error {
	return chain.Missing(ctx, target, source, fn)
}

// Decided calls fn for what both accounts have decided of a batch: see chain.Decided.
func Decided(ctx context.Context, a, b Account, fn func(markHeight uint64, batch object.Hash, inA, inB []object.Run) error) error {
	return chain.Decided(ctx, a, b, fn)
}
