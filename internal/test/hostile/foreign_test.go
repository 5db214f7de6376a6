package hostile

import (
	"testing"

	"aergo/branch"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/repo/object"
)

// The blocks of another owner's clone are foreign: a merge takes their transactions and executes them again.
// Everything that the merge relies on must still be validated. Here mallory forges blocks in her own clone,
// with her own key.
func TestForgedForeignBlocks(t *testing.T) {
	v := newVictims(t)
	v.clone("up", "mallorys", "mallory")
	v.f = newForger(v.world, "mallorys")
	v.f.ada = v.f.mallory
	v.h = v.f.history()
	v.run(t, withoutTags(forgedForeign()))
	// The entries of a foreign block are checked when the block is merged, and not before.
	twice := v.f.alterBody(v.h.ours, func(d *draft) { d.body.Entries[0].Runs = []object.Run{{First: 1, Count: 1}, {First: 0, Count: 2}} })
	before := takeSnapshot(t, v.up)
	if err := v.push(twice, nil); branch.FaultOf(err) != branch.FaultTwice || takeSnapshot(t, v.up) != before {
		t.Errorf("a transaction twice: %v", err)
	}
	v.checkStillWorking(t)
}

func forgedForeign() []forgery {
	foreign := func(x forgery, code transfer.Code) forgery {
		x.code = code
		return x
	}
	return []forgery{
		forgeHeader("critical extension", branch.FaultExtension, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, object.Extension{ID: 77, Critical: true})
		}),
		foreign(forgeHeader("lineage", branch.FaultLineage, func(_ *forger, _ *history, b *object.Header) { b.Lineage = strayHash() }),
			transfer.CodeForeign),
		forgeHeader("access lists in edition 0", branch.FaultReserved, func(_ *forger, h *history, b *object.Header) {
			b.Access, b.Extensions = h.ours.Entries, nil
		}),
		forgeHeader("height", branch.FaultHeight, func(_ *forger, _ *history, b *object.Header) { b.Height++ }),
		forgeHeader("time", branch.FaultTime, func(f *forger, _ *history, b *object.Header) { b.TimeMillis = f.head.TimeMillis }),
		forgeMergeHeader("time of what it absorbs", branch.FaultAbsorbedTime, func(_ *forger, h *history, b *object.Header) {
			b.TimeMillis = h.dropped.TimeMillis
		}),
		forgeHeader("producer", branch.FaultProducer, func(f *forger, _ *history, b *object.Header) {
			b.Producer = repotest.Signer("carol").Identity
		}).sealedBy(func(f *forger) branch.Signer { return repotest.Signer("carol") }),
		forgeHeader("cites a block of a branch", branch.FaultCitation, func(f *forger, _ *history, b *object.Header) { b.Directory = f.head.ID }),
		foreign(forgeHeader("seal", branch.FaultSeal,
			func(*forger, *history, *object.Header) {}).sealedBy(func(f *forger) branch.Signer { return f.bob }), transfer.CodeSignature),
		forgeBody("transaction that is not there", branch.FaultNoTransaction, func(_ *history, d *draft) { d.body.Entries[0].Runs[0].Count++ }),
		foreign(forgeBatch("batch of another lineage",
			branch.FaultBatchLineage, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) {
				b.Lineage = strayHash()
			}), transfer.CodeForeign),
		forgeBatch("critical extension of a batch", branch.FaultBatchExtension, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) {
			b.Extensions = []object.Extension{{ID: 3, Critical: true}}
		}),
		forgeBatch("mark of another height", branch.FaultBatchMark, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) {
			b.Mark.Height--
		}),
		{"author who pretends", transfer.CodeSignature, branch.FaultBatchSeal, func(f *forger, h *history) object.Hash {
			by := branch.Signer{Identity: repotest.Signer("ada").Identity, Private: f.mallory.Private}
			return f.make(plan{parent: h.merged, spans: wholeBatch(f.batch(by, h.merged, nil, set("new", 1)), 0)}).ID
		}},
		{"body that is withheld", transfer.CodeDamaged, branch.FaultMissing, func(f *forger, h *history) object.Hash {
			f.withheld[h.ours.Entries] = true
			return h.ours.ID
		}},
	}
}
