package branch

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"aergo/branch/ancestry"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// wantFault checks that err has the given fault, and that its message contains says. The empty fault means
// that err must be nil.
func wantFault(t *testing.T, name string, err error, fault Fault, says string) {
	t.Helper()
	switch {
	case fault == "" && err != nil:
		t.Errorf("%s: %v", name, err)
	case fault != "" && (FaultOf(err) != fault || !strings.Contains(err.Error(), says)):
		t.Errorf("%s: error is %v with fault %q, want fault %q and %q", name, err, string(FaultOf(err)), string(fault), says)
	}
}

// faultCase describes a block, and the fault and message with which validation must refuse it.
type faultCase struct {
	name    string
	block   Block
	fault   Fault
	message string
}

func (b *testLedger) validateCases(t *testing.T, cases []faultCase) {
	t.Helper()
	for _, c := range cases {
		wantFault(t, c.name, b.Validate(t.Context(), c.block), c.fault, c.message)
	}
}

// altered returns a changed copy of a block, sealed by ada.
func (b *testLedger) altered(block Block, change func(*blockParts)) Block {
	b.t.Helper()
	d := b.splitBlock(block)
	change(d)
	return b.sealParts(d, b.ada)
}

// newDirectory writes the genesis of a Directory that forks upstream. If upstream is nil, the Directory
// begins a new lineage.
func (b *testLedger) newDirectory(owner Signer, upstream *directory.Directory) (genesis Block, d *directory.Directory) {
	b.t.Helper()
	b.write(func(w store.Writer) {
		var err error
		genesis, err = PutGenesis(w, owner, [directory.NonceSize]byte{2}, b.tick(), upstream)
		must.Do(b.t, err)
		d, err = directory.Load(b.t.Context(), w, genesis.ID)
		must.Do(b.t, err)
	})
	return genesis, d
}

func TestBranchesAndDirectoriesDoNotMix(t *testing.T) {
	w := newDirectoryLedger(t)
	genesis := w.head
	change := w.commitChanges(w.add(w.ben))
	order := w.signOrder(genesis, object.OrderMerge, w.ada, func(o *object.Order) { o.Source, o.Branch = w.root.ID, object.Hash{} })
	stranger, _ := w.newDirectory(w.ada, nil)
	work := w.commit(w.root, put("a", num("n", 1)))

	w.validateCases(t, []faultCase{
		{"block of a branch", work, "", ""},
		{"block of the Directory", change, "", ""},
		{"branch absorbs the Directory", w.altered(work, func(d *blockParts) { d.header.Absorbed = genesis.ID }), FaultAbsorbedDirectory, ""},
		{"branch follows the Directory", w.altered(work, func(d *blockParts) { d.header.Parent = genesis.ID }), FaultParent, ""},
		{"Directory with an order", w.altered(change, func(d *blockParts) { d.body.Orders = []object.Hash{order} }), FaultOrderDirectory, ""},
		{"Directory names other delegates", w.altered(change, func(d *blockParts) { d.header.Delegates = object.Hash{9} }), FaultDelegates, ""},
		{"Directory of another lineage", w.altered(change, func(d *blockParts) {
			d.header.Parent, d.header.Directory = stranger.ID, stranger.ID
		}), FaultLineage, "its Directory has lineage"},
	})
}

func TestOnlyAClonesDirectoryFollowsItsUpstream(t *testing.T) {
	w := newDirectoryLedger(t)
	upstream := w.head
	sibling, _ := w.newDirectory(w.ben, w.Directory)
	w.head, w.Directory = w.newDirectory(w.ada, w.Directory)
	follow := func(edition uint64, source Block) (block Block) {
		w.Edition = edition
		w.write(func(s store.Writer) {
			var err error
			block, err = w.FollowDirectory(t.Context(), s, w.head, source, w.tick(), w.ada)
			must.Do(t, err)
		})
		return block
	}

	w.validateCases(t, []faultCase{
		{"upstream", follow(editions.Edition2, upstream), "", ""},
		{"another clone", follow(editions.Edition2, sibling), FaultDirectoryForm, "can only merge the Directory that it was cloned from"},
		{"in edition 1", follow(editions.Edition1, upstream), FaultDirectoryForm, "can only merge the Directory that it was cloned from"},
	})
}

