package governance

import (
	"context"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table/value"
)

// Usage is the part of a network's resources that a change takes.
type Usage struct {
	Steps  uint64 // steps of calls and operations, including refused ones
	Stored uint64 // bytes that are written to rows, with long values and files
	Sent   uint64 // bytes that every node has to receive
}

// Add adds another usage to u.
func (u *Usage) Add(more Usage) {
	*u = Usage{Steps: AddAmounts(u.Steps, more.Steps), Stored: AddAmounts(u.Stored, more.Stored), Sent: AddAmounts(u.Sent, more.Sent)}
}

func (u Usage) encode() [][]byte {
	return [][]byte{value.AppendUint(nil, u.Steps), value.AppendUint(nil, u.Stored), value.AppendUint(nil, u.Sent)}
}

// sealBytes is the size of a signature.
const sealBytes = uint64(len(key.Signature{}))

// SignedBytes returns the size of a record plus the size of its signature.
func SignedBytes(record []byte) uint64 { return uint64(len(record)) + sealBytes }

// UsageEntry holds the transactions of a batch on which one block has given a verdict.
type UsageEntry struct {
	Batch branch.Batch
	Held  *branch.AcceptedBatch // has the chunks; nil if they must be read
	Runs  []object.Run
	Total object.Receipt // the sums of Cost and Written over the receipts of Runs
	IsNew bool           // no node had the batch before, so all of it is sent
}

// MeasureUsage returns the resources, such as steps and bytes, that a batch uses in a block and that fees are
// charged for. e describes the batch and its verdicts. Chunks that e does not hold are read from objects.
func MeasureUsage(ctx context.Context, objects object.Getter, e UsageEntry) (Usage, error) {
	u := Usage{Steps: e.Total.Cost, Stored: e.Total.Written}
	if e.IsNew {
		u.Sent = SignedBytes(e.Batch.Encode())
	}

	runs, within := runset.Sorted(e.Runs), object.Run{}
	for i, ref := range e.Batch.Chunks {
		within = object.Run{First: runset.End(within), Count: ref.Count}
		decided := runset.Clip(runs, within)
		if len(decided) == 0 && !e.IsNew {
			continue
		}
		size, chunk, err := e.chunk(ctx, objects, i)
		if err != nil {
			return u, err
		}

		u.Add(Usage{Stored: operationBytes(chunk, within.First, decided)})
		if e.IsNew {
			contents := contentBytes(e.Batch, chunk)
			u.Add(Usage{Stored: contents, Sent: AddAmounts(contents, size)})
		}
	}
	return u, nil
}

// operationBytes returns the size of the table operations in a chunk. It counts only the transactions that
// are applied, according to the verdicts in runs. first is the index of the chunk's first transaction.
func operationBytes(chunk *object.Chunk, first uint64, runs []object.Run) (size uint64) {
	for _, run := range runs {
		if run.Verdict == object.VerdictExcluded || run.Verdict == object.VerdictDropped {
			continue
		}
		for i := run.First - first; i < min(runset.End(run)-first, uint64(len(chunk.Transactions))); i++ {
			if tx := &chunk.Transactions[i]; tx.Kind != object.TransactionCall {
				size += uint64(len(tx.Payload))
			}
		}
	}
	return size
}

// contentBytes returns the total size of the long values and files that the transactions in chunk, a part of
// the batch b, refer to.
func contentBytes(b branch.Batch, chunk *object.Chunk) (size uint64) {
	if !b.NamesValues() {
		return 0
	}
	for _, ref := range object.ValuesIn(chunk.Names) {
		size = AddAmounts(size, ref.SizeBytes)
	}
	for _, ref := range object.FilesIn(chunk.Names) {
		size = AddAmounts(size, ref.SizeBytes)
	}
	return size
}

func (e *UsageEntry) chunk(ctx context.Context, objects object.Getter, i int) (size uint64, chunk *object.Chunk, err error) {
	if e.Held != nil {
		return uint64(len(e.Held.Data[i])), e.Held.Chunks[i], nil
	}
	data, err := objects.Get(ctx, e.Batch.Chunks[i].Hash)
	if err != nil {
		return 0, nil, err
	}
	chunk, err = object.DecodeChunk(data)
	return uint64(len(data)), chunk, err
}
