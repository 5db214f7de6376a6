package branch

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
)

// isRefusal reports whether err is one of the errors with which a block is refused.
func isRefusal(err error) bool {
	for _, kind := range []error{ErrInvalid, ErrForeign, object.ErrMalformed, key.ErrBadSignature, store.ErrNotFound} {
		if errors.Is(err, kind) {
			return true
		}
	}
	return false
}

func wantRefusal(t *testing.T, err error, says string) {
	t.Helper()
	if !isRefusal(err) || !strings.Contains(err.Error(), says) {
		t.Errorf("error is %v, want one that says %q", err, says)
	}
}

// Every field of a header is validated. Each case changes one field of a valid block, and the owner seals the
// result.
func TestHeadersThatBreakARuleAreRefused(t *testing.T) {
	w := newSampleHistory(t)
	stranger := person("mallory")
	other := object.Hash{9}
	for _, test := range []struct {
		name string
		of   Block
		says string // empty if the block stays valid
		do   func(h *object.Header)
	}{
		{"nothing", w.ours, "", func(*object.Header) {}},
		{"lineage", w.ours, "lineage", func(h *object.Header) { h.Lineage = other }},
		{"height too high", w.ours, "height", func(h *object.Header) { h.Height++ }},
		{"height too low", w.ours, "height", func(h *object.Header) { h.Height-- }},
		{"time of the parent", w.ours, "time", func(h *object.Header) { h.TimeMillis = w.base.TimeMillis }},
		{"later time", w.ours, "", func(h *object.Header) { h.TimeMillis++ }},
		{"time of what it absorbs", w.merged, "not later than that of the block that it merges",
			func(h *object.Header) { h.TimeMillis = w.dropped.TimeMillis }},
		{"parent that is not there", w.ours, "not found", func(h *object.Header) { h.Parent = other }},
		{"another parent", w.ours, "signed on", func(h *object.Header) { h.Parent, h.Height = w.root.ID, 1 }},
		{"later parent", w.ours, "time", func(h *object.Header) { h.Parent, h.Height = w.third.ID, w.third.Height+1 }},
		{"no branch", w.ours, "neither a branch nor", func(h *object.Header) { h.Branch = object.Hash{} }},
		{"another branch, directly", w.ours, "", func(h *object.Header) { h.Branch = other }},
		{"another branch, by an order", w.merged, "for another branch", func(h *object.Header) { h.Branch = other }},
		{"slot", w.ours, "only a network of delegates", func(h *object.Header) { h.Slot = 1 }},
		{"consensus", w.ours, "only a network of delegates", func(h *object.Header) { h.Consensus = []byte{1} }},
		{"access lists", w.ours, "need edition 2", func(h *object.Header) { h.Access = other }},
		{"resolver", w.ours, "merge mode and its merge logic do not match", func(h *object.Header) { h.Resolver = other }},
		{"directory that is not here", w.ours, "not found", func(h *object.Header) { h.Directory = other }},
		{"producer who may not", w.ours, "may not make blocks", func(h *object.Header) { h.Producer = stranger.Identity }},
		{"producer who may not, by another directory", w.ours, "not found",
			func(h *object.Header) { h.Producer, h.Directory = stranger.Identity, other }},
		{"producer by another name", w.ours, "", func(h *object.Header) { h.Producer.Name = "someone" }},
		{"delegates", w.ours, "delegates", func(h *object.Header) { h.Delegates = other }},
		{"next delegates", w.ours, "delegates", func(h *object.Header) { h.NextDelegates = other }},
		{"state root", w.ours, "state root", func(h *object.Header) { h.State = w.base.Header.State }},
		{"account root", w.ours, "verdict root", func(h *object.Header) { h.Account = w.base.Header.Account }},
		{"receipts of another block", w.ours, "receipts", func(h *object.Header) { h.Receipts = w.root.Receipts }},
		{"body of another block", w.ours, "tree", func(h *object.Header) { h.Entries = w.root.Entries }},
		{"body that is not there", w.ours, "contents of commit", func(h *object.Header) { h.Entries = other }},
		{"body that is none", w.ours, "contents of commit", func(h *object.Header) { h.Entries = h.Tree }},
		{"tree of another block", w.ours, "tree", func(h *object.Header) { h.Tree = w.merged.Tree }},
		{"tree that is not there", w.ours, "tree", func(h *object.Header) { h.Tree = other }},
		{"tree that is none", w.ours, "tree", func(h *object.Header) { h.Tree = h.Entries }},
		{"critical extension", w.ours, "critical extension 7", func(h *object.Header) {
			h.Extensions = []object.Extension{{ID: 7, Critical: true}}
		}},
		{"extension", w.ours, "", func(h *object.Header) { h.Extensions = []object.Extension{{ID: 7}} }},
		{"mode without an order", w.ours, "no merge order", func(h *object.Header) { h.MergeMode = object.ModeOurs }},
		{"mode that the order does not say", w.merged, "its merge mode is", func(h *object.Header) { h.MergeMode = object.ModeOurs }},
		{"mode of a resolver", w.merged, "merge logic", func(h *object.Header) { h.MergeMode = object.ModeResolve }},
		{"absorbs without an order", w.ours, "no merge order for it", func(h *object.Header) { h.Absorbed = w.base.ID }},
		{"absorbs something else", w.merged, "no merge order for it", func(h *object.Header) { h.Absorbed = w.theirs.ID }},
		{"absorbs what is not there", w.merged, "not found", func(h *object.Header) { h.Absorbed = other }},
		{"absorbs nothing", w.merged, "", func(h *object.Header) { h.Absorbed = object.Hash{} }},
		{"root of a branch with transactions", w.ours, "signed on", func(h *object.Header) { h.Parent, h.Height = object.Hash{}, 0 }},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := w.splitBlock(test.of)
			test.do(&d.header)
			var block Block
			w.write(func(sw store.Writer) { block = w.sealHeader(sw, &d.header, w.ada) })
			err := w.Validate(t.Context(), block)
			if test.says == "" {
				must.Do(t, err)
				return
			}
			wantRefusal(t, err, test.says)
		})
	}
}