func TestSizeOfADirectoryBlockIsCheckedEarly(t *testing.T) {
	w, cleo := newNetwork(t)
	scoped := func(b *object.Batch) { b.Scope = w.Directory.Genesis }
	specs, err := w.Directory.Specs(directory.Change{Vote: &directory.Vote{Name: "cleo", Stake: 5, For: "ben"}})
	must.Do(t, err)
	vote := w.newBatch(cleo, w.head, scoped, specs...)
	wantFault(t, "one vote", w.CheckDirectory(t.Context(), w.scratch(), w.head, vote, w.tick()), "", "")

	// The chunks do not hold this many transactions, so the batch must be refused before they are read.
	long := w.newBatch(cleo, w.head, func(b *object.Batch) {
		scoped(b)
		b.Count, b.Chunks[0].Count = MaxDirectoryTransactions+1, MaxDirectoryTransactions+1
	}, specs...)
	wantFault(t, "submitted", w.CheckDirectory(t.Context(), w.scratch(), w.head, long, w.tick()), FaultDirectorySize, "the block is full")

	block := w.altered(w.blockOf(vote), func(d *blockParts) { d.body.Entries[0].Batch = long.ID })
	wantFault(t, "in a block", w.Validate(t.Context(), block), FaultDirectorySize, "it has 1025 transactions")
}

func TestBatchesAreCheckedWithoutABlock(t *testing.T) {
	b := newTestLedger(t, 1)
	head := b.commit(b.root, put("a", num("n", 1)))
	stranger, _ := b.newDirectory(person("ben"), nil)
	for _, test := range []struct {
		name   string
		change func(*object.Batch)
		fault  Fault
	}{
		{"valid", nil, ""},
		{"another lineage", func(r *object.Batch) { r.Lineage = stranger.ID }, FaultBatchLineage},
		{"unknown extension", func(r *object.Batch) { r.Extensions = []object.Extension{{ID: 99, Critical: true}} }, FaultBatchExtension},
		{"missing mark", func(r *object.Batch) { r.Mark.Block = object.Hash{9} }, FaultBatchMark},
		{"mark of another height", func(r *object.Batch) { r.Mark.Height++ }, FaultBatchMark},
		{"mark in another lineage", func(r *object.Batch) { r.Mark = stranger.Mark() }, FaultBatchMark},
	} {
		batch := b.newBatch(b.ada, head, test.change, put("b", num("n", 1)))
		_, err := b.CheckBatches(t.Context(), []object.Hash{batch.ID})
		wantFault(t, test.name, err, test.fault, "")
	}
}

func TestSubmittedBatchesComeWithTheirChunks(t *testing.T) {
	b := newTestLedger(t, 1)
	valid := b.readAccepted(b.newBatch(b.ada, b.root, nil, put("a", num("n", 1))))
	other := b.readAccepted(b.newBatch(b.ada, b.root, nil, put("b", num("n", 1))))
	miscounted := b.newBatch(b.ada, b.root, func(r *object.Batch) { r.Count, r.Chunks[0].Count = 2, 2 }, put("a", num("n", 1)))
	for _, test := range []struct {
		name   string
		record []byte
		chunks [][]byte
		fault  Fault
		says   string
	}{
		{"valid", valid.Record, valid.Data, "", ""},
		{"no chunk", valid.Record, nil, FaultChunk, "received 0 chunks"},
		{"one chunk too many", valid.Record, slices.Concat(valid.Data, other.Data), FaultChunk, "received 2 chunks"},
		{"another chunk", valid.Record, other.Data, FaultChunk, "received a different chunk"},
		{"wrong count", miscounted.Encode(), valid.Data, FaultChunkCount, "holds 1"},
	} {
		_, err := ReadAcceptedBatch(test.record, valid.Seal[:], test.chunks)
		wantFault(t, test.name, err, test.fault, test.says)
	}
}

