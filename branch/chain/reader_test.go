package chain

import (
	"context"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
)

type countedReader struct {
	store.Reader
	reads int
}

func (c *countedReader) Get(ctx context.Context, id object.Hash) ([]byte, error) {
	c.reads++
	return c.Reader.Get(ctx, id)
}

func TestChunkReaderKeepsOnlyTheChunksThatItReturnsTo(t *testing.T) {
	const chunks, size = 4, 20
	c, put := newChain(t)
	batch := Batch{Batch: &object.Batch{Count: chunks * size}}
	for i := range byte(chunks) {
		builder := object.NewChunkBuilder()
		for j := range byte(size) {
			builder.Add(&object.Transaction{Payload: []byte{i*size + j}})
		}
		batch.Chunks = append(batch.Chunks, object.ChunkRef{Hash: put(object.KindChunk, builder.Encode(), nil), Count: size})
	}
	objects := &countedReader{Reader: c.Objects}
	reader := ChunkReader{Chain: Chain{Objects: objects}}
	read := func(b Batch, index uint64) error {
		return reader.Transactions(t.Context(), b, index, 1, func(_ uint64, tx *object.Transaction, _ *object.Chunk) error {
			if uint64(tx.Payload[0]) != index {
				t.Errorf("transaction %d is read as %d", index, tx.Payload[0])
			}
			return nil
		})
	}

	for i := range batch.Count {
		must.Do(t, read(batch, i))
	}
	for _, kept := range reader.visited {
		if kept != nil {
			t.Fatal("one pass in order keeps a chunk")
		}
	}
	for i := range batch.Count {
		must.Do(t, read(batch, i%chunks*size+i/chunks))
	}
	if objects.reads > 3*chunks {
		t.Errorf("%d chunks are read %d times", chunks, objects.reads)
	}

	wrong := Batch{Batch: &object.Batch{Count: 1, Chunks: []object.ChunkRef{{Hash: batch.Chunks[1].Hash, Count: 1}}}}
	if err := read(wrong, 0); FaultOf(err) != FaultChunkCount {
		t.Errorf("a kept chunk with another count: error is %v", err)
	}
	withValues := *batch.Batch
	withValues.Extensions, objects.reads = []object.Extension{{ID: object.ExtensionValues}}, 0
	must.Do(t, read(Batch{Batch: &withValues}, batch.Count-1))
	if objects.reads != 1 {
		t.Error("a batch with long values gets the chunk of one without")
	}
}