func TestSealsThatAreNotTheProducersAreRefused(t *testing.T) {
	w := newSampleHistory(t)
	seal, err := w.Objects.Seal(t.Context(), w.ours.ID)
	must.Do(t, err)
	other, err := w.Objects.Seal(t.Context(), w.base.ID)
	must.Do(t, err)
	flipped := slices.Clone(seal)
	flipped[40] ^= 4
	batch := w.ada.Private.Sign(key.DomainBatch, w.Directory.Lineage, w.ours.ID)
	lineage := w.ada.Private.Sign(key.DomainBlock, object.Hash{1}, w.ours.ID)
	for name, bad := range map[string][]byte{
		"none": nil, "short": seal[:63], "long": append(slices.Clone(seal), 0), "flipped": flipped, "of another block": other,
		"of a batch": batch[:], "for another lineage": lineage[:],
	} {
		t.Run(name, func(t *testing.T) {
			fresh := memstore.New()
			sw, err := fresh.Begin(t.Context())
			must.Do(t, err)
			must.Do(t, sw.PutSealed(object.KindHeader, w.ours.ID, w.ours.Encode(), bad))
			must.Do(t, sw.Commit(t.Context()))
			l := *w.Ledger
			l.Objects = fallbackReader{fresh, w.mem}
			block, err := l.Block(t.Context(), w.ours.ID)
			must.Do(t, err)
			wantRefusal(t, l.Validate(t.Context(), block), "")
			if l.AreValid(t.Context(), []Block{w.base, block, w.merged}) {
				t.Error("it is valid among others")
			}
		})
	}
}

func TestBlocksAreValidTogetherOnlyIfEachIs(t *testing.T) {
	w := newSampleHistory(t)
	blocks := []Block{w.root, w.base, w.ours, w.third, w.theirs, w.dropped, w.merged}
	if !w.AreValid(t.Context(), blocks) {
		t.Fatal("the world is not valid")
	}
	header := *w.ours.Header
	header.State = w.base.Header.State
	var forged Block
	w.write(func(to store.Writer) { forged = w.sealHeader(to, &header, w.ada) })
	wantRefusal(t, w.Validate(t.Context(), forged), "state root")
	for at := range len(blocks) + 1 {
		if w.AreValid(t.Context(), slices.Insert(slices.Clone(blocks), at, forged)) {
			t.Errorf("a wrong state passes as block %d", at)
		}
	}
}

// fallbackReader reads an object from the first store if that has it, and otherwise from the second.
type fallbackReader struct{ first, second store.Reader }

