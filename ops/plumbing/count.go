package plumbing

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/saved"
)

// Reports count a user's changes. The transactions that store and delete the saved versions of files merely
// repeat those, so they count as one if nothing else has changed, and otherwise not at all. They follow the
// rows of their files, so only the last chunks are searched, and a count costs the same for any batch.

// maySave reports whether a chunk of n transactions is worth that search, which a log makes for every commit.
// The saved version of a file with many rows is a long value.
func maySave(n uint64, hasLongValues bool) bool { return n <= 256 || hasLongValues }

// CountPending returns the number of changes in p.
func CountPending(ctx context.Context, c branch.Chain, p *branch.PendingBatch) uint64 {
	var n uint64
	if p.Values || len(p.Closed) == 1 {
		closed := &object.Batch{Chunks: p.Closed, Count: p.Count(), Extensions: p.Extensions()}
		n = uint64(len(lastSaved(ctx, c, branch.Batch{Batch: closed})))
	}
	if maySave(uint64(p.Open.Count()), p.Extensions() != nil) && slices.ContainsFunc(p.Open.Names(), saved.IsTable) {
		chunk, _ := object.DecodeChunk(p.Open.Encode()) // it has just been encoded
		n += uint64(len(savedIn(chunk, 0)))
	}
	return max(p.Count()-n, min(p.Count(), 1))
}

// CountChanges returns a function that counts the changes among n transactions of b from index first.
func CountChanges(ctx context.Context, c branch.Chain, b branch.Batch) func(first, n uint64) uint64 {
	omitted := lastSaved(ctx, c, b)
	if uint64(len(omitted)) == b.Count && b.Count > 0 {
		omitted = omitted[1:]
	}
	return func(first, n uint64) uint64 {
		from, _ := slices.BinarySearch(omitted, first)
		to, _ := slices.BinarySearch(omitted, first+n)
		return n - uint64(to-from)
	}
}

// lastSaved returns the indices in b of the transactions on saved versions in its last chunk.
func lastSaved(ctx context.Context, c branch.Chain, b branch.Batch) []uint64 {
	last := len(b.Chunks) - 1
	if last < 0 || !maySave(b.Chunks[last].Count, b.NamesValues()) {
		return nil
	}
	chunk, _ := c.Chunk(ctx, b, last) // a partial clone may lack it, and then counts all transactions
	return savedIn(chunk, b.Count-b.Chunks[last].Count)
}

func savedIn(chunk *object.Chunk, first uint64) (indices []uint64) {
	if chunk == nil || !slices.ContainsFunc(chunk.Names, saved.IsTable) {
		return nil
	}
	var decoder table.ChunkDecoder
	for i := range chunk.Transactions {
		if ops, _ := decoder.Decode(&chunk.Transactions[i], chunk); len(ops) == 1 && saved.IsTable(ops[0].Table) {
			indices = append(indices, first+uint64(i))
		}
	}
	return indices
}