func TestOversizedRecordsAreNotSigned(t *testing.T) {
	b := newTestLedger(t, 1)
	_, _, _, err := SignBatch(&object.Batch{Chunks: make([]object.ChunkRef, object.MaxChunks+1)}, b.ada)
	wantFault(t, "batch", err, FaultBatchSize, "")

	order := &object.Order{Kind: object.OrderPick, Items: make([]object.Selection, object.MaxOrderItems+1)}
	_, err = PutOrder(b.scratch(), order, b.ada)
	wantFault(t, "order", err, FaultOrderSize, "")
}

func TestCheckTextRefusesWhatCannotBeDecoded(t *testing.T) {
	for text, want := range map[string]error{"four": nil, "five.": value.ErrLimit, "\xff": value.ErrSyntax} {
		if err := CheckText("message", text, 4); !errors.Is(err, want) {
			t.Errorf("%q: error is %v, want %v", text, err, want)
		}
	}
}

func TestPendingCallsAreSignedByTheirCaller(t *testing.T) {
	b := newTestLedger(t, 1)
	p := NewPendingBatch(b.root)
	p.Calls = &Callers{Key: b.ada.Identity.Key, Directory: b.Directory.ID}
	for name, want := range map[string]error{"ada": nil, "ben": ErrCaller} {
		c := CommitRequest{Branch: b.branch, Head: b.root, Author: person(name), Sealer: b.ada, Now: b.tick()}
		if _, _, err := b.Commit(t.Context(), b.scratch(), p, c); !errors.Is(err, want) {
			t.Errorf("commit by %s: error is %v, want %v", name, err, want)
		}
		if _, err := b.SignPending(b.scratch(), p, c, object.Hash{}); !errors.Is(err, want) {
			t.Errorf("batch by %s: error is %v, want %v", name, err, want)
		}
	}
}

func TestSpansStayWithinTheirBatch(t *testing.T) {
	b := newTestLedger(t, 1)
	batch := b.newBatch(b.ada, b.root, nil, put("a", num("n", 1)), put("b", num("n", 1)))
	for _, test := range []struct {
		first, count uint64
		fault        Fault
	}{{0, 2, ""}, {1, 2, FaultNoTransaction}, {math.MaxUint64, 2, FaultNoTransaction}} {
		err := b.executor(b.root, 1).Propose(t.Context(), []Span{{Batch: batch, First: test.first, Count: test.count}})
		wantFault(t, fmt.Sprintf("%d from %d", test.count, test.first), err, test.fault, "it has 2 transactions")
	}
}

func TestPublishedBodiesMatchExecutedBodies(t *testing.T) {
	entry := func(batch byte, runs ...object.Run) object.Entry {
		return object.Entry{Batch: object.Hash{batch}, Runs: runs}
	}
	first, third := object.Run{Count: 1}, object.Run{First: 2, Count: 1}
	executed := &object.Body{Entries: []object.Entry{entry(1, first, third)}}
	for _, test := range []struct {
		name      string
		published []object.Entry
		fault     Fault
		says      string
	}{
		{"the same", []object.Entry{entry(1, first, third)}, "", ""},
		{"an entry more", []object.Entry{entry(1, first, third), entry(2, first)}, FaultEntryForm, "entry 1 refers to a transaction that does not exist"},
		{"a run less", []object.Entry{entry(1, first)}, FaultEntryForm, "entries differ from those"},
	} {
		wantFault(t, test.name, compareBodies(&object.Body{Entries: test.published}, executed), test.fault, test.says)
	}
}

