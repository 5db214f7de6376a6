package hostile

import (
	"cmp"
	"context"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/dtt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// forger has a copy of an honest repository and its owner's key, so its blocks are correctly sealed unless
// the seal itself is the forgery. The blocks that it makes need only be well encoded.
type forger struct {
	*branch.Ledger
	t                 testing.TB
	w                 *world
	mem               *memstore.Memory
	refs              repo.RemoteRefs // the honest repository's refs
	ada, bob, mallory branch.Signer
	branch            object.Hash
	head              branch.Block // the head of the honest repository's master

	// seals overrides the seals of single objects, and withheld lists the objects that the source claims not
	// to have.
	seals    map[object.Hash][]byte
	withheld map[object.Hash]bool

	scopedBatch *branch.Batch // the cached result of scoped
}

func newForger(w *world, name string) *forger {
	w.T.Helper()
	ctx := w.T.Context()
	f := &forger{
		t: w.T, w: w, mem: memstore.New(), ada: repotest.Signer("ada"), bob: repotest.Signer("bob"), mallory: repotest.Signer("mallory"),
		seals: map[object.Hash][]byte{}, withheld: map[object.Hash]bool{},
	}
	f.write(func(to store.Writer) { repotest.CopyObjects(w.T, w.Paths[name], to) })
	var err error
	f.refs, err = w.repos[name].Offer(ctx)
	must.Do(w.T, err)
	f.Ledger = repotest.Ledger(w.T, w.repos[name], f.mem)
	at := slices.IndexFunc(f.refs.Branches, func(b ref.Branch) bool { return b.Name == "master" })
	f.branch = f.refs.Branches[at].ID
	f.head, err = f.Block(ctx, f.refs.Branches[at].Head)
	must.Do(w.T, err)
	f.Edition, err = branch.EditionOf(f.head)
	must.Do(w.T, err)
	return f
}

// write calls fn with a writer to the forger's store, and commits the writer.
func (f *forger) write(fn func(w store.Writer)) {
	f.t.Helper()
	w, err := f.mem.Begin(context.Background())
	must.Do(f.t, err)
	defer func() { _ = w.Rollback() }()
	fn(w)
	must.Do(f.t, w.Commit(context.Background()))
}

func (f *forger) tick() uint64 { return uint64(f.w.Opts.Clock().UnixMilli()) }

// source serves the forger's objects, with its false seals and without its withheld objects.
type source struct{ f *forger }

// Get implements repo.Source.
func (s source) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if s.f.withheld[h] {
		return nil, store.ErrNotFound
	}
	return s.f.mem.Get(ctx, h)
}

// Seal implements repo.Source.
func (s source) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	if seal, lie := s.f.seals[h]; lie {
		return seal, nil
	}
	return s.f.mem.Seal(ctx, h)
}

// offer is a repository that advertises a forged head for master, and optionally forged tags, to clients that
// fetch.
type offer struct {
	transfer.Repository
	f    *forger
	head object.Hash
	tags []ref.Tag
}

func (o offer) Objects() repo.Source { return source{o.f} }

func (o offer) Refs(context.Context) (repo.RemoteRefs, error) {
	refs := o.f.refs
	refs.Branches = slices.Clone(refs.Branches)
	for i := range refs.Branches {
		if refs.Branches[i].Name == "master" {
			refs.Branches[i].Head = o.head
		}
	}
	refs.Tags = append(slices.Clone(refs.Tags), o.tags...)
	return refs, nil
}

// draft is a disassembled block, which a test alters and seals again.
type draft struct {
	header   object.Header
	body     object.Body
	tree     dtt.Tree
	receipts object.Receipts
}

func (f *forger) disassemble(block branch.Block) *draft {
	f.t.Helper()
	ctx := f.t.Context()
	body, err := f.Body(ctx, block)
	must.Do(f.t, err)
	tree, err := f.Tree(ctx, block)
	must.Do(f.t, err)
	data, err := object.Join(ctx, f.Objects, block.Receipts, object.MaxLargeBytes)
	must.Do(f.t, err)
	receipts, err := object.DecodeReceipts(data)
	must.Do(f.t, err)
	header, err := object.DecodeHeader(block.Encode())
	must.Do(f.t, err)
	return &draft{*header, *body, tree, *receipts}
}

