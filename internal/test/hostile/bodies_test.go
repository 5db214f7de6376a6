package hostile

import (
	"slices"

	"aergo/branch"
	"aergo/dtt"
	"aergo/net/transfer"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// forgeBody returns a forgery that alters the body, tree or receipts of an ordinary commit.
func forgeBody(name string, fault branch.Fault, change func(h *history, d *draft)) forgery {
	return forgery{name, transfer.CodeInvalid, fault, func(f *forger, h *history) object.Hash {
		return f.alterBody(h.ours, func(d *draft) { change(h, d) })
	}}
}

// forgeMergeBody is like forgeBody, but alters a merge block.
func forgeMergeBody(name string, fault branch.Fault, change func(h *history, d *draft)) forgery {
	return forgery{name, transfer.CodeInvalid, fault, func(f *forger, h *history) object.Hash {
		return f.alterBody(h.merged, func(d *draft) { change(h, d) })
	}}
}

// entryOf returns the entry for batch in the draft's body.
func entryOf(d *draft, batch branch.Batch) *object.Entry {
	i := slices.IndexFunc(d.body.Entries, func(e object.Entry) bool { return e.Batch == batch.ID })
	return &d.body.Entries[i]
}

// faultInEdition returns first for editions that check a merge's verdicts one by one against its source's, as
// edition 1 does. It returns cellMerge for later editions, which compare all verdicts with the result of the
// merge rules.
func faultInEdition(edition uint64, first, cellMerge branch.Fault) branch.Fault {
	if !editions.Of(edition).CellMerge {
		return first
	}
	return cellMerge
}

func forgedBodies(edition uint64) []forgery {
	all := append(verdictForgeries(edition), entryForgeries(edition)...)
	return append(all,
		forgery{"tree that hides a conflict", transfer.CodeInvalid, branch.FaultTreeConflict, func(f *forger, h *history) object.Hash {
			block, _ := f.commit(f.branch, h.merged, f.ada, set("a", 20), set("a", 21))
			return f.alterBody(block, func(d *draft) { d.tree = dtt.Even(2, 2) })
		}},
		forgeMergeBody("tree that is too short", branch.FaultTreeLength, func(_ *history, d *draft) { d.tree = dtt.Serial(d.tree.Len() - 1) }),
		forgeMergeBody("tree that is too long", branch.FaultTreeLength, func(_ *history, d *draft) { d.tree = dtt.Serial(d.tree.Len() + 1) }),
		forgeBody("cost in a receipt", branch.FaultReceipts, func(_ *history, d *draft) { d.receipts.Runs[0].Receipt.Cost++ }),
		forgeBody("verdict in a receipt", branch.FaultReceipts, func(_ *history, d *draft) { d.receipts.Runs[0].Receipt.Verdict++ }),
		forgeBody("number of receipts", branch.FaultReceipts, func(_ *history, d *draft) { d.receipts.Runs[0].Count++ }),
	)
}

// verdictForgeries returns blocks that misreport the outcomes of transactions.
func verdictForgeries(edition uint64) []forgery {
	unlikeSource := faultInEdition(edition, branch.FaultVerdictSource, branch.FaultVerdict)
	conflict := func(h *history, d *draft) *object.Exclusion { return &entryOf(d, h.theirsBatch).Excluded[0] }
	inherited := func(h *history, d *draft) *object.Exclusion { return &entryOf(d, h.thirdBatch).Excluded[0] }
	return []forgery{
		forgeBody("applied is no-op", branch.FaultVerdict, func(_ *history, d *draft) { d.body.Entries[0].Runs[0].Verdict = object.VerdictNoop }),
		forgeBody("applied is resolved", branch.FaultVerdict, func(_ *history, d *draft) {
			d.body.Entries[0].Runs[0].Verdict = object.VerdictResolved
		}),
		forgeBody("applied is excluded", branch.FaultVerdict, func(_ *history, d *draft) {
			e := &d.body.Entries[0]
			e.Runs = []object.Run{{First: 0, Count: 1, Verdict: object.VerdictExcluded}, {First: 1, Count: 1}}
			e.Excluded = []object.Exclusion{{Index: 0, Reason: object.ReasonFieldChanged}}
		}),
		forgeMergeBody("excluded is applied", branch.FaultVerdict, func(h *history, d *draft) {
			e := entryOf(d, h.theirsBatch)
			e.Runs, e.Excluded = []object.Run{{First: 0, Count: 4}}, nil
		}),
		forgeBody("applied is dropped", branch.FaultVerdictOrder, func(_ *history, d *draft) {
			d.body.Entries[0].Runs[0].Verdict = object.VerdictDropped
		}),
		forgeMergeBody("applied there, dropped here", unlikeSource, func(h *history, d *draft) {
			entryOf(d, h.thirdBatch).Runs[0].Verdict = object.VerdictDropped
		}),
		forgeMergeBody("dropped there, applied here", unlikeSource, func(h *history, d *draft) {
			e := entryOf(d, h.thirdBatch)
			e.Runs[len(e.Runs)-1].Verdict = object.VerdictApplied
		}),
		forgeMergeBody("reason", branch.FaultExclusion, func(h *history, d *draft) { conflict(h, d).Reason = object.ReasonRowGone }),
		forgeMergeBody("operation in the way", branch.FaultExclusion, func(h *history, d *draft) { conflict(h, d).Op++ }),
		forgeMergeBody("row in the way", branch.FaultExclusion, func(h *history, d *draft) { conflict(h, d).Key = []byte("x") }),
		forgeMergeBody("field in the way", branch.FaultExclusion, func(h *history, d *draft) { conflict(h, d).Field = "m" }),
		forgeMergeBody("hash in the way", branch.FaultExclusion, func(h *history, d *draft) {
			conflict(h, d).Found = make([]byte, object.FoundSize)
		}),
		forgeMergeBody("made here that was inherited",
			faultInEdition(edition, branch.FaultInheritedReason, branch.FaultExclusion), func(h *history, d *draft) {
				x := inherited(h, d)
				x.Reason, x.Block = object.ReasonFieldChanged, object.Hash{}
			}),
		forgeMergeBody("inherited from who did not exclude it", faultInEdition(edition, branch.FaultInheritedBlock, branch.FaultExclusion),
			func(h *history, d *draft) { inherited(h, d).Block = h.third.ID }),
	}
}

// entryForgeries returns blocks that misreport which transactions they include.
func entryForgeries(edition uint64) []forgery {
	return []forgery{
		forgeBody("transaction that is not there", branch.FaultNoTransaction, func(_ *history, d *draft) { d.body.Entries[0].Runs[0].Count++ }),
		forgeBody("transactions beyond all numbers", branch.FaultNoTransaction, func(_ *history, d *draft) {
			d.body.Entries[0].Runs[0].Count = object.MaxBatchItems
		}),
		forgeBody("transaction twice in an entry", branch.FaultTwice, func(_ *history, d *draft) {
			d.body.Entries[0].Runs = []object.Run{{First: 1, Count: 1}, {First: 0, Count: 2}}
		}),
		forgeMergeBody("entry twice", branch.FaultTwice, func(_ *history, d *draft) {
			d.body.Entries = append(d.body.Entries, d.body.Entries[0])
		}),
		forgeBody("one entry as two", branch.FaultEntrySplit, func(_ *history, d *draft) {
			e := d.body.Entries[0]
			d.body.Entries = []object.Entry{
				{Batch: e.Batch, Runs: []object.Run{{First: 0, Count: 1}}}, {Batch: e.Batch, Runs: []object.Run{{First: 1, Count: 1}}},
			}
		}),
		forgeBody("one run as two", branch.FaultReceipts, func(_ *history, d *draft) {
			d.body.Entries[0].Runs = []object.Run{{First: 1, Count: 1}, {First: 0, Count: 1}}
			d.receipts.Add(1, object.Receipt{Cost: 1})
		}),
		forgeMergeBody("entry left out", faultInEdition(edition, branch.FaultTreeLength, branch.FaultUndecided),
			func(_ *history, d *draft) { d.body.Entries = d.body.Entries[1:] }),
		forgeMergeBody("order twice", branch.FaultOrderTwice, func(_ *history, d *draft) {
			d.body.Orders = append(d.body.Orders, d.body.Orders[0])
		}),
		forgeMergeBody("order left out", branch.FaultBatchAuthor, func(_ *history, d *draft) {
			d.body.Orders, d.header.Absorbed = nil, object.Hash{}
			for i := range d.body.Entries {
				d.body.Entries[i].Order, d.body.Entries[i].Excluded = 0, nil
				d.body.Entries[i].Runs = []object.Run{{First: 0, Count: 1}}
			}
		}),
	}
}
