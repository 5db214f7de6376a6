package chain

import (
	"errors"
	"math"
	"strings"
	"testing"

	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
)

// newChain returns an empty Chain, and a function that stores an object in it.
func newChain(t *testing.T) (Chain, func(kind object.Kind, data, seal []byte) object.Hash) {
	t.Helper()
	objects := memstore.New()
	return Chain{Objects: objects}, func(kind object.Kind, data, seal []byte) object.Hash {
		t.Helper()
		w, err := objects.Begin(t.Context())
		must.Do(t, err)
		id := object.Sum(data)
		if seal == nil {
			must.Do(t, w.Put(kind, id, data))
		} else {
			must.Do(t, w.PutSealed(kind, id, data, seal))
		}
		must.Do(t, w.Commit(t.Context()))
		return id
	}
}

func TestRecordsOfAnotherKindAreRefused(t *testing.T) {
	c, put := newChain(t)
	ctx := t.Context()
	id := put(object.KindReceipts, (&object.Receipts{}).Encode(), nil)
	block := Block{Header: &object.Header{Entries: id, Tree: id, Access: id}}
	batch := Batch{Batch: &object.Batch{Chunks: []object.ChunkRef{{Hash: id, Count: 1}}}}
	errorOf := func(_ any, err error) error { return err }

	for want, err := range map[Fault]error{
		FaultHeader:       errorOf(c.Block(ctx, id)),
		FaultBody:         errorOf(c.Body(ctx, block)),
		FaultBatch:        errorOf(c.Batch(ctx, id)),
		FaultOrder:        errorOf(c.Order(ctx, id)),
		FaultChunkRecord:  errorOf(c.Chunk(ctx, batch, 0)),
		FaultTreeRecord:   errorOf(c.Tree(ctx, block)),
		FaultAccessRecord: errorOf(c.Access(ctx, block)),
	} {
		if got := FaultOf(err); got != want {
			t.Errorf("error is %v with fault %q, want %q", err, string(got), string(want))
		}
	}
}

func TestTransactionsStayWithinTheirBatch(t *testing.T) {
	c, put := newChain(t)
	builder := object.NewChunkBuilder()
	for i := range byte(2) {
		builder.Add(&object.Transaction{Payload: []byte{i}})
	}
	chunk := put(object.KindChunk, builder.Encode(), nil)

	reader := ChunkReader{Chain: c} // shared, so that later cases find the chunk in its cache
	for _, test := range []struct {
		name                  string
		claimed, first, count uint64
		want                  Fault
	}{
		{"all", 2, 0, 2, ""},
		{"beyond the end", 2, 1, 2, FaultNoTransaction},
		{"overflow", 2, math.MaxUint64, 2, FaultNoTransaction},
		{"chunk holds more than claimed", 1, 0, 1, FaultChunkCount},
		{"chunk holds less than claimed", 3, 0, 1, FaultChunkCount},
	} {
		batch := Batch{Batch: &object.Batch{Count: test.claimed, Chunks: []object.ChunkRef{{Hash: chunk, Count: test.claimed}}}}
		read := 0
		err := reader.Transactions(t.Context(), batch, test.first, test.count, func(uint64, *object.Transaction, *object.Chunk) error {
			read++
			return nil
		})
		if FaultOf(err) != test.want || (read == 2) != (test.want == "") {
			t.Errorf("%s: read %d, error is %v, want fault %q", test.name, read, err, string(test.want))
		}
	}
}

func TestSealsHaveOneSize(t *testing.T) {
	c, put := newChain(t)
	for size, want := range map[int]Fault{object.SealSize: "", object.SealSize - 1: FaultSeal, object.SealSize + 1: FaultSeal} {
		id := put(object.KindHeader, []byte{byte(size)}, make([]byte, size))
		if _, err := c.Seal(t.Context(), id); FaultOf(err) != want || (err == nil) != (want == "") {
			t.Errorf("%d bytes: error is %v, want fault %q", size, err, string(want))
		}
	}
}

func TestWalksEndAtTheHeadAndTheRoot(t *testing.T) {
	c, _ := newChain(t)
	ctx := t.Context()
	root := Block{ID: object.Hash{1}, Header: &object.Header{}}
	if got, err := c.AtHeight(ctx, root, 0); err != nil || got.ID != root.ID {
		t.Errorf("AtHeight(0) = %v, %v", got.ID, err)
	}
	if got, err := NewHeightIndex(c, root).At(ctx, 0); err != nil || got != root.ID {
		t.Errorf("At(0) = %v, %v", got, err)
	}

	errorOf := func(_ any, err error) error { return err }
	for _, test := range []struct {
		name, says string
		err        error
	}{
		{"above the head", "the head is at 0", errorOf(c.AtHeight(ctx, root, 1))},
		{"above the head of an index", "the head is at 0", errorOf(NewHeightIndex(c, root).At(ctx, 1))},
		{"before the root", "it is the first block", errorOf(c.Back(ctx, root, 1))},
	} {
		if !errors.Is(test.err, store.ErrNotFound) || !strings.Contains(test.err.Error(), test.says) {
			t.Errorf("%s: error is %v, want %q", test.name, test.err, test.says)
		}
	}
}

func TestVerdictKeysHaveOneSize(t *testing.T) {
	k := verdictKey(1, object.Hash{2}, 3)
	for encoded, want := range map[string]error{string(k): nil, string(k[1:]): object.ErrMalformed, string(k) + "x": object.ErrMalformed} {
		if _, _, _, err := splitVerdictKey([]byte(encoded)); !errors.Is(err, want) {
			t.Errorf("%d bytes: error is %v, want %v", len(encoded), err, want)
		}
	}
}