// put stores a record of any size, split into pieces if necessary, and returns its hash.
func (f *forger) put(w store.Writer, kind object.Kind, data []byte) object.Hash {
	f.t.Helper()
	pieces, err := object.Split(kind, data)
	must.Do(f.t, err)
	for _, p := range pieces {
		must.Do(f.t, w.Put(p.Kind, p.Hash, p.Data))
	}
	return pieces[len(pieces)-1].Hash
}

// record stores data as an object of the given kind without validating it, and returns its hash.
func (f *forger) record(kind object.Kind, data []byte) object.Hash {
	f.t.Helper()
	id := object.Sum(data)
	f.write(func(w store.Writer) { must.Do(f.t, w.Put(kind, id, data)) })
	return id
}

// seal stores the parts of a draft, and seals its header.
func (f *forger) seal(d *draft, by branch.Signer) branch.Block {
	f.t.Helper()
	f.write(func(w store.Writer) {
		d.header.Entries = f.put(w, object.KindBody, d.body.Encode())
		d.header.Tree = f.put(w, object.KindTree, d.tree.Append(nil))
		d.header.Receipts = f.put(w, object.KindReceipts, d.receipts.Encode())
	})
	return f.sealHeader(&d.header, by)
}

func (f *forger) sealHeader(h *object.Header, by branch.Signer) branch.Block {
	f.t.Helper()
	id := object.Sum(h.Encode())
	sig := by.Private.Sign(key.DomainBlock, f.Directory.Lineage, id)
	f.write(func(w store.Writer) { must.Do(f.t, w.PutSealed(object.KindHeader, id, h.Encode(), sig[:])) })
	return branch.Block{ID: id, Header: h}
}

// alterHeader returns the id of a copy of a block whose header is changed and sealed again by the owner.
func (f *forger) alterHeader(of branch.Block, change func(h *object.Header)) object.Hash {
	f.t.Helper()
	d := f.disassemble(of)
	change(&d.header)
	return f.sealHeader(&d.header, f.ada).ID
}

// alterBody returns the id of a copy of a block whose body, tree or receipts are changed, sealed again by the
// owner.
func (f *forger) alterBody(of branch.Block, change func(d *draft)) object.Hash {
	f.t.Helper()
	d := f.disassemble(of)
	change(d)
	return f.seal(d, f.ada).ID
}

// plan describes a block to build from spans. The block need not be valid.
type plan struct {
	parent   branch.Block
	branch   object.Hash // zero means master
	absorbed *branch.Block
	mode     object.Mode
	orders   []object.Hash
	spans    []branch.Span
	found    *branch.Reconciliation // if nil and absorbed is set, the merger computes it
}

// reconcile runs the merger of the repository's edition on the two sides.
func (f *forger) reconcile(m branch.Sides) *branch.Reconciliation {
	f.t.Helper()
	m.Nodes, m.Directory = f.mem, f.Directory
	found, err := f.Reconcile(f.t.Context(), f.Edition, m)
	must.Do(f.t, err)
	return found
}

// setExtension adds e to a header, replacing any extension with the same id.
func setExtension(b *object.Header, e object.Extension) {
	all := slices.DeleteFunc(slices.Clone(b.Extensions), func(x object.Extension) bool { return x.ID == e.ID })
	b.Extensions = append(all, e)
	slices.SortFunc(b.Extensions, func(x, y object.Extension) int { return cmp.Compare(x.ID, y.ID) })
}

// make executes and seals a plan. The block's body, receipts and roots are consistent with each other.
func (f *forger) make(p plan) (block branch.Block) {
	f.t.Helper()
	ctx := f.t.Context()
	if p.branch.IsZero() {
		p.branch = f.branch
	}
	f.write(func(w store.Writer) {
		x := f.NewExecutor(w, branch.NextBlock{Parent: &p.parent, Absorbed: p.absorbed, Now: f.tick()})
		var err error
		if p.absorbed != nil && p.found == nil {
			p.found = f.reconcile(branch.Sides{Target: p.parent, Source: *p.absorbed, Mode: p.mode, Spans: p.spans})
		}
		var extensions []object.Extension
		if p.found != nil {
			x.SetReconciliation(p.found)
			extensions = p.found.Extensions()
		}
		must.Do(f.t, x.Propose(ctx, p.spans))
		block, err = f.Seal(ctx, w, branch.Draft{
			Branch: p.branch, Mode: p.mode, Orders: p.orders, Run: x,
			Extensions: extensions,
		}, f.ada)
		must.Do(f.t, err)
	})
	return block
}