func (b fallbackReader) readerOf(ctx context.Context, h object.Hash) store.Reader {
	if has, err := b.first.Has(ctx, h); has && err == nil {
		return b.first
	}
	return b.second
}
func (b fallbackReader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	return b.readerOf(ctx, h).Get(ctx, h)
}
func (b fallbackReader) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	return b.readerOf(ctx, h).Seal(ctx, h)
}
func (b fallbackReader) Has(ctx context.Context, h object.Hash) (bool, error) {
	return b.readerOf(ctx, h).Has(ctx, h)
}

// Validation executes a block again, and refuses any verdict, reason, order or receipt that execution does
// not give.
func TestBodiesThatExecutionDoesNotGiveAreRefused(t *testing.T) {
	w := newSampleHistory(t)
	entryOf := func(d *blockParts, batch Batch) *object.Entry {
		for i := range d.body.Entries {
			if d.body.Entries[i].Batch == batch.ID {
				return &d.body.Entries[i]
			}
		}
		t.Fatal("no such entry")
		return nil
	}
	conflict := func(d *blockParts) *object.Exclusion { return &entryOf(d, w.theirsBatch).Excluded[0] }
	for _, test := range []struct {
		name string
		of   Block
		says string
		do   func(d *blockParts)
	}{
		{"nothing", w.merged, "", func(*blockParts) {}},
		{"applied becomes no-op", w.ours, "verdict", func(d *blockParts) { d.body.Entries[0].Runs[0].Verdict = object.VerdictNoop }},
		{"applied becomes resolved", w.ours, "verdict", func(d *blockParts) { d.body.Entries[0].Runs[0].Verdict = object.VerdictResolved }},
		{"applied becomes dropped", w.ours, "without a matching order",
			func(d *blockParts) { d.body.Entries[0].Runs[0].Verdict = object.VerdictDropped }},
		{"applied becomes dropped by a merge", w.merged, "applied on the source",
			func(d *blockParts) { entryOf(d, w.thirdBatch).Runs[0].Verdict = object.VerdictDropped }},
		{"dropped becomes applied", w.merged, "dropped on the source", func(d *blockParts) {
			e := entryOf(d, w.thirdBatch)
			e.Runs[len(e.Runs)-1].Verdict = object.VerdictApplied
		}},
		{"applied becomes excluded", w.ours, "verdict", func(d *blockParts) {
			e := &d.body.Entries[0]
			e.Runs = []object.Run{{First: 0, Count: 1, Verdict: object.VerdictExcluded}, {First: 1, Count: 1}}
			e.Excluded = []object.Exclusion{{Index: 0, Reason: object.ReasonFieldChanged}}
		}},
		{"excluded becomes applied", w.merged, "verdict", func(d *blockParts) {
			e := entryOf(d, w.theirsBatch)
			e.Runs, e.Excluded = []object.Run{{First: 0, Count: 4}}, nil
		}},
		{"reason", w.merged, "reason", func(d *blockParts) { conflict(d).Reason = object.ReasonRowGone }},
		{"reason of the merge's mode", w.merged, "reason", func(d *blockParts) { conflict(d).Reason = object.ReasonOurs }},
		{"operation in the way", w.merged, "reason", func(d *blockParts) { conflict(d).Op++ }},
		{"row in the way", w.merged, "reason", func(d *blockParts) { conflict(d).Key = []byte("x") }},
		{"field in the way", w.merged, "reason", func(d *blockParts) { conflict(d).Field = "m" }},
		{"hash in the way", w.merged, "reason", func(d *blockParts) { conflict(d).Found = make([]byte, object.FoundSize) }},
		{"no hash in the way", w.merged, "reason", func(d *blockParts) { conflict(d).Found = nil }},
		{"inherited that was made here", w.merged, "reason", func(d *blockParts) {
			conflict(d).Reason, conflict(d).Block = object.ReasonInherited, w.theirs.ID
		}},
		{"inherited from a block that did not exclude it", w.merged, "did not exclude", func(d *blockParts) {
			entryOf(d, w.thirdBatch).Excluded[0].Block = w.third.ID
		}},
		{"inherited from a block that is not there", w.merged, "not found", func(d *blockParts) {
			entryOf(d, w.thirdBatch).Excluded[0].Block = object.Hash{3}
		}},
		{"made here that was inherited", w.merged, "the source had already excluded it", func(d *blockParts) {
			x := &entryOf(d, w.thirdBatch).Excluded[0]
			x.Reason, x.Block = object.ReasonFieldChanged, object.Hash{}
		}},
		{"entry left out", w.merged, "tree", func(d *blockParts) { d.body.Entries = d.body.Entries[1:] }},
		{"entry twice", w.merged, "included twice", func(d *blockParts) { d.body.Entries = append(d.body.Entries, d.body.Entries[0]) }},
		{"transaction twice in an entry", w.ours, "included twice", func(d *blockParts) {
			d.body.Entries[0].Runs = []object.Run{{First: 1, Count: 1}, {First: 0, Count: 2}}
		}},
		{"transaction that the batch does not have", w.ours, "has no transaction 2", func(d *blockParts) { d.body.Entries[0].Runs[0].Count++ }},
		{"transactions beyond all numbers", w.ours, "has no transaction", func(d *blockParts) {
			d.body.Entries[0].Runs[0].Count = object.MaxBatchItems
		}},
		{"batch that is not there", w.ours, "not found", func(d *blockParts) { d.body.Entries[0].Batch = object.Hash{3} }},
		{"batch that is none", w.ours, "malformed", func(d *blockParts) { d.body.Entries[0].Batch = w.ours.Entries }},
		{"other order of entries", w.merged, "receipts", func(d *blockParts) { slices.Reverse(d.body.Entries) }},
		{"one entry as two", w.ours, "should be part of the previous entry", func(d *blockParts) {
			e := d.body.Entries[0]
			d.body.Entries = []object.Entry{
				{Batch: e.Batch, Runs: []object.Run{{First: 0, Count: 1}}}, {Batch: e.Batch, Runs: []object.Run{{First: 1, Count: 1}}},
			}
		}},
		{"other order of runs", w.ours, "receipts", func(d *blockParts) {
			d.body.Entries[0].Runs = []object.Run{{First: 1, Count: 1}, {First: 0, Count: 1}}
			d.receipts.Add(1, object.Receipt{Cost: 1})
		}},
		{"order left out", w.merged, "no write access", func(d *blockParts) {
			d.body.Orders, d.header.Absorbed = nil, object.Hash{}
			for i := range d.body.Entries {
				d.body.Entries[i].Order = 0
				d.body.Entries[i].Excluded = nil
				d.body.Entries[i].Runs = []object.Run{{First: 0, Count: 1}}
			}
		}},
		{"order that is not there", w.merged, "not found", func(d *blockParts) { d.body.Orders[0] = object.Hash{4} }},
		{"order that is none", w.merged, "malformed", func(d *blockParts) { d.body.Orders[0] = w.ours.Entries }},
		{"order twice", w.merged, "appears twice", func(d *blockParts) { d.body.Orders = append(d.body.Orders, d.body.Orders[0]) }},
		{"tree that is needlessly serial", w.merged, "", func(d *blockParts) { d.tree = dtt.Serial(d.tree.Len()) }},
		{"tree that hides a conflict", w.blockWithConflict(), "in parallel", func(d *blockParts) { d.tree = dtt.Even(2, 2) }},
		{"tree that is too short", w.merged, "differ in length", func(d *blockParts) { d.tree = dtt.Serial(d.tree.Len() - 1) }},
		{"tree that is too long", w.merged, "differ in length", func(d *blockParts) { d.tree = dtt.Serial(d.tree.Len() + 1) }},
		{"cost in a receipt", w.ours, "receipts", func(d *blockParts) { d.receipts.Runs[0].Receipt.Cost++ }},
		{"verdict in a receipt", w.ours, "receipts", func(d *blockParts) { d.receipts.Runs[0].Receipt.Verdict++ }},
		{"events in a receipt", w.ours, "receipts", func(d *blockParts) { d.receipts.Runs[0].Receipt.Events = object.Hash{1} }},
		{"number of receipts", w.ours, "receipts", func(d *blockParts) { d.receipts.Runs[0].Count++ }},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := w.splitBlock(test.of)
			test.do(d)
			err := w.Validate(t.Context(), w.sealParts(d, w.ada))
			if test.says == "" {
				must.Do(t, err)
				return
			}
			wantRefusal(t, err, test.says)
		})
	}
}