func TestHeadersOfEdition2DescribeTheirBlock(t *testing.T) {
	b := newTestLedger(t, 1)
	b.Edition = editions.Edition2
	plain := b.commit(b.root, put("a", num("n", 1)))
	opaque := b.commit(plain, singleOp(table.Incr, "a", 0, num("n", 1)))
	extended := func(block Block, id uint64, data ...byte) Block {
		return b.altered(block, func(d *blockParts) {
			d.header.Extensions = withEdition([]object.Extension{{ID: id, Critical: true, Data: data}}, b.Edition)
		})
	}
	var noLists object.Hash
	b.write(func(w store.Writer) {
		var err error
		noLists, err = putLarge(w, object.KindAccess, (&object.Access{}).Encode())
		must.Do(t, err)
	})

	unmarked := b.altered(opaque, func(d *blockParts) { d.header.Extensions = plain.Extensions })

	const notOpaque, noTime = "flag for added, deleted or resolved rows", "its horizon is not a valid time"
	b.validateCases(t, []faultCase{
		{"plain", plain, "", ""},
		{"opaque", opaque, "", ""},
		{"plain but marked opaque", extended(plain, object.ExtensionOpaque), FaultExtensionForm, notOpaque},
		{"opaque but not marked", unmarked, FaultExtensionForm, notOpaque},
		{"opaque mark with data", extended(opaque, object.ExtensionOpaque, 1), FaultExtensionForm, notOpaque},
		{"horizon without a merge", extended(plain, object.ExtensionHorizon, 5), FaultExtensionForm, "its horizon is 5"},
		{"horizon of zero", extended(plain, object.ExtensionHorizon, 0), FaultExtensionForm, noTime},
		{"horizon with a tail", extended(plain, object.ExtensionHorizon, 5, 5), FaultExtensionForm, noTime},
		{"empty access lists", b.altered(plain, func(d *blockParts) { d.header.Access = noLists }), FaultAccess, "the record is empty"},
	})
}

func TestEdition0KnowsOneLanguageOfMergeLogic(t *testing.T) {
	b := newTestLedger(t, 1)
	b.Logics = func(m MergeLogic) (Logic, error) { return sqlLogic(mergeLogicOf(string(m.Source))) }
	logic := mergeLogicOf("ours")
	logic.Language = 1
	_, err := b.FoundBranch(t.Context(), b.scratch(), b.root, FoundingRecord{Name: "shop", Logic: logic}, b.tick(), b.ada)
	if !errors.Is(err, ErrNoLogic) {
		t.Errorf("error is %v, want %v", err, ErrNoLogic)
	}

	b.Edition = editions.Edition1
	first := b.foundBranch(b.root, "shop", logic)
	isEdition := func(e object.Extension) bool { return e.ID == object.ExtensionEdition }
	b.validateCases(t, []faultCase{
		{"edition 1", first, "", ""},
		{"edition 0", b.altered(first, func(d *blockParts) {
			d.header.Extensions = slices.DeleteFunc(d.header.Extensions, isEdition)
		}), FaultFounding, "language"},
	})
}

func TestResolversNeedAMergeOrder(t *testing.T) {
	m := simpleConflict(t, "on *: sum;")
	batch := m.newBatch(m.ada, m.ours, nil, put("z", num("n", 1)))
	order := m.signOrder(m.ours, object.OrderPick, m.ada, func(o *object.Order) {
		o.Branch, o.Mode, o.Items = m.base.Branch, object.ModeResolve, []object.Selection{{Batch: batch.ID, Count: 1}}
	})
	pick := m.makeBlock(blockPlan{
		parent: &m.ours, branch: m.base.Branch, orders: []object.Hash{order}, spans: []Span{{Batch: batch, Order: 1, Count: 1}},
	})
	pick = m.altered(pick, func(d *blockParts) { d.header.MergeMode, d.header.Resolver = object.ModeResolve, m.logic.Hash() })
	wantFault(t, "pick", m.Validate(t.Context(), pick), FaultResolver, "but has no merge order")
}