// pending returns an unsigned batch of the transactions, prepared against the state of head.
func (f *forger) pending(head branch.Block, transactions ...[]table.Spec) *branch.PendingBatch {
	f.t.Helper()
	p := branch.NewPendingBatch(head)
	overlay := branch.NewOverlay(f.t.Context(), f.Runtime, f.State(head))
	author := table.NewAuthor(p.Open)
	for _, specs := range transactions {
		payload, err := author.AppendPayload(nil, overlay, specs)
		must.Do(f.t, err)
		tx := object.Transaction{Payload: payload}
		if _, x, err := overlay.Try(&tx, f.Runtime.Prepare(p.Open.Names())); err != nil || x != nil {
			f.t.Fatalf("transaction is excluded as %v, %v", x, err)
		}
		p.Open.Add(&tx)
	}
	return p
}

// batch signs transactions as a batch that is in no block yet. change, if not nil, alters the batch before it
// is signed.
func (f *forger) batch(by branch.Signer, mark branch.Block, change func(*object.Batch), transactions ...[]table.Spec) (batch branch.Batch) {
	f.t.Helper()
	p := f.pending(mark, transactions...)
	f.write(func(w store.Writer) {
		must.Do(f.t, p.CloseChunk(w, true))
		record := &object.Batch{
			Lineage: f.Directory.Lineage, TimeMillis: f.tick(), Mark: object.Mark{Block: mark.ID, Height: mark.Height},
			Count: p.Count(), Chunks: p.Closed,
		}
		if change != nil {
			change(record)
		}
		var err error
		batch, err = branch.PutBatch(w, record, by)
		must.Do(f.t, err)
	})
	return batch
}

// commit adds a valid block with an author's transactions to the branch with the id on.
func (f *forger) commit(
	on object.Hash, head branch.Block, author branch.Signer, transactions ...[]table.Spec,
) (block branch.Block, batch branch.Batch) {
	f.t.Helper()
	p := f.pending(head, transactions...)
	f.write(func(w store.Writer) {
		var err error
		block, batch, err = f.Commit(f.t.Context(), w, p, branch.CommitRequest{
			Branch: on, Head: head, Author: author, Sealer: f.ada, Message: "work", Authored: f.tick(), Now: f.tick(),
		})
		must.Do(f.t, err)
	})
	return block, batch
}

// order signs an order for a block on head.
func (f *forger) order(head branch.Block, kind object.OrderKind, by branch.Signer, change func(*object.Order)) (id object.Hash) {
	f.t.Helper()
	o := &object.Order{
		Lineage: f.Directory.Lineage, Kind: kind, Branch: f.branch, TimeMillis: f.tick(), Mark: object.Mark{Block: head.ID, Height: head.Height},
	}
	if change != nil {
		change(o)
	}
	f.write(func(w store.Writer) {
		var err error
		id, err = branch.PutOrder(w, o, by)
		must.Do(f.t, err)
	})
	return id
}

func from(of branch.Block) func(*object.Order) {
	return func(o *object.Order) { o.Source = of.ID }
}

func items(selections ...object.Selection) func(*object.Order) {
	return func(o *object.Order) { o.Items = selections }
}

func set(k string, n uint64) []table.Spec {
	return []table.Spec{
		{Code: table.Put, Table: "t", Key: []rowkey.Component{rowkey.Text(k)}, Fields: []value.Field{{Name: "n", Enc: value.AppendUint(nil, n)}}},
	}
}

// mergeSpans returns the spans that a merge of from into target includes: one for each transaction that the
// source has decided and the target has not, in the order of the source's chain.
func (f *forger) mergeSpans(target, from branch.Block) []branch.Span {
	f.t.Helper()
	ctx := f.t.Context()
	open := map[object.Hash]map[uint64]bool{}
	must.Do(f.t, branch.EachMissing(ctx, f.Verdicts(target), f.Verdicts(from), func(e branch.BatchVerdicts) error {
		open[e.Batch] = map[uint64]bool{}
		for _, run := range e.Runs {
			for i := range run.Count {
				open[e.Batch][run.First+i] = true
			}
		}
		return nil
	}))
	var spans []branch.Span
	for at := from; !at.Parent.IsZero(); {
		body, err := f.Body(ctx, at)
		must.Do(f.t, err)
		var here []branch.Span
		for i := range body.Entries {
			here = append(here, f.spansOf(at, &body.Entries[i], open)...)
		}
		spans = append(here, spans...)
		at, err = f.Block(ctx, at.Parent)
		must.Do(f.t, err)
	}
	return spans
}