// blockWithConflict returns a block of two transactions that write the same field.
func (w *sampleHistory) blockWithConflict() Block {
	return w.commit(w.merged, put("a", num("n", 20)), put("a", num("n", 21)))
}

// These blocks are consistent, but each refused one contains a batch or an order that is not allowed in it.
func TestValidateRejectsForbiddenBatchesAndOrders(t *testing.T) {
	w := newSampleHistory(t)
	head := w.merged
	all := func(b Batch, order uint64) Span { return Span{Batch: b, Order: order, Count: b.Count} }
	direct := func(by Signer, mark Block, change func(*object.Batch)) blockPlan {
		return blockPlan{parent: &head, spans: []Span{all(w.newBatch(by, mark, change, put("new", num("n", 1))), 0)}}
	}
	// ordered returns the plan of a block that takes one of ben's transactions under an order.
	ordered := func(kind object.OrderKind, by Signer, change func(*object.Order)) blockPlan {
		sel := withItems(object.Selection{Batch: w.pickBatch.ID, First: 0, Count: 1})
		order := w.signOrder(head, kind, by, func(o *object.Order) {
			sel(o)
			if change != nil {
				change(o)
			}
		})
		return blockPlan{parent: &head, orders: []object.Hash{order}, spans: []Span{{Batch: w.pickBatch, Order: 1, Count: 1}}}
	}
	with := func(p blockPlan, change func(p *blockPlan)) blockPlan {
		change(&p)
		return p
	}
	for _, test := range []struct {
		name string
		plan blockPlan
		says string
	}{
		{"own work", direct(w.ada, head, nil), ""},
		{"expires later", direct(w.ada, head, func(b *object.Batch) { b.Expiry = head.Height + 1 }), ""},
		{"expired", direct(w.ada, head, func(b *object.Batch) { b.Expiry = head.Height }), "expired"},
		{"scope is here", direct(w.ada, head, func(b *object.Batch) { b.Scope = w.branch }), ""},
		{"scope is elsewhere", direct(w.ada, head, func(b *object.Batch) { b.Scope = object.Hash{1} }), "signed for another branch"},
		{"another lineage", direct(w.ada, head, func(b *object.Batch) { b.Lineage = object.Hash{1} }), "lineage"},
		{
			"critical extension", direct(w.ada, head, func(b *object.Batch) {
				b.Extensions = []object.Extension{{ID: 3, Critical: true}}
			}), "critical extension 3",
		},
		{"extension", direct(w.ada, head, func(b *object.Batch) { b.Extensions = []object.Extension{{ID: 3}} }), ""},
		{"author who may not write", direct(w.ben, head, nil), "no write access"},
		{"author who pretends", direct(Signer{Identity: w.ada.Identity, Private: w.ben.Private}, head, nil), "bad signature"},
		{"mark on another branch", direct(w.ada, w.third, nil), "is not on this branch"},
		{"mark of another height", direct(w.ada, head, func(b *object.Batch) { b.Mark.Height-- }), "signed on"},
		{"mark that is not there", direct(w.ada, head, func(b *object.Batch) { b.Mark.Block = object.Hash{8} }), "signed on"},
		{"mark that is no block", direct(w.ada, head, func(b *object.Batch) { b.Mark.Block = head.Entries }), "signed on"},
		{"chunks that hold less than they say", blockPlan{parent: &head, spans: []Span{all(w.overcountedBatch(), 0)}}, "holds 1"},

		{"pick", ordered(object.OrderPick, w.ada, nil), ""},
		{"order by who may not write", ordered(object.OrderPick, w.ben, nil), "no write access"},
		{"order of who pretends", ordered(object.OrderPick, Signer{Identity: w.ada.Identity, Private: w.ben.Private}, nil), "bad signature"},
		{"order for another branch", ordered(object.OrderPick, w.ada, func(o *object.Order) { o.Branch = object.Hash{1} }), "another branch"},
		{"order for another lineage", ordered(object.OrderPick, w.ada, func(o *object.Order) { o.Lineage = object.Hash{1} }), "lineage"},
		{"order that expired", ordered(object.OrderPick, w.ada, func(o *object.Order) { o.Expiry = head.Height }), "expired"},
		{"order that expires later", ordered(object.OrderPick, w.ada, func(o *object.Order) { o.Expiry = head.Height + 1 }), ""},
		{
			"order marked on another branch", ordered(object.OrderPick, w.ada, func(o *object.Order) {
				o.Mark = object.Mark{Block: w.third.ID, Height: w.third.Height}
			}), "signed on",
		},
		{"order marked in the future", ordered(object.OrderPick, w.ada, func(o *object.Order) { o.Mark.Height += 10 }), "signed on"},
		{
			"order with a critical extension", ordered(object.OrderPick, w.ada, func(o *object.Order) {
				o.Extensions = []object.Extension{{ID: 5, Critical: true}}
			}), "critical extension 5",
		},
		{"order of another mode", ordered(object.OrderPick, w.ada, func(o *object.Order) { o.Mode = object.ModeOurs }), "its merge mode is"},
		{
			"order that names another transaction",
			with(ordered(object.OrderPick, w.ada, nil), func(p *blockPlan) { p.spans[0].First = 1 }), "not covered by the order",
		},
		{"order that names fewer", with(ordered(object.OrderPick, w.ada, nil), func(p *blockPlan) { p.spans[0].Count = 2 }), "not covered by the order"},
		{
			"order that names another batch",
			ordered(object.OrderPick, w.ada, withItems(object.Selection{Batch: w.oursBatch.ID, Count: 1})), "not covered by the order",
		},
		{"pick of what is here", with(ordered(object.OrderPick, w.ada, withItems(object.Selection{Batch: w.theirsBatch.ID, Count: 4})),
			func(p *blockPlan) { p.spans = []Span{{Batch: w.theirsBatch, Order: 1, Count: 1}} }), "already applied on this branch"},
		{"replay of what was never here", ordered(object.OrderReplay, w.ada, nil), "not excluded on this branch"},
		{"drop of what was never here", with(ordered(object.OrderDrop, w.ada, nil), dropAllSpans), "not excluded on this branch"},
		{"replay of what applied", with(ordered(object.OrderReplay, w.ada, withItems(object.Selection{Batch: w.oursBatch.ID, Count: 1})),
			func(p *blockPlan) { p.spans = []Span{{Batch: w.oursBatch, Order: 1, Count: 1}} }), "not excluded on this branch"},
		{"drop of what applied", with(ordered(object.OrderDrop, w.ada, withItems(object.Selection{Batch: w.oursBatch.ID, Count: 1})),
			func(p *blockPlan) { p.spans = []Span{{Batch: w.oursBatch, Order: 1, Count: 1}}; dropAllSpans(p) }), "not excluded on this branch"},
		{"replay of what was excluded", w.planForExcluded(object.OrderReplay), ""},
		{"drop of what was excluded", with(w.planForExcluded(object.OrderDrop), dropAllSpans), ""},
		{"drop that runs it", w.planForExcluded(object.OrderDrop), "without a matching order"},
		{"replay that drops it", with(w.planForExcluded(object.OrderReplay), dropAllSpans), "without a matching order"},
		{"replay twice in a block", with(w.planForExcluded(object.OrderReplay), func(p *blockPlan) { p.spans = append(p.spans, p.spans[0]) }), "included twice"},
		{"dropped without an order", with(direct(w.ada, head, nil), dropAllSpans), "without a matching order"},
		{"inherited by a pick", with(ordered(object.OrderPick, w.ada, nil), func(p *blockPlan) {
			p.spans[0].Decided, p.spans[0].Verdict, p.spans[0].Block = true, object.VerdictExcluded, w.theirs.ID
		}), "inherited without a merge"},
		{"inherited without an order", with(direct(w.ada, head, nil), func(p *blockPlan) {
			p.spans[0].Decided, p.spans[0].Verdict, p.spans[0].Block = true, object.VerdictExcluded, w.theirs.ID
		}), "inherited without a merge"},
		{"taken again", blockPlan{parent: &head, spans: []Span{all(w.oursBatch, 0)}}, "already applied on this branch"},
		{"taken directly by who may not", blockPlan{parent: &head, spans: []Span{all(w.pickBatch, 0)}}, "no write access"},
		{"root with transactions", blockPlan{spans: []Span{all(w.newBatch(w.ada, head, nil, put("new")), 0)}}, "signed on"},
		{"root with an order", blockPlan{orders: []object.Hash{w.signOrder(head, object.OrderMerge, w.ada, withSource(w.third))}}, "signed on"},
	} {
		t.Run(test.name, func(t *testing.T) {
			err := w.Validate(t.Context(), w.makeBlock(test.plan))
			if test.says == "" {
				must.Do(t, err)
				return
			}
			wantRefusal(t, err, test.says)
		})
	}
}

