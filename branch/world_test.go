package branch

import (
	"context"
	"slices"
	"testing"

	"aergo/branch/runset"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
)

// blockParts holds the decoded records of a block, so that a test can change them and seal them again.
type blockParts struct {
	header   object.Header
	body     object.Body
	tree     dtt.Tree
	receipts object.Receipts
}

// splitBlock decodes the records of a block. Changing the result does not affect the block.
func (b *testLedger) splitBlock(block Block) *blockParts {
	b.t.Helper()
	body, err := b.Body(b.t.Context(), block)
	must.Do(b.t, err)
	tree, err := b.Tree(b.t.Context(), block)
	must.Do(b.t, err)
	data, err := object.Join(b.t.Context(), b.Objects, block.Receipts, object.MaxLargeBytes)
	must.Do(b.t, err)
	receipts, err := object.DecodeReceipts(data)
	must.Do(b.t, err)
	header, err := object.DecodeHeader(block.Encode())
	must.Do(b.t, err)
	return &blockParts{*header, *body, tree, *receipts}
}

// sealParts encodes and stores the parts of a block, and seals its header. It validates nothing.
func (b *testLedger) sealParts(d *blockParts, by Signer) (block Block) {
	b.t.Helper()
	b.write(func(w store.Writer) {
		var err error
		d.header.Entries, err = putLarge(w, object.KindBody, d.body.Encode())
		must.Do(b.t, err)
		d.header.Tree, err = putLarge(w, object.KindTree, d.tree.Append(nil))
		must.Do(b.t, err)
		d.header.Receipts, err = putLarge(w, object.KindReceipts, d.receipts.Encode())
		must.Do(b.t, err)
		block = b.sealHeader(w, &d.header, by)
	})
	return block
}

func (b *testLedger) sealHeader(w store.Writer, h *object.Header, by Signer) Block {
	b.t.Helper()
	id := object.Sum(h.Encode())
	sig := by.Private.Sign(key.DomainBlock, b.Directory.Lineage, id)
	must.Do(b.t, w.PutSealed(object.KindHeader, id, h.Encode(), sig[:]))
	return Block{ID: id, Header: h}
}

// blockPlan describes a block to be made of spans, which need not be allowed.
type blockPlan struct {
	parent   *Block
	branch   object.Hash // zero means the test ledger's branch
	absorbed *Block
	mode     object.Mode
	orders   []object.Hash
	spans    []Span
}

// makeBlock executes and seals a plan. The block's roots, verdicts and receipts are consistent.
func (b *testLedger) makeBlock(p blockPlan) (block Block) {
	b.t.Helper()
	b.write(func(w store.Writer) {
		x := b.NewExecutor(w, NextBlock{Parent: p.parent, Absorbed: p.absorbed, Now: b.tick()})
		must.Do(b.t, SettleSpans(b.t.Context(), Chain{Objects: w}, b.Runtime, x.State(), p.spans, 2))
		must.Do(b.t, x.Propose(b.t.Context(), p.spans))
		if p.branch.IsZero() {
			p.branch = b.branch
		}
		var err error
		block, err = b.Seal(b.t.Context(), w, Draft{
			Branch: p.branch, Mode: p.mode, Orders: p.orders, Run: x,
		}, b.ada)
		must.Do(b.t, err)
	})
	return block
}

// signOrder signs and stores an order for a child of head. If change is not nil, it alters the order first.
func (b *testLedger) signOrder(head Block, kind object.OrderKind, by Signer, change func(*object.Order)) (id object.Hash) {
	b.t.Helper()
	o := &object.Order{
		Lineage: b.Directory.Lineage, Kind: kind, Branch: b.branch, TimeMillis: b.tick(),
		Mark: object.Mark{Block: head.ID, Height: head.Height},
	}
	if change != nil {
		change(o)
	}
	b.write(func(w store.Writer) {
		var err error
		id, err = PutOrder(w, o, by)
		must.Do(b.t, err)
	})
	return id
}

func withSource(source Block) func(*object.Order) {
	return func(o *object.Order) { o.Source = source.ID }
}

