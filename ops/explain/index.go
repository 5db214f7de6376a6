package explain

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store/derived"
)

// The transaction index maps batches to the blocks that have decided their transactions, so that a search for
// one transaction does not read the body of every block. Its keys are
//
//	'b' batch id, block id    the block has decided transactions of the batch
//	'h' block id              the block and all its ancestors are in the index
//
// Each search first adds the new blocks, or builds the index again if it is lost. A search works without the
// index if another process has it open, or the repository has no folder for derived data.

const (
	indexBatch = 'b'
	indexBlock = 'h'
)

// blocksWith returns the blocks with transactions of a batch, among all ancestors of the branches' heads. It
// returns nil if there is no index.
func blocksWith(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, batch object.Hash) (blocks map[object.Hash]bool, err error) {
	if r.Opts.DerivedPath == "" || r.Boundary() != nil {
		return nil, nil // the index of a shallow clone would lack blocks after the clone is deepened
	}
	x, err := derived.OpenEncrypted(r.Opts.DerivedPath, r.Cipher())
	if errors.Is(err, derived.ErrInUse) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer x.Close()
	build := func(ctx context.Context, x *derived.Index) error { return indexHeads(ctx, r, l, x) }
	err = x.Use(ctx, build, func(ctx context.Context, x *derived.Index) error {
		blocks = map[object.Hash]bool{}
		prefix := append([]byte{indexBatch}, batch[:]...)
		return x.Range(ctx, prefix, nil, func(k, _ []byte) error {
			id, err := object.HashFromBytes(k[len(prefix):])
			blocks[id] = true
			return err
		})
	})
	return blocks, err
}

// indexHeads adds the ancestors of every branch that are not in the index yet.
func indexHeads(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, x *derived.Index) error {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		if err := indexAncestors(ctx, l, x, b.Head, r.Opts.Limits.IndexedBlocks); err != nil {
			return err
		}
	}
	return nil
}

// indexAncestors adds a block and its ancestors to the transaction index x, ancestors first, blocksPerWrite
// at a time. If the work is interrupted, the index still has all ancestors of every indexed block.
func indexAncestors(ctx context.Context, l *branch.Ledger, x *derived.Index, head object.Hash, blocksPerWrite int) error {
	var missing []branch.Block
	seen := map[object.Hash]bool{}
	for stack := []object.Hash{head}; len(stack) > 0; {
		id := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if id.IsZero() || seen[id] {
			continue
		}
		seen[id] = true
		if _, known, err := x.Get(append([]byte{indexBlock}, id[:]...)); err != nil {
			return err
		} else if known {
			continue
		}
		b, err := l.Block(ctx, id)
		if err != nil {
			return err
		}
		missing = append(missing, b)
		stack = append(stack, b.Parent, b.Absorbed)
	}

	slices.SortFunc(missing, func(a, b branch.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) })
	var batch derived.Batch
	for i, b := range missing {
		body, err := l.Body(ctx, b)
		if err != nil {
			return err
		}
		for e := range body.Entries {
			k := append([]byte{indexBatch}, body.Entries[e].Batch[:]...)
			batch.Put(append(k, b.ID[:]...), nil)
		}
		batch.Put(append([]byte{indexBlock}, b.ID[:]...), nil)
		if (i+1)%blocksPerWrite == 0 || i+1 == len(missing) {
			if err := x.Write(&batch, b.ID[:]); err != nil {
				return err
			}
		}
	}
	return nil
}