func dropAllSpans(p *blockPlan) {
	for i := range p.spans {
		p.spans[i].Decided, p.spans[i].Verdict = true, object.VerdictDropped
	}
}

// planForExcluded returns the plan of a block with an order of the given kind for the transaction that the
// merge excluded.
func (w *sampleHistory) planForExcluded(kind object.OrderKind) blockPlan {
	return blockPlan{parent: &w.merged,
		orders: []object.Hash{w.signOrder(w.merged, kind, w.ada, withItems(object.Selection{Batch: w.theirsBatch.ID, First: 1, Count: 1}))},
		spans:  []Span{{Batch: w.theirsBatch, Order: 1, First: 1, Count: 1}},
	}
}

// overcountedBatch returns a batch whose chunk holds one transaction fewer than the signed batch says. The
// returned value has the true count, so that a block can be made from it.
func (w *sampleHistory) overcountedBatch() Batch {
	p := NewPendingBatch(w.merged)
	w.addTransactions(p, NewOverlay(w.t.Context(), w.Runtime, w.State(w.merged)), put("boast", num("n", 1)))
	batch := w.signPending(w.ada, w.merged, p, func(b *object.Batch) { b.Count, b.Chunks[0].Count = 2, 2 })
	honest := *batch.Batch
	honest.Count, honest.Chunks = 1, []object.ChunkRef{{Hash: batch.Chunks[0].Hash, Count: 1}}
	return Batch{ID: batch.ID, Batch: &honest}
}