// A block without a parent has no merge logic to run, so it is refused with or without an order.
func TestFirstBlockCannotUseMergeLogic(t *testing.T) {
	b := newTestLedger(t, 1)
	order := b.signOrder(b.root, object.OrderMerge, b.ada, func(o *object.Order) { o.Source, o.Mode = b.root.ID, object.ModeResolve })
	resolving := func(orders ...object.Hash) Block {
		return b.altered(b.root, func(d *blockParts) {
			d.header.MergeMode, d.header.Resolver = object.ModeResolve, object.Hash{9}
			d.body.Orders = orders
		})
	}

	b.validateCases(t, []faultCase{
		{"without an order", resolving(), FaultOrderMissing, "no merge order"},
		{"with an order", resolving(order), FaultOrderWindow, ""},
	})
}

// newNetworkOfEdition3 returns a ledger with a network whose edition has system calls.
func newNetworkOfEdition3(t *testing.T) *directoryLedger {
	t.Helper()
	w, _ := newNetwork(t)
	w.commitChanges(directory.KnownEdition("ada", editions.Edition3))
	w.Edition = editions.Edition3
	return w
}

// markAsSystem turns a batch into a system batch.
func markAsSystem(r *object.Batch) {
	r.Extensions = []object.Extension{{ID: object.ExtensionSystem, Critical: true}}
}

func TestSystemBatchesCannotBeSubmitted(t *testing.T) {
	w := newNetworkOfEdition3(t)
	r := w.Rehearse(t.Context(), w.branch, w.root)

	_, err := r.Admit(t.Context(), w.newBatch(w.ada, w.root, nil, put("a", num("n", 1))))
	wantFault(t, "ordinary batch", err, "", "")
	_, err = r.Admit(t.Context(), w.newBatch(w.ada, w.root, markAsSystem, put("a", num("n", 1))))
	wantFault(t, "system batch", err, FaultSystem, "only the network makes system calls")
}

func TestSystemBatchesEnterOnlyBranchesOfANetwork(t *testing.T) {
	const says = "only a branch of a network has system calls"
	blockOn := func(b *testLedger) Block {
		batch := b.newBatch(b.ada, b.root, markAsSystem, put("a", num("n", 1)))
		return b.makeBlock(blockPlan{parent: &b.root, spans: []Span{{Batch: batch, Count: 1}}})
	}
	alone := newTestLedger(t, 1)
	alone.Edition = editions.Edition3
	wantFault(t, "no network", alone.Validate(t.Context(), blockOn(alone)), FaultSystem, says)

	w := newNetworkOfEdition3(t)
	wantFault(t, "branch of a network", w.Validate(t.Context(), blockOn(w.testLedger)), "", "")

	specs, err := w.Directory.Specs(grant("cleo", directory.Write))
	must.Do(t, err)
	change := w.newBatch(w.ada, w.head, func(r *object.Batch) {
		markAsSystem(r)
		r.Scope = w.Directory.Genesis
	}, specs...)
	wantFault(t, "Directory of a network", w.Validate(t.Context(), w.blockOf(change)), FaultSystem, says)
}

func TestSystemBatchesCannotBePicked(t *testing.T) {
	w := newNetworkOfEdition3(t)
	pick := func(change func(*object.Batch)) Block {
		batch := w.newBatch(w.ada, w.root, change, put("a", num("n", 1)))
		order := w.signOrder(w.root, object.OrderPick, w.ada, withItems(object.Selection{Batch: batch.ID, Count: 1}))
		return w.makeBlock(blockPlan{parent: &w.root, orders: []object.Hash{order}, spans: []Span{{Batch: batch, Order: 1, Count: 1}}})
	}

	w.validateCases(t, []faultCase{
		{"ordinary batch", pick(nil), "", ""},
		{"system batch", pick(markAsSystem), FaultSystem, "covers system calls"},
	})
}