// spansOf returns a span for each transaction of e that is listed in open, and removes these transactions
// from open.
func (f *forger) spansOf(at branch.Block, e *object.Entry, open map[object.Hash]map[uint64]bool) (spans []branch.Span) {
	f.t.Helper()
	batch, err := f.Batch(f.t.Context(), e.Batch)
	must.Do(f.t, err)
	for _, run := range e.Runs {
		for index := run.First; index < run.First+run.Count; index++ {
			if !open[e.Batch][index] {
				continue
			}
			delete(open[e.Batch], index)
			s := branch.Span{Batch: batch, Order: 1, First: index, Count: 1, Merged: true}
			if !run.Verdict.Applied() {
				s.Decided, s.Verdict = true, run.Verdict
			}
			for _, x := range e.Excluded {
				if x.Index == index && s.Decided {
					s.Block = at.ID
					if x.Reason == object.ReasonInherited {
						s.Block = x.Block
					}
				}
			}
			spans = append(spans, s)
		}
	}
	return spans
}

// mergePlan returns the plan for a valid merge of the block of into target, on master.
func (f *forger) mergePlan(target, of branch.Block) plan {
	f.t.Helper()
	p := plan{parent: target, absorbed: &of, orders: []object.Hash{f.order(target, object.OrderMerge, f.ada, from(of))}}
	if !editions.Of(f.Edition).CellMerge {
		p.spans = f.mergeSpans(target, of)
		return p
	}
	p.found = f.reconcile(branch.Sides{Target: target, Source: of})
	p.spans = p.found.Spans
	return p
}

// history is a valid history on top of the honest head, with one example of each kind of block and verdict.
// The branch feature (theirs) merges a third branch, drops one transaction, and is then merged into master:
//
//	head - ours ------------ merged
//	    \__ theirs - dropped __/
//	    \__ third _/
type history struct {
	ours, third, theirs, dropped, merged branch.Block
	oursBatch                            branch.Batch
	thirdBatch                           branch.Batch // 0 applied, 1 and 2 excluded on theirs; 2 dropped there
	theirsBatch                          branch.Batch // transaction 1 is excluded by the merge
	pickBatch                            branch.Batch // signed by bob, and in no block
}

func (f *forger) history() *history {
	f.t.Helper()
	h := &history{}
	feature, third := object.Hash{1}, object.Hash{2}
	h.ours, h.oursBatch = f.commit(f.branch, f.head, f.ada, set("a", 5), set("mine", 5))
	h.third, h.thirdBatch = f.commit(third, f.head, f.bob, set("three", 3), set("b", 3), set("c", 3))
	theirs, theirsBatch := f.commit(feature, f.head, f.ada, set("b", 7), set("a", 7), set("c", 7), set("d", 7))
	p := f.mergePlan(theirs, h.third)
	p.branch, p.orders = feature, []object.Hash{
		f.order(theirs, object.OrderMerge, f.ada, func(o *object.Order) { o.Source, o.Branch = h.third.ID, feature }),
	}
	h.theirsBatch, h.theirs = theirsBatch, f.make(p)
	h.dropped = f.make(plan{
		parent: h.theirs, branch: feature,
		orders: []object.Hash{f.order(h.theirs, object.OrderDrop, f.ada, func(o *object.Order) {
			o.Branch, o.Items = feature, []object.Selection{{Batch: h.thirdBatch.ID, First: 2, Count: 1}}
		})},
		spans: []branch.Span{{Batch: h.thirdBatch, Order: 1, First: 2, Count: 1, Decided: true, Verdict: object.VerdictDropped}},
	})
	h.merged = f.make(f.mergePlan(h.ours, h.dropped))
	h.pickBatch = f.batch(f.bob, f.head, nil, set("p", 1), set("q", 1), set("a", 2), set("p", 2))
	return h
}