func withItems(selections ...object.Selection) func(*object.Order) {
	return func(o *object.Order) { o.Items = selections }
}

// mergeSpans returns the spans that a merge takes. It finds them naively, one transaction at a time, by
// walking back along the source's chain.
func (b *testLedger) mergeSpans(target, source Block) []Span {
	b.t.Helper()
	type tx struct {
		batch object.Hash
		index uint64
	}
	open := map[tx]bool{}
	must.Do(b.t, EachMissing(b.t.Context(), b.Verdicts(target), b.Verdicts(source), func(e BatchVerdicts) error {
		for _, run := range e.Runs {
			for i := range run.Count {
				open[tx{e.Batch, run.First + i}] = true
			}
		}
		return nil
	}))
	var spans []Span
	for at := source; len(open) > 0; {
		body, err := b.Body(b.t.Context(), at)
		must.Do(b.t, err)
		var here []Span
		for i := range body.Entries {
			e := &body.Entries[i]
			batch, err := b.Batch(b.t.Context(), e.Batch)
			must.Do(b.t, err)
			for _, run := range e.Runs {
				for index := run.First; index < run.First+run.Count; index++ {
					if !open[tx{e.Batch, index}] {
						continue
					}
					delete(open, tx{e.Batch, index})
					s := Span{Batch: batch, Order: 1, First: index, Count: 1, Merged: true}
					s.Decided = !run.Verdict.Applied()
					if s.Decided {
						s.Verdict = run.Verdict
					}
					for _, x := range e.Excluded {
						if x.Index == index && s.Decided {
							s.Block = at.ID
							if x.Reason == object.ReasonInherited {
								s.Block = x.Block
							}
						}
					}
					here = append(here, s)
				}
			}
		}
		spans = append(here, spans...)
		if at.Parent.IsZero() {
			break
		}
		at, err = b.Block(b.t.Context(), at.Parent)
		must.Do(b.t, err)
	}
	return spans
}

// mergePlan returns the plan of a block that merges source into target.
func (b *testLedger) mergePlan(target, source Block) blockPlan {
	b.t.Helper()
	return blockPlan{
		parent: &target, absorbed: &source, orders: []object.Hash{b.signOrder(target, object.OrderMerge, b.ada, withSource(source))},
		spans: b.mergeSpans(target, source),
	}
}

// sampleHistory is a small history with a merge, an exclusion, an inherited exclusion and a drop:
//
//	root - base - ours ------------ merged     the test ledger's branch
//	         \__ theirs - dropped __/          merges third, then drops a transaction
//	         \__ third _/
type sampleHistory struct {
	*testLedger
	ben                Signer // has no write access
	base, ours, merged Block
	third, theirs      Block
	dropped            Block
	oursBatch          Batch
	thirdBatch         Batch // on theirs, 0 is applied and 1 and 2 are excluded; 2 is then dropped
	theirsBatch        Batch // applied on theirs; the merge excludes 1
	pickBatch          Batch // by ben, and in no block
}

