package hostile

import (
	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// forgePlan returns a forgery of a block that is correctly executed and sealed, but includes a batch, order
// or transaction that it has no right to include.
func forgePlan(name string, fault branch.Fault, make func(f *forger, h *history) plan) forgery {
	return forgery{name, transfer.CodeInvalid, fault, func(f *forger, h *history) object.Hash { return f.make(make(f, h)).ID }}
}

// wholeBatch returns the span of all transactions of b.
func wholeBatch(b branch.Batch, order uint64) []branch.Span {
	return []branch.Span{{Batch: b, Order: order, Count: b.Count}}
}

// forgeBatch returns a forgery of a block that includes a batch directly, without an order. change, if not
// nil, alters the batch before it is signed.
func forgeBatch(
	name string, fault branch.Fault, by func(f *forger) branch.Signer, mark func(f *forger, h *history) branch.Block, change func(
		f *forger, h *history, b *object.Batch,
	),
) forgery {
	return forgePlan(name, fault, func(f *forger, h *history) plan {
		b := f.batch(by(f), mark(f, h), func(b *object.Batch) {
			if change != nil {
				change(f, h, b)
			}
		}, set("new", 1))
		return plan{parent: h.merged, spans: wholeBatch(b, 0)}
	})
}

func ada(f *forger) branch.Signer { return f.ada }

func onMerged(_ *forger, h *history) branch.Block { return h.merged }

// forgePick returns a forgery of a block that cherry-picks one of bob's transactions. change, if not nil,
// alters the order before it is signed.
func forgePick(
	name string, fault branch.Fault, by func(f *forger) branch.Signer, change func(f *forger, h *history, o *object.Order),
) forgery {
	return forgePlan(name, fault, func(f *forger, h *history) plan {
		return plan{
			parent: h.merged, orders: []object.Hash{f.pick(h, by(f), change)}, spans: []branch.Span{{Batch: h.pickBatch, Order: 1, Count: 1}},
		}
	})
}

func (f *forger) pick(h *history, by branch.Signer, change func(f *forger, h *history, o *object.Order)) object.Hash {
	f.t.Helper()
	return f.order(h.merged, object.OrderPick, by, func(o *object.Order) {
		o.Items = []object.Selection{{Batch: h.pickBatch.ID, First: 0, Count: 1}}
		if change != nil {
			change(f, h, o)
		}
	})
}

func forgedRights() []forgery {
	all := append(batchForgeries(), orderForgeries()...)
	return append(all, selectionForgeries()...)
}

func batchForgeries() []forgery {
	elsewhere := forgeBatch("batch of another lineage",
		branch.FaultBatchLineage, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) { b.Lineage = strayHash() })
	elsewhere.code = transfer.CodeForeign
	return []forgery{
		elsewhere,
		forgeBatch("batch that expired", branch.FaultBatchExpired, ada, onMerged, func(_ *forger, h *history, b *object.Batch) {
			b.Expiry = h.merged.Height
		}),
		forgeBatch("batch for another branch",
			branch.FaultBatchScope, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) { b.Scope = strayHash() }),
		forgeBatch("critical extension of a batch", branch.FaultBatchExtension, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) {
			b.Extensions = []object.Extension{{ID: 3, Critical: true}}
		}),
		forgeBatch("author who may not write", branch.FaultBatchAuthor, func(f *forger) branch.Signer { return f.mallory }, onMerged, nil),
		forgeBatch("mark on another branch", branch.FaultBatchElsewhere, ada, func(_ *forger, h *history) branch.Block { return h.third }, nil),
		forgeBatch("mark of another height", branch.FaultBatchMark, ada, onMerged, func(_ *forger, _ *history, b *object.Batch) {
			b.Mark.Height--
		}),
		forgePlan("chunk that holds less than the batch says", branch.FaultChunkCount, func(f *forger, h *history) plan {
			p := f.pending(h.merged, set("boast", 1))
			var signed branch.Batch
			f.write(func(w store.Writer) {
				must.Do(f.t, p.CloseChunk(w, true))
				p.Closed[0].Count = 2
				var err error
				signed, err = branch.PutBatch(w, &object.Batch{
					Lineage: f.Directory.Lineage, TimeMillis: f.tick(),
					Mark: object.Mark{Block: h.merged.ID, Height: h.merged.Height}, Count: 2, Chunks: p.Closed,
				}, f.ada)
				must.Do(f.t, err)
			})
			honest := *signed.Batch
			honest.Count, honest.Chunks = 1, []object.ChunkRef{{Hash: signed.Chunks[0].Hash, Count: 1}}
			return plan{parent: h.merged, spans: wholeBatch(branch.Batch{ID: signed.ID, Batch: &honest}, 0)}
		}),
		{"author who pretends", transfer.CodeSignature, branch.FaultBatchSeal, func(f *forger, h *history) object.Hash {
			by := branch.Signer{Identity: f.ada.Identity, Private: f.mallory.Private}
			return f.make(plan{parent: h.merged, spans: wholeBatch(f.batch(by, h.merged, nil, set("new", 1)), 0)}).ID
		}},
		{"batch that is not there", transfer.CodeDamaged, branch.FaultMissing, func(f *forger, h *history) object.Hash {
			f.withheld[h.oursBatch.ID] = true
			return h.ours.ID
		}},
		{"seal of a block for a batch", transfer.CodeSignature, branch.FaultBatchSeal, func(f *forger, h *history) object.Hash {
			sig := f.ada.Private.Sign(key.DomainBlock, f.Directory.Lineage, h.oursBatch.ID)
			f.seals[h.oursBatch.ID] = sig[:]
			return h.ours.ID
		}},
	}
}

