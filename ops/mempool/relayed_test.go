package mempool

import (
	"testing"
	"testing/synctest"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
)

// relayedCase is a batch of one chunk, before it is signed and relayed.
type relayedCase struct {
	batch                      object.Batch
	chunk                      []byte
	forged, unverified, erased bool
}

// Put stores a relayed batch only if receiving it would have stored the same objects.
func TestPutStoresOnlyValidVerifiedRelayedBatches(t *testing.T) {
	chunkOf := func(payload string) []byte {
		return (&object.Chunk{Transactions: []object.Transaction{{Payload: []byte(payload)}}}).Encode()
	}
	private, lineage, mark := key.FromSeed([key.SeedSize]byte{1}), object.Hash{1}, (&object.Body{}).Encode()
	by := branch.Signer{Identity: object.Identity{Key: private.Public(), Name: "ada"}, Private: private}
	workers := dtt.NewPool(1)
	defer workers.Close()
	l := &branch.Ledger{Keys: key.NewCache(1), Workers: workers, Directory: &directory.Directory{Lineage: lineage}}

	for name, change := range map[string]func(*relayedCase){
		"good":            func(*relayedCase) {},
		"not verified":    func(c *relayedCase) { c.unverified = true },
		"bad signature":   func(c *relayedCase) { c.forged = true },
		"another lineage": func(c *relayedCase) { c.batch.Lineage[0]++ },
		"another chunk":   func(c *relayedCase) { c.chunk = chunkOf("other") },
		"no chunk":        func(c *relayedCase) { c.chunk, c.batch.Chunks[0].Hash = mark, object.Sum(mark) },
		"long values":     func(c *relayedCase) { c.batch.Extensions = []object.Extension{{ID: object.ExtensionValues}} },
		"missing mark":    func(c *relayedCase) { c.batch.Mark.Block[0]++ },
		"erased chunk":    func(c *relayedCase) { c.erased = true },
	} {
		t.Run(name, func(t *testing.T) {
			ctx, c := t.Context(), relayedCase{chunk: chunkOf("row")}
			c.batch = object.Batch{
				Lineage: lineage, Mark: object.Mark{Block: object.Sum(mark), Height: 1},
				Count: 1, Chunks: []object.ChunkRef{{Hash: object.Sum(c.chunk), Count: 1}},
			}
			change(&c)
			batch, record, seal, err := branch.SignBatch(&c.batch, by)
			must.Do(t, err)
			if c.forged {
				seal[0] ^= 1
			}

			m := newRelayedBatches(1<<20, func(id object.Hash) object.Hash {
				if c.erased {
					id[0]++
				}
				return id
			})
			m.Add([]Submission{{Branch: "master", Batch: record, Seal: seal[:], Chunks: [][]byte{c.chunk}}})
			if m.IsEmpty() != (name == "another chunk" || name == "no chunk") {
				t.Fatalf("taken for malformed: %t", m.IsEmpty())
			}
			if !c.unverified {
				must.Do(t, m.Verify(ctx, l))
			}

			w, err := memstore.New().Begin(ctx)
			must.Do(t, err)
			must.Do(t, w.Put(object.KindBody, object.Sum(mark), mark))
			must.Do(t, m.Put(ctx, w, []object.Entry{{Batch: batch.ID}}))
			if has, err := w.Has(ctx, batch.ID); err != nil || has != (name == "good") {
				t.Errorf("stored: %v, %v", has, err)
			}

			_, err = branch.Chain{Objects: memstore.New(), Decoded: m}.Chunk(ctx, batch, 0)
			if isHeld := name == "good" || name == "long values" || name == "missing mark"; isHeld != (err == nil) {
				t.Errorf("the chunk, without a store: %v", err)
			}
		})
	}
}

// A relayed batch stops waiting only when a block of the branch that it was submitted to includes it. A block
// of another branch does not count.
func TestRelayedBatchesWaitForTheirBranch(t *testing.T) {
	m := newRelayedBatches(1<<20, nil)
	m.addOwn("master", []*branch.AcceptedBatch{{Batch: branch.Batch{ID: object.Hash{1}, Batch: &object.Batch{}}}})
	entries := []object.Entry{{Batch: object.Hash{1}}, {Batch: object.Hash{2}}}

	m.forgetFinal("draft", entries)
	if m.IsEmpty() {
		t.Error("a block of another branch has dropped the batch")
	}
	m.forgetFinal("master", entries)
	if !m.IsEmpty() {
		t.Error("a block of its branch has not dropped the batch")
	}
}

// RelayNow never blocks. It cuts the pause between relays short only if batches are waiting to be relayed.
func TestRelayNowEndsPauseOnlyIfBatchesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(&plumbing.Repository{})
		p.RelayNow()
		if len(p.relayNow) != 0 {
			t.Error("the next pause ends, though no batch waits")
		}

		p.unrelayed = make([]Submission, 1)
		p.RelayNow()
		p.RelayNow()
		if len(p.relayNow) != 1 {
			t.Error("the pause does not end")
		}
	})
}
