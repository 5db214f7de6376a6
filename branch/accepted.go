package branch

import (
	"fmt"

	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// AcceptedBatch is a submitted batch with its chunks, its signature and the receipt that was issued for it.
type AcceptedBatch struct {
	Batch   Batch
	Record  []byte // the batch, encoded
	Seal    key.Signature
	Data    [][]byte // the batch's chunks, encoded
	Chunks  []*object.Chunk
	Receipt PoolReceipt
}

// ReadAcceptedBatch decodes a batch and its chunks. data must hold all chunks of the batch, in order. No
// signature is verified. The error wraps object.ErrMalformed or ErrInvalid.
func ReadAcceptedBatch(record, seal []byte, data [][]byte) (*AcceptedBatch, error) {
	batch, err := object.DecodeBatch(record)
	if err != nil {
		return nil, err
	}
	a := &AcceptedBatch{Batch: Batch{ID: object.Sum(record), Batch: batch}, Record: record, Data: data}
	if a.Seal, err = key.SignatureFromBytes(seal); err != nil {
		return nil, fmt.Errorf("batch %s: %w", a.Batch.ID.Short(), err)
	}
	if len(data) != len(batch.Chunks) {
		return nil, fmt.Errorf("batch %s: %w: received %d chunks, expected %d", a.Batch.ID.Short(), FaultChunk, len(data), len(batch.Chunks))
	}

	for i, ref := range batch.Chunks {
		if object.Sum(data[i]) != ref.Hash {
			return nil, fmt.Errorf("batch %s, chunk %d: %w: received a different chunk", a.Batch.ID.Short(), i, FaultChunk)
		}
		chunk, err := object.DecodeChunk(data[i])
		if err != nil {
			return nil, fmt.Errorf("batch %s, chunk %d: %w", a.Batch.ID.Short(), i, err)
		}
		if uint64(len(chunk.Transactions)) != ref.Count {
			return nil, fmt.Errorf("batch %s, chunk %d: %w: it holds %d transactions, but the batch declares %d",
				a.Batch.ID.Short(), i, FaultChunkCount, len(chunk.Transactions), ref.Count)
		}
		if !batch.NamesValues() {
			chunk.HideValues()
		}
		a.Chunks = append(a.Chunks, chunk)
	}
	return a, nil
}

// SizeBytes returns the size of the batch with its chunks.
func (a *AcceptedBatch) SizeBytes() int {
	n := len(a.Record)
	for _, d := range a.Data {
		n += len(d)
	}
	return n
}

// Put writes the batch and its chunks.
func (a *AcceptedBatch) Put(w store.Writer) error {
	for i, ref := range a.Batch.Batch.Chunks {
		if err := w.Put(object.KindChunk, ref.Hash, a.Data[i]); err != nil {
			return err
		}
	}
	return w.PutSealed(object.KindBatch, a.Batch.ID, a.Record, a.Seal[:])
}