func TestBlocksOfForksAreValidatedBeforeAMerge(t *testing.T) {
	b := newTestLedger(t, 1)
	fork, ledger := *b, *b.Ledger
	fork.Ledger, fork.ada = &ledger, person("ben")
	_, fork.Directory = fork.newDirectory(fork.ada, b.Directory)
	valid := fork.commit(b.root, put("a", num("n", 1)))
	invalid := fork.altered(valid, func(d *blockParts) { d.header.State = b.root.Header.State })

	for _, c := range []faultCase{{"valid", valid, "", ""}, {"wrong state", invalid, FaultSource, "state root"}} {
		err := b.CheckForeign(t.Context(), []ancestry.Block{c.block.Node()}, nil)
		wantFault(t, c.name+", as a base", err, c.fault, c.message)
		err = b.CheckForeign(t.Context(), nil, map[object.Hash]ancestry.Block{c.block.ID: c.block.Node()})
		wantFault(t, c.name+", on the source", err, c.fault, c.message)
	}
}

func TestContentionNeedsATreeOfTheBlock(t *testing.T) {
	b := newTestLedger(t, 1)
	block := b.commit(b.root, put("a", num("n", 1)), put("b", num("n", 1)))
	spans, err := b.spansOf(t.Context(), block)
	must.Do(t, err)
	halves := dtt.Halves(dtt.Serial(1), dtt.Serial(1), []dtt.Claim{{Unit: maxClaimedAt, Value: []byte{1}}})
	for _, test := range []struct {
		name  string
		tree  dtt.Tree
		fault Fault
	}{{"fits", dtt.Serial(2), ""}, {"too long", dtt.Serial(3), FaultTreeLength}, {"undeclared claim", halves, FaultTreeCut}} {
		in := newFeed(b.Chain, b.Runtime, statelessDeclarer{b.Runtime}, spans, 1)
		_, err := countContention(t.Context(), in, test.tree, 1, StageTransactions)
		wantFault(t, test.name, err, test.fault, "")
	}
}

func TestCutsClaimWhatTheStageDeclares(t *testing.T) {
	b := newTestLedger(t, 1)
	batch := b.newBatch(b.ada, b.root, nil, put("a", num("n", 1)), put("a", num("n", 2)))
	claims := []dtt.Claim{{Unit: maxClaimedAt, Value: []byte{1}}}
	for says, tree := range map[string]dtt.Tree{
		"no transaction declares that row": dtt.Halves(dtt.Serial(1), dtt.Serial(1), claims),
		"covers 3 transactions, not 2":     dtt.Halves(dtt.Serial(1), dtt.Serial(2), claims),
	} {
		err := b.executor(b.root, 1).Follow(t.Context(), []Span{{Batch: batch, Count: 2}}, tree)
		wantFault(t, says, err, FaultTreeCut, says)
	}
}

func TestACutClaimsOneValueForARow(t *testing.T) {
	b := newTestLedger(t, 1)
	s := newStage(b.Runtime, 1)
	batch := b.newBatch(b.ada, b.root, nil, put("a", num("n", 1)), put("a", num("n", 2)))
	b.fill(s, []Span{{Batch: batch, Count: 2}})
	s.unitInfo = slices.Grow(s.unitInfo[:0], 2)[:2] // two units, both of the row in slot 0
	c := s.newCheckpointer(nil, dtt.Serial(2), 0)

	must.Do(t, c.Install(0, 0, []dtt.Claim{{Unit: 0, Value: []byte{1}}, {Unit: 1, Value: []byte{1}}}))
	err := c.Install(0, 0, []dtt.Claim{{Unit: 0, Value: []byte{1}}, {Unit: 1, Value: []byte{2}}})
	if err == nil || !strings.Contains(err.Error(), "two different values are claimed") {
		t.Errorf("error is %v", err)
	}
}

// cancellingRuntime cancels a context whenever it runs a transaction, and counts the transactions that it
// runs.
type cancellingRuntime struct {
	Runtime
	cancel func()
	runs   int
}

func (r *cancellingRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	r.cancel()
	r.runs++
	return r.Runtime.Run(tx, dict, view, m, out)
}