// A merge must take the source's transactions with the source's verdicts, and must take all of them if it
// absorbs the source.
func TestMergesThatDoNotTakeTheirSourceAreRefused(t *testing.T) {
	w := newSampleHistory(t)
	whole := func() blockPlan { return w.mergePlan(w.ours, w.dropped) }
	find := func(p *blockPlan, batch Batch, index uint64) *Span {
		for i := range p.spans {
			if p.spans[i].Batch.ID == batch.ID && p.spans[i].First == index {
				return &p.spans[i]
			}
		}
		t.Fatal("no such span")
		return nil
	}
	for _, test := range []struct {
		name string
		says string
		do   func(p *blockPlan)
	}{
		{"nothing", "", func(*blockPlan) {}},
		{"one left out", "no verdict for transaction", func(p *blockPlan) { p.spans = p.spans[1:] }},
		{"the last left out", "no verdict for transaction", func(p *blockPlan) { p.spans = p.spans[:len(p.spans)-1] }},
		{"a part, absorbing nothing", "", func(p *blockPlan) { p.spans, p.absorbed = p.spans[2:], nil }},
		{"something of elsewhere", "not covered by the order", func(p *blockPlan) {
			p.spans = append(p.spans, Span{Batch: w.pickBatch, Order: 1, Count: 1, Merged: true})
		}},
		{"something decided here", "not covered by the order", func(p *blockPlan) {
			p.spans = append(p.spans, Span{Batch: w.oursBatch, Order: 1, Count: 1, Merged: true})
		}},
		{"one twice", "included twice", func(p *blockPlan) { p.spans = append(p.spans, p.spans[0]) }},
		{"excluded there, run here", "the source had already excluded it", func(p *blockPlan) { find(p, w.thirdBatch, 1).Decided = false }},
		{"dropped there, run here", "dropped on the source", func(p *blockPlan) { find(p, w.thirdBatch, 2).Decided = false }},
		{"excluded there, dropped here", "excluded on the source", func(p *blockPlan) {
			find(p, w.thirdBatch, 1).Verdict = object.VerdictDropped
		}},
		{"dropped there, inherited here", "dropped on the source", func(p *blockPlan) {
			s := find(p, w.thirdBatch, 2)
			s.Verdict, s.Block = object.VerdictExcluded, w.theirs.ID
		}},
		{"applied there, dropped here", "applied on the source", func(p *blockPlan) {
			s := find(p, w.thirdBatch, 0)
			s.Decided, s.Verdict = true, object.VerdictDropped
		}},
		{"another order of transactions", "", func(p *blockPlan) {
			first := p.spans[0]
			p.spans = append(p.spans[1:], first)
		}},
		{"two sources", "already has a merge order", func(p *blockPlan) {
			p.orders = append(p.orders, w.signOrder(w.ours, object.OrderMerge, w.ada, withSource(w.third)))
		}},
		{"source that is not there", "not found", func(p *blockPlan) {
			p.absorbed, p.orders = nil, []object.Hash{w.signOrder(w.ours, object.OrderMerge, w.ada, withSource(Block{ID: object.Hash{6}}))}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := whole()
			test.do(&p)
			err := w.Validate(t.Context(), w.makeBlock(p))
			if test.says == "" {
				must.Do(t, err)
				return
			}
			wantRefusal(t, err, test.says)
		})
	}
}

