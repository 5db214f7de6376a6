package branch

import (
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
)

// part identifies the record of a block that the fuzzer changes.
type part byte

const (
	partBody part = iota
	partTree
	partReceipts
	partOrder
	partBatch
	partChunk
	partState
	partCount
)

// relink replaces one record of the merge block with data, updates every record that refers to it, and signs
// the changed records again. It returns the resulting block.
func (w *sampleHistory) relink(t *testing.T, s *store.Scratch, which part, data []byte) *Block {
	t.Helper()
	d := w.splitBlock(w.merged)
	put := func(kind object.Kind, data []byte) object.Hash {
		h := object.Sum(data)
		must.Do(t, s.Put(kind, h, data))
		return h
	}
	batch := func(data []byte) {
		h := object.Sum(data)
		sig := w.ada.Private.Sign("aergo/batch/v1", w.Directory.Lineage, h)
		must.Do(t, s.PutSealed(object.KindBatch, h, data, sig[:]))
		for i := range d.body.Entries {
			if d.body.Entries[i].Batch == w.theirsBatch.ID {
				d.body.Entries[i].Batch = h
			}
		}
		d.header.Entries = put(object.KindBody, d.body.Encode())
	}
	switch which {
	case partBody:
		d.header.Entries = put(object.KindBody, data)
	case partTree:
		d.header.Tree = put(object.KindTree, data)
	case partReceipts:
		d.header.Receipts = put(object.KindReceipts, data)
	case partState:
		d.header.State = put(object.KindStateNode, data)
	case partOrder:
		h := object.Sum(data)
		sig := w.ada.Private.Sign("aergo/order/v1", w.Directory.Lineage, h)
		must.Do(t, s.PutSealed(object.KindOrder, h, data, sig[:]))
		d.body.Orders[0] = h
		d.header.Entries = put(object.KindBody, d.body.Encode())
	case partBatch:
		batch(data)
	case partChunk:
		record := *w.theirsBatch.Batch
		record.Chunks = []object.ChunkRef{{Hash: put(object.KindChunk, data), Count: record.Count}}
		batch(record.Encode())
	}
	id := object.Sum(d.header.Encode())
	sig := w.ada.Private.Sign("aergo/block/v1", w.Directory.Lineage, id)
	must.Do(t, s.PutSealed(object.KindHeader, id, d.header.Encode(), sig[:]))
	return &Block{ID: id, Header: &d.header}
}

// record returns the bytes of one record of the merge block.
func (w *sampleHistory) record(t testing.TB, which part) []byte {
	t.Helper()
	d := w.splitBlock(w.merged)
	h := map[part]object.Hash{
		partBody: w.merged.Entries, partTree: w.merged.Tree, partReceipts: w.merged.Receipts, partState: w.merged.Header.State,
		partOrder: d.body.Orders[0], partBatch: w.theirsBatch.ID, partChunk: w.theirsBatch.Chunks[0].Hash,
	}[which]
	data, err := w.mem.Get(t.Context(), h)
	must.Do(t, err)
	return data
}

// Validate must not panic on any input, and may accept only a block with the original verdicts, state and
// verdict tree. A block with another body, batch or chunk is never valid.
func FuzzValidate(f *testing.F) {
	w := newSampleHistory(f)
	for which := range partCount {
		data := w.record(f, which)
		f.Add(byte(which), data)
		for at := 0; at < len(data); at += 1 + len(data)/8 {
			bad := append([]byte(nil), data...)
			bad[at] ^= 1
			f.Add(byte(which), bad)
		}
		f.Add(byte(which), data[:len(data)/2])
	}
	shared := w
	f.Fuzz(func(t *testing.T, which byte, data []byte) {
		again, w := *shared.testLedger, *shared
		again.t, w.testLedger = t, &again
		p := part(which) % partCount
		if len(data) == 0 || len(data) > object.MaxSizeBytes {
			return
		}
		s := w.scratch()
		block := w.relink(t, s, p, data)
		l := *w.Ledger
		l.Objects = s
		err := l.Validate(t.Context(), *block)
		same := string(data) == string(w.record(t, p))
		switch {
		case same && err != nil:
			t.Errorf("the block as it was is refused: %v", err)
		case err == nil && !same && p != partTree && p != partOrder:
			t.Errorf("another record of part %d is accepted", p)
		case err == nil && p == partTree:
			tree, err := dtt.Decode(data)
			if err != nil || tree.Len() != len(verdicts(w.splitBlock(w.merged).body.Entries)) {
				t.Errorf("a tree that cannot be is accepted: %v", err)
			}
		}
	})
}