func TestLongLeavesCanBeCancelled(t *testing.T) {
	const count = 1025 // a leaf checks its context every 1024 transactions
	b := newTestLedger(t, 1)
	batch := b.newBatch(b.ada, b.root, nil, slices.Repeat([][]table.Spec{singleOp(table.Put, "a", table.Force, num("n", 1))}, count)...)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	runtime := &cancellingRuntime{Runtime: b.Runtime, cancel: cancel}
	b.Runtime = runtime

	err := b.executor(b.root, 1).Follow(ctx, []Span{{Batch: batch, Count: count}}, dtt.Serial(count))
	if !errors.Is(err, context.Canceled) || runtime.runs == count {
		t.Errorf("%d of %d transactions ran, error is %v", runtime.runs, count, err)
	}
}

func TestLongLeavesOnTheShortPathCanBeCancelled(t *testing.T) {
	const count = 1025 // a leaf checks its context every 1024 transactions
	w := newPathComparer(t, editions.Latest)
	spans := w.batchOf(insertRows("free", 0, count))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.Runtime = &cancellingRuntime{Runtime: w.counter, cancel: cancel}
	w.counter.short.Store(0)

	err := w.newExecutor(false).Follow(ctx, spans, dtt.Serial(count))
	if runs := w.counter.short.Load(); !errors.Is(err, context.Canceled) || runs == 0 || runs == count {
		t.Errorf("%d of %d transactions ran on the short path, error is %v", runs, count, err)
	}
}

// fixedCostRuntime charges 600 steps for every transaction.
type fixedCostRuntime struct{ Runtime }

func (r fixedCostRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	err := r.Runtime.Run(tx, dict, view, m, out)
	out.CostUnits = 600
	return err
}

func TestCallsStayWithinTheStepLimit(t *testing.T) {
	w := newDirectoryLedger(t)
	w.Edition = editions.Edition2
	w.commitChanges(directory.Change{Limit: &directory.Limit{Name: directory.BlockSteps, Steps: 1200}})
	w.Runtime = fixedCostRuntime{w.Runtime}
	p := NewPendingBatch(w.root)
	for range 2 {
		p.Open.Add(&object.Transaction{Kind: object.TransactionCall, Payload: []byte{0x80}})
	}
	calls := w.readAccepted(w.signPending(w.ada, w.root, p, nil))
	spans := []Span{{Batch: calls.Batch, Count: 2}}
	rehearse := func() error {
		r := w.Rehearse(t.Context(), w.branch, w.root)
		_, _, err := r.Run(calls.Batch, calls.Chunks, []object.Run{{Count: 2}}, w.tick())
		must.Do(t, err)
		return r.CheckSteps()
	}

	must.Do(t, rehearse())
	block := w.makeBlock(blockPlan{parent: &w.root, spans: spans})
	must.Do(t, w.Validate(t.Context(), block))

	w.commitChanges(directory.Change{Limit: &directory.Limit{Name: directory.BlockSteps, Steps: 1199}})
	if err := rehearse(); !errors.Is(err, ErrSteps) {
		t.Errorf("rehearsal: error is %v, want %v", err, ErrSteps)
	}
	scratch := w.scratch()
	x := w.NewExecutor(scratch, After(w.root, w.tick()))
	must.Do(t, x.Propose(t.Context(), spans))
	if _, err := w.Seal(t.Context(), scratch, Draft{Branch: w.branch, Run: x}, w.ada); !errors.Is(err, ErrSteps) {
		t.Errorf("producer: error is %v, want %v", err, ErrSteps)
	}
	block = w.altered(block, func(d *blockParts) { d.header.Directory = w.Directory.ID })
	wantFault(t, "validator", w.Validate(t.Context(), block), FaultSteps, "take 1200 steps")
}

func TestStepsNeedAReceiptForEachTransaction(t *testing.T) {
	b := newTestLedger(t, 1)
	block := b.commit(b.root, put("a", num("n", 1)))
	_, err := b.Steps(t.Context(), block)
	wantFault(t, "valid", err, "", "")
	_, err = b.Steps(t.Context(), b.altered(block, func(d *blockParts) { d.receipts = object.Receipts{} }))
	wantFault(t, "no receipts", err, FaultReceipts, "more transactions than receipts")
}