func TestMarksHaveAWindow(t *testing.T) {
	for _, test := range []struct {
		mark, height uint64
		old          bool
	}{{0, 1, false}, {0, markWindow, false}, {0, markWindow + 1, true}, {7, markWindow + 7, false}, {7, markWindow + 8, true}, {9, 3, false}} {
		if got := MarkTooOld(test.mark, test.height); got != test.old {
			t.Errorf("mark %d at height %d: %v", test.mark, test.height, got)
		}
	}
	w := newSampleHistory(t)
	far := *w.merged.Header
	far.Height += markWindow
	var head Block
	w.write(func(sw store.Writer) { head = w.sealHeader(sw, &far, w.ada) })
	batch := w.newBatch(w.ada, w.root, nil, put("new", num("n", 1)))
	wantRefusal(t, w.Validate(t.Context(), w.makeBlock(blockPlan{parent: &head, spans: []Span{{Batch: batch, Count: 1}}})), "too old")
	order := w.signOrder(w.root, object.OrderMerge, w.ada, withSource(w.third))
	wantRefusal(t, w.Validate(t.Context(), w.makeBlock(blockPlan{parent: &head, orders: []object.Hash{order}})), "too old")
	// The mark of a batch that enters under an order may be of any age.
	picked := w.signOrder(head, object.OrderPick, w.ada, withItems(object.Selection{Batch: batch.ID, Count: 1}))
	must.Do(t, w.Validate(t.Context(),
		w.makeBlock(blockPlan{parent: &head, orders: []object.Hash{picked}, spans: []Span{{Batch: batch, Order: 1, Count: 1}}})))
}

