package merge

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
)

// storedTx is a transaction with its place in a batch.
type storedTx struct {
	batch branch.Batch
	index uint64
	tx    *object.Transaction
	chunk *object.Chunk
}

// eachTransaction calls fn for the transactions in some runs of a batch.
func eachTransaction(ctx context.Context, chunks *branch.ChunkReader, id object.Hash, runs []object.Run, fn func(storedTx) error) error {
	if len(runs) == 0 {
		return nil
	}
	batch, err := chunks.Chain.Batch(ctx, id)
	if err != nil {
		return err
	}
	for _, run := range runs {
		err := chunks.Transactions(ctx, batch, run.First, run.Count, func(index uint64, tx *object.Transaction, c *object.Chunk) error {
			return fn(storedTx{batch, index, tx, c})
		})
		if err != nil {
			return err
		}
	}
	return nil
}
