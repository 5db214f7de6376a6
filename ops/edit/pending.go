package edit

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
)

// EachPending calls fn for each pending transaction, with its number and its chunk.
func EachPending(
	ctx context.Context, l *branch.Ledger, p *branch.PendingBatch, fn func(n uint64, tx *object.Transaction, in *object.Chunk) error,
) error {
	n := uint64(0)
	visit := func(chunk *object.Chunk, err error) error {
		for i := 0; err == nil && i < len(chunk.Transactions); i++ {
			err = fn(n, &chunk.Transactions[i], chunk)
			n++
		}
		return err
	}
	batch := branch.Batch{Batch: &object.Batch{Chunks: p.Closed, Extensions: p.Extensions()}}
	for i := range p.Closed {
		if err := visit(l.Chunk(ctx, batch, i)); err != nil {
			return err
		}
	}
	if p.Open.Count() == 0 {
		return nil
	}
	return visit(object.DecodeChunk(p.Open.Encode()))
}

// FilterPending returns the pending transactions for which keep returns true. keep receives each transaction
// with its index and its chunk. It fails if that would divide a group.
func FilterPending(
	ctx context.Context, l *branch.Ledger, w store.Writer, p *branch.PendingBatch,
	keep func(n uint64, tx *object.Transaction, in *object.Chunk) (bool, error),
) (*branch.PendingBatch, error) {
	out := &branch.PendingBatch{Base: p.Base, Open: object.NewChunkBuilder(), Values: p.Values, Calls: p.Calls, TimeMillis: p.TimeMillis}
	var last *object.Chunk
	lastGroup, lastStays := "", false
	return out, EachPending(ctx, l, p, func(n uint64, tx *object.Transaction, in *object.Chunk) error {
		if in != last { // transactions refer to names in their own chunk's dictionary
			if err := out.CloseChunk(w, true); err != nil {
				return err
			}
			beginChunk(out.Open, in.Names)
			last = in
		}
		stay, err := keep(n, tx, in)
		if err != nil {
			return err
		}
		if lastGroup != "" && lastGroup == tx.Group() && lastStays != stay {
			return errPartOfGroup()
		}
		lastGroup, lastStays = tx.Group(), stay
		if stay {
			if runset.Has(p.Acknowledged, n) {
				out.Acknowledge(out.Count(), 1)
			}
			out.Open.Add(tx)
		}
		return nil
	})
}

// beginChunk empties b, and gives it the dictionary of the chunk whose transactions it is to take.
func beginChunk(b *object.ChunkBuilder, names []string) {
	b.Reset()
	for _, name := range names {
		b.Name(name)
	}
}

// CancelsOut reports whether a commit has nothing to record, because the pending transactions restore all
// values that they replace. Calls and additions are events, which count even then.
func CancelsOut(ctx context.Context, l *branch.Ledger, on Current, req CommitRequest) bool {
	p, before := on.Pending, l.State(on.Head).Root()
	if !req.Squashes || req.AllowEmpty || p == nil || p.Count() < 2 || p.Done.Count == p.Count() && p.Done.State != before {
		return false
	}

	var decoder table.ChunkDecoder
	err := EachPending(ctx, l, p, func(_ uint64, tx *object.Transaction, in *object.Chunk) error {
		ops, err := decoder.Decode(tx, in)
		if IsEvent(tx, ops) {
			return errEvent
		}
		return err
	})
	if err != nil { // the commit reports any failure
		return false
	}
	after, err := l.PendingState(ctx, p, on.Head)
	return err == nil && after.Root() == before
}

// IsEvent reports whether a transaction is a call, or adds to a number.
func IsEvent(tx *object.Transaction, ops []table.Op) bool {
	return tx.Kind != object.TransactionOperations || slices.ContainsFunc(ops, func(op table.Op) bool { return op.Code == table.Incr })
}

var errEvent = errors.New("a call or an addition is pending")