// The modes "ours" and "theirs" change only the reason that a block records for a conflict.
func TestModesOfMerges(t *testing.T) {
	for mode, want := range map[object.Mode]object.Reason{
		object.ModeExclude: object.ReasonFieldChanged, object.ModeOurs: object.ReasonOurs, object.ModeTheirs: object.ReasonSuperseded,
	} {
		w := newSampleHistory(t)
		pool := NewPendingBatch(w.base)
		builder := table.NewBuilder(pool.Open)
		must.Do(t, builder.Add(&table.Op{
			Code: table.Append, Table: "t", Tuple: rowkey.Append(nil, rowkey.Text("a")), Fields: []table.Arg{{Name: "n", Value: []byte{1}}},
		}))
		pool.Open.Add(&object.Transaction{Payload: builder.AppendPayload(nil)})
		odd := w.signPending(w.ben, w.base, pool, nil)
		p := blockPlan{parent: &w.ours, mode: mode,
			spans: []Span{{Batch: w.pickBatch, Order: 1, First: 2, Count: 1, Mode: mode}, {Batch: odd, Order: 1, Count: 1, Mode: mode}},
			orders: []object.Hash{w.signOrder(w.ours, object.OrderPick, w.ada, func(o *object.Order) {
				o.Mode, o.Items = mode, []object.Selection{{Batch: w.pickBatch.ID, First: 2, Count: 1}, {Batch: odd.ID, Count: 1}}
			})}}
		block := w.makeBlock(p)
		must.Do(t, w.Validate(t.Context(), block))
		body := w.splitBlock(block).body
		if got := body.Entries[0].Excluded[0].Reason; got != want {
			t.Errorf("%s: reason is %s", mode, got)
		}
		if got := body.Entries[1].Excluded[0].Reason; got != object.ReasonType {
			t.Errorf("%s: what fits nowhere is excluded as %s", mode, got)
		}
	}
}