func newSampleHistory(t testing.TB) *sampleHistory {
	w := &sampleHistory{testLedger: newTestLedger(t, 2), ben: person("ben")}
	w.base = w.commit(w.root, put("a", num("n", 1)), put("b", num("n", 1)), put("c", num("n", 1)), put("d", num("n", 1)))
	feature, third := object.Hash{1}, object.Hash{2}
	w.ours, w.oursBatch = w.commitOn(w.branch, w.base, w.ada, put("a", num("n", 5)), put("mine", num("n", 5)))
	w.third, w.thirdBatch = w.commitOn(third, w.base, w.ben, put("three", num("n", 3)), put("b", num("n", 3)), put("c", num("n", 3)))
	var theirs Block
	theirs, w.theirsBatch = w.commitOn(feature, w.base, w.ada,
		put("b", num("n", 7)), put("a", num("n", 7)), put("c", num("n", 7)), put("d", num("n", 7)))
	p := w.mergePlan(theirs, w.third)
	p.branch, p.orders = feature, []object.Hash{
		w.signOrder(theirs, object.OrderMerge, w.ada, func(o *object.Order) { o.Source, o.Branch = w.third.ID, feature }),
	}
	w.theirs = w.makeBlock(p)
	w.dropped = w.makeBlock(blockPlan{parent: &w.theirs, branch: feature,
		orders: []object.Hash{w.signOrder(w.theirs, object.OrderDrop, w.ada, func(o *object.Order) {
			o.Branch, o.Items = feature, []object.Selection{{Batch: w.thirdBatch.ID, First: 2, Count: 1}}
		})},
		spans: []Span{{Batch: w.thirdBatch, Order: 1, First: 2, Count: 1, Decided: true, Verdict: object.VerdictDropped}},
	})
	w.merged = w.makeBlock(w.mergePlan(w.ours, w.dropped))
	w.pickBatch = w.newBatch(w.ben, w.base, nil, put("p", num("n", 1)), put("q", num("n", 1)), put("a", num("n", 2)), put("p", num("n", 2)))
	return w
}

func TestValidateAcceptsSampleHistory(t *testing.T) {
	w := newSampleHistory(t)
	for _, block := range []Block{w.root, w.base, w.ours, w.third, w.theirs, w.dropped, w.merged} {
		must.Do(t, w.Validate(context.Background(), block))
	}
	var got []object.Exclusion
	body := w.splitBlock(w.merged).body
	for _, e := range body.Entries {
		got = append(got, e.Excluded...)
	}
	if len(got) != 2 || got[0].Reason != object.ReasonFieldChanged || got[1].Reason != object.ReasonInherited || got[1].Block != w.theirs.ID {
		t.Errorf("excluded are %+v", got)
	}
	if !slices.Contains(verdicts(body.Entries), object.VerdictDropped) {
		t.Error("nothing is dropped")
	}
	pick := w.makeBlock(blockPlan{parent: &w.merged,
		orders: []object.Hash{w.signOrder(w.merged, object.OrderPick, w.ada,
			withItems(object.Selection{Batch: w.pickBatch.ID, First: 0, Count: 4}))},
		spans: []Span{{Batch: w.pickBatch, Order: 1, Count: 4}},
	})
	must.Do(t, w.Validate(t.Context(), pick))
	w.checkReplay(t, pick)
}

// checkReplay resets the row that was in conflict, and then replays the transactions that the merge and the
// pick excluded.
func (w *sampleHistory) checkReplay(t *testing.T, head Block) {
	t.Helper()
	way := w.commit(head, put("a", num("n", 1)))
	again := w.makeBlock(blockPlan{parent: &way,
		orders: []object.Hash{w.signOrder(way, object.OrderReplay, w.ada, withItems(
			object.Selection{Batch: w.pickBatch.ID, First: 2, Count: 1}, object.Selection{Batch: w.theirsBatch.ID, First: 1, Count: 1}))},
		spans: []Span{{Batch: w.pickBatch, Order: 1, First: 2, Count: 1}, {Batch: w.theirsBatch, Order: 1, First: 1, Count: 1}},
	})
	must.Do(t, w.Validate(t.Context(), again))
	if n, _ := w.field(again, "a", "n"); n != 2 {
		t.Errorf("a is %d after the replay", n)
	}
	for batch, want := range map[*Batch]object.Verdict{&w.pickBatch: object.VerdictApplied, &w.theirsBatch: object.VerdictExcluded} {
		runs, err := w.Verdicts(again).Runs(t.Context(), batch.Mark.Height, batch.ID)
		must.Do(t, err)
		index := uint64(2)
		if batch == &w.theirsBatch {
			index = 1
		}
		if v, ok := runset.VerdictOf(runs, index); !ok || v != want {
			t.Errorf("the account says %v of %s.%d", v, batch.ID.Short(), index)
		}
	}
	forced := w.commit(again, singleOp(table.Put, "a", table.Force, num("n", 9)))
	must.Do(t, w.Validate(t.Context(), forced))
}