func orderForgeries() []forgery {
	elsewhere := forgePick("order for another lineage",
		branch.FaultOrderLineage, ada, func(_ *forger, _ *history, o *object.Order) { o.Lineage = strayHash() })
	elsewhere.code = transfer.CodeForeign
	return []forgery{
		elsewhere,
		forgePick("order by who may not write", branch.FaultOrderSigner, func(f *forger) branch.Signer { return f.bob }, nil),
		forgePick("order for another branch", branch.FaultOrderBranch, ada, func(_ *forger, _ *history, o *object.Order) {
			o.Branch = strayHash()
		}),
		forgePick("order that expired", branch.FaultOrderExpired, ada, func(_ *forger, h *history, o *object.Order) {
			o.Expiry = h.merged.Height
		}),
		forgePick("order marked on another branch", branch.FaultOrderMark, ada, func(_ *forger, h *history, o *object.Order) {
			o.Mark = object.Mark{Block: h.third.ID, Height: h.third.Height}
		}),
		forgePick("critical extension of an order", branch.FaultOrderExtension, ada, func(_ *forger, _ *history, o *object.Order) {
			o.Extensions = []object.Extension{{ID: 5, Critical: true}}
		}),
		forgePick("order of another mode", branch.FaultOrderMode, ada, func(_ *forger, _ *history, o *object.Order) { o.Mode = object.ModeOurs }),
		forgePick("order about another batch", branch.FaultOrderItems, ada, func(_ *forger, h *history, o *object.Order) {
			o.Items = []object.Selection{{Batch: h.oursBatch.ID, Count: 1}}
		}),
		{"signer who pretends", transfer.CodeSignature, branch.FaultOrderSeal, func(f *forger, h *history) object.Hash {
			by := branch.Signer{Identity: f.ada.Identity, Private: f.mallory.Private}
			return f.make(plan{
				parent: h.merged, orders: []object.Hash{f.pick(h, by, nil)}, spans: []branch.Span{{Batch: h.pickBatch, Order: 1, Count: 1}},
			}).ID
		}},
		forgePlan("two sources", branch.FaultOrderSource, func(f *forger, h *history) plan {
			p := f.mergePlan(h.ours, h.dropped)
			p.orders = append(p.orders, f.order(h.ours, object.OrderMerge, f.ada, from(h.third)))
			return p
		}),
	}
}

// selectionForgeries returns blocks that include transactions which their order does not permit, or with a
// verdict that it does not permit.
func selectionForgeries() []forgery {
	replay := func(kind object.OrderKind, batch func(h *history) branch.Batch) func(f *forger, h *history) plan {
		return func(f *forger, h *history) plan {
			sel := items(object.Selection{Batch: batch(h).ID, First: 0, Count: 1})
			return plan{
				parent: h.merged, orders: []object.Hash{f.order(h.merged, kind, f.ada, sel)},
				spans: []branch.Span{{Batch: batch(h), Order: 1, Count: 1}},
			}
		}
	}
	dropped := func(make func(f *forger, h *history) plan) func(f *forger, h *history) plan {
		return func(f *forger, h *history) plan {
			p := make(f, h)
			p.spans[0].Decided, p.spans[0].Verdict = true, object.VerdictDropped
			return p
		}
	}
	never := func(h *history) branch.Batch { return h.pickBatch }
	applied := func(h *history) branch.Batch { return h.oursBatch }
	return []forgery{
		forgePlan("replay of what was never here", branch.FaultNotExcluded, replay(object.OrderReplay, never)),
		forgePlan("replay of what applied", branch.FaultNotExcluded, replay(object.OrderReplay, applied)),
		forgePlan("drop of what applied", branch.FaultNotExcluded, dropped(replay(object.OrderDrop, applied))),
		forgePlan("inherited by a pick", branch.FaultInherited, func(f *forger, h *history) plan {
			p := plan{parent: h.merged, orders: []object.Hash{f.pick(h, f.ada, nil)}, spans: []branch.Span{{Batch: h.pickBatch, Order: 1, Count: 1}}}
			p.spans[0].Decided, p.spans[0].Verdict, p.spans[0].Block = true, object.VerdictExcluded, h.theirs.ID
			return p
		}),
		{"pick of a revoked author", transfer.CodeInvalid, branch.FaultRevoked, func(f *forger, h *history) object.Hash {
			home := f.Directory
			defer func() { f.Directory = home }()
			f.changeBy(addBob(f))
			f.changeBy(revokeBob())
			batch := f.batch(f.bob, h.merged, nil, set("late", 1))
			order := f.order(h.merged, object.OrderPick, f.ada, items(object.Selection{Batch: batch.ID, Count: 1}))
			return f.make(plan{parent: h.merged, orders: []object.Hash{order}, spans: wholeBatch(batch, 1)}).ID
		}},
	}
}
