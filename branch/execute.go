package branch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/accesslist"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/execution"
)

// StageTransactions is the number of transactions that an Executor holds in memory and schedules together, as
// one stage. Larger blocks run stage after stage. The value is part of the block format: the root of such a
// block's transaction tree must run its children one after another, and no child may cross a multiple of
// StageTransactions.
const StageTransactions = 1 << 17

// Span is a range of consecutive transactions of one batch that a block treats alike: for example, they are
// all merged, or all replayed, by the same order.
type Span struct {
	Batch Batch
	Order uint64 // 1 + index of the admitting order; 0 if the author's permission admits the span
	First uint64
	Count uint64
	Mode  object.Mode // how the order handles conflicts
	// Merged is set if these transactions enter the block by a merge. They are then run according to the
	// field Reconciled or, in edition 0, the field Settled.
	Merged bool
	// Partly is set if the source of the merge did not apply the transactions in full.
	Partly bool
	// Again is set if the target excluded the transactions earlier and this merge decides them again.
	Again bool

	// Replayed is set if the branch had excluded these transactions, and a signed instruction
	// ([object.Order]) now runs them again.
	Replayed bool

	// Decided is set if the transactions do not run, but get the verdict in the field Verdict. There are
	// three cases:
	//
	//   - The verdict is inherited from the source of a merge. Block is then the block that excluded the
	//     transactions.
	//   - A signed order drops them.
	//   - They are excluded because their author's key is revoked. Block is then zero.
	Decided bool
	Verdict object.Verdict
	Block   object.Hash
	// Reconciled is the result of comparing the two sides of a merge. A merge of edition 0 has Settled
	// instead, which lists the cells that the merge can leave untouched. Resolving is set if merge logic
	// decides conflicts. Each of the three fields may be nil.
	Reconciled *Reconciliation
	Settled    *execution.Settlement
	Resolving  *ResolverSession
}

// Executor runs the transactions of one block and collects the block's entries, transaction tree and
// receipts. The result equals that of running the transactions one by one in block order, although they run
// on many goroutines. An Executor itself is not safe for concurrent use.
type Executor struct {
	next              NextBlock
	chain             Chain
	runtime           Runtime
	pool              *dtt.Pool
	nodes             *state.Cache
	writer            state.NodeWriter
	options           dtt.Options
	declarer          execution.Declarer              // shared by the whole block
	dependencies      map[string]execution.Dependency // schema rows that earlier transactions may have changed; see dependencies.go
	resumed           *resumeState                    // nil unless the executor runs pending transactions
	directory         *directory.Directory            // identifies authors
	stageTransactions int                             // StageTransactions, except in tests
	cutTransactions   int                             // cutTransactions, except in tests
	sweepRows         int                             // sweepRows, except in tests; 0 if the tail is one sweep
	discoveryCalls    int                             // discoveryCalls, except in tests
	declaresAll       bool                            // see Ledger.DeclaresAll
	isSorted          bool                            // the transactions are expected in key order; see NewIngest

	published  accesslist.Lists // access lists of the block being validated
	discovered accesslist.Lists // access lists found for the block being produced

	edition        uint64
	disputes       *conflictsv1.Set // conflicts recorded by edition 1; nil in edition 0
	conflicts      *conflicts.Set   // conflicts recorded by edition 2 and later; nil before
	reconciliation *Reconciliation  // set by SetReconciliation, consumed by loadConflicts
	opened         conflicts.Known
	tree           state.Tree
	entries        []object.Entry
	receipts       object.Receipts
	stageTrees     []dtt.Tree
	count          int
	publishedCount int                    // length of the published tree
	onDecided      func()                 // if not nil, called once all verdicts are known, before the last state update
	marks          map[object.Hash]uint64 // mark height of each batch in the block
	planner        dtt.Planner
	checker        dtt.Checker
	stage          *stage

	isOpaque bool // see object.ExtensionOpaque
	isTimed  bool // a call has read the block's height or time
}

// executorCacheBytes is the size of the cache for the nodes of the state tree. Each group of transactions
// that run together reads nodes once to load its rows, and again to update them. The loaded rows keep most of
// these nodes alive anyway, so a smaller cache would save little, and reading nodes twice would cost more
// memory than it saves.
const executorCacheBytes = 192 << 20

// NewExecutor returns an executor for the block next, starting from the parent's state. It reads and writes
// through w, and runs on the ledger's workers.
func (l *Ledger) NewExecutor(w store.Writer, next NextBlock) *Executor {
	return l.newExecutor(Chain{Objects: w, Decoded: l.Decoded}, w, next, newStage(l.Runtime, l.Workers.Workers()))
}

// newExecutor is like NewExecutor, but reads transactions from chain and reuses scratch, which no other
// executor may still be using.
func (l *Ledger) newExecutor(chain Chain, w store.Writer, next NextBlock, scratch *stage) *Executor {
	x := &Executor{
		next:              next,
		chain:             chain,
		pool:              l.Workers,
		writer:            w,
		stageTransactions: StageTransactions,
		cutTransactions:   cutTransactions,
		stage:             scratch,
		marks:             map[object.Hash]uint64{},
		dependencies:      map[string]execution.Dependency{},
		directory:         l.Directory,
		discoveryCalls:    discoveryCalls,
		declaresAll:       l.DeclaresAll,
	}

	if len(l.Erased.Now().Replaced()) == 0 { // the root between two sweeps must not be one that an erasure has replaced
		x.sweepRows = sweepRows
	}
	x.useEdition(l, l.Edition)
	if l.Nodes == nil {
		x.nodes = state.NewBriefCache(w, executorCacheBytes)
	} else {
		x.nodes = l.Nodes.Over(w)
		x.cacheWrites(w, l.Erased.Now())
	}
	x.tree = state.New(x.nodes, next.parentState())
	return x
}

// cacheWrites makes x write nodes to w and also cache them, for the next block.
func (x *Executor) cacheWrites(w store.Writer, erased *erasure.Set) {
	x.writer = x.nodes.Through(w)
	if len(erased.Replaced()) > 0 {
		x.writer = erasedNodeWriter{cached: x.writer, uncached: w, erased: erased}
	}
}

// erasedNodeWriter writes state nodes, but does not cache a root that an erasure has replaced. A block that
// writes an erased value again can recreate such a root. The store then returns the replacement for that
// root, while the cache would return the original. A later merge would thus depend on whether the same
// process had executed that block.
type erasedNodeWriter struct {
	cached, uncached state.NodeWriter
	erased           *erasure.Set
}

// Put implements state.NodeWriter.
func (w erasedNodeWriter) Put(kind object.Kind, h object.Hash, data []byte) error {
	if w.erased.Resolve(h) != h {
		return w.uncached.Put(kind, h, data)
	}
	return w.cached.Put(kind, h, data)
}

// WriteVerdicts adds the verdicts so far to the verdict tree with the given root, and returns the new tree.
func (x *Executor) WriteVerdicts(ctx context.Context, root object.Hash) (VerdictTree, error) {
	base := VerdictTree{Tree: state.New(x.nodes, root)}
	return base.Add(ctx, x.writer, x.entries, x.marks, x.pool.Workers())
}

// Nodes returns a reader that shares the executor's node cache and reads missing nodes from next.
func (x *Executor) Nodes(next state.NodeReader) state.NodeReader { return x.nodes.Over(next) }

// State returns the state so far.
func (x *Executor) State() state.Tree { return x.tree }

// Entries returns the block's entries so far. Each [object.Entry] lists transactions of one batch with their
// verdicts.
func (x *Executor) Entries() []object.Entry { return x.entries }

// Receipts returns the receipts so far.
func (x *Executor) Receipts() *object.Receipts { return &x.receipts }

// Tree returns the transaction tree of everything run so far.
func (x *Executor) Tree() dtt.Tree {
	t := dtt.Seq(x.stageTrees...)
	if t.Len() <= x.stageTransactions || t.Root().Kind() == dtt.Series {
		return t
	}
	// The block's transactions run in groups (stages), and joining the transaction trees of all groups gave
	// too many nodes. Fall back to a tree with one serial leaf per group. That tree is always valid, and
	// still separates any two groups.
	return serialStages(t.Len(), x.stageTransactions)
}

func serialStages(count, stageTransactions int) dtt.Tree {
	var leaves []dtt.Tree
	for n := count; n > 0; n -= stageTransactions {
		leaves = append(leaves, dtt.Serial(min(n, stageTransactions)))
	}
	return dtt.Seq(leaves...)
}

// Count returns the number of transactions so far.
func (x *Executor) Count() int { return x.count }

// Propose runs the ranges of transactions in spans as the block's producer does: it builds the transaction
// tree itself. It may be called repeatedly; the transactions of a later call run after the transactions of
// earlier calls.
func (x *Executor) Propose(ctx context.Context, spans []Span) error {
	return x.run(ctx, spans, nil, ownTree)
}

// ownTree, passed as the parameter treeFor of [Executor.run], makes the executor plan the transaction tree
// for every group of transactions itself.
func ownTree(int) (*dtt.Tree, error) { return nil, nil }

// run executes the transactions of spans. It is the loop behind both Propose and Follow.
//
// A feed decodes the transactions ahead of time and asks the runtime which rows and fields each may read or
// write. A collector gathers them into a stage of up to StageTransactions. For each stage, runStage then
//
//  1. loads all declared rows in one sorted pass over the state,
//  2. plans a transaction tree from the declarations, or checks the published tree against them,
//  3. runs the tree's leaves in parallel, and
//  4. writes all changed rows in one sorted update.
//
// The invariant is that state and verdicts equal the results of a serial run in block order. It holds because
// a tree runs two transactions in parallel only if their declared accesses commute, and because a
// transaction's view rejects every access that it has not declared. For example, given
//
//	t0: put  accounts/ada balance=10
//	t1: incr accounts/bob balance 5
//	t2: put  accounts/ada balance=7
//
// t2 must follow t0, and t1 can run beside both. A transaction that cannot declare its rows runs alone, after
// all earlier transactions and before all later transactions. So does a transaction whose declaration an
// earlier transaction may have made stale (see trackDependencies).
//
// Most single operations on distinct rows skip the declarations; see plain.go.
//
// Stage boundaries are counted from the start of the block, not of the call, so a block that is produced in
// several calls is cut at the same positions as when a validator runs it in a single call.
//
// ranges, if not nil, supplies the transactions as they become available, in place of the chunks of spans.
// treeFor returns the published tree of a stage, or nil to have a tree planned.
func (x *Executor) run(
	ctx context.Context, spans []Span, ranges func() (chunkRange, bool, error), treeFor func(stage int) (*dtt.Tree, error),
) error {
	s := x.stage
	s.reset()
	s.tail.reset()
	if len(x.marks) == 0 {
		x.marks = make(map[object.Hash]uint64, len(spans))
	}
	x.entries = slices.Grow(x.entries, len(spans))
	for i := range spans {
		x.marks[spans[i].Batch.ID] = spans[i].Batch.Mark.Height
	}
	if err := x.loadConflicts(ctx); err != nil {
		return err
	}
	if x.declarer == nil { // declarations for the whole block are based on the state before it
		x.declarer = NewDeclarer(ctx, x.runtime, x.tree, x.directory)
	}

	s.declarer = x.declarer
	s.cutsWholeRows = editions.Of(x.edition).WholeRowCuts
	s.directory = x.directory
	s.conflicts = x.conflicts
	s.block = x.next.runtimeBlock()
	in := newFeed(x.chain, x.runtime, x.declarer, spans, x.pool.Workers())
	in.free = s.portions
	defer func() { s.portions = in.free }()
	in.lists = &x.published
	in.assigned = x.count
	s.published = &x.published
	if ranges != nil {
		in.nextRange = ranges
		in.isStream = true
	}
	in.plain = x.plainDeclarer()

	c := collector{x: x, in: in, treeFor: treeFor, left: CountTransactions(spans)}
	if err := c.collectAll(ctx); err != nil {
		return err
	}
	return errors.Join(x.saveConflicts(ctx), x.findRevertedDependency(ctx))
}

// runStage schedules and runs the transactions of the [stage] that have access lists, and writes their
// changes. The argument given is the transaction tree that the block has published for them. If it is nil,
// runStage plans a tree.
func (x *Executor) runStage(ctx context.Context, spans []Span, given *dtt.Tree) error {
	s := x.stage
	s.results = slices.Grow(s.results[:0], len(s.txs))[:len(s.txs)]
	if given == nil && x.isWorthDiscovery() {
		return x.discover(ctx, spans)
	}

	if err := s.load(ctx, x.tree, x.pool.Workers()); err != nil {
		return err
	}
	s.base.writer = x.writer
	lists, err := s.accessLists(given == nil)
	if err != nil {
		return err
	}

	var tree dtt.Tree
	if given == nil {
		tree, err = x.planAndRun(ctx, spans, lists)
	} else {
		tree = *given
		err = x.runPublishedTree(ctx, spans, lists, tree)
	}
	if err != nil {
		return err
	}
	x.tree = s.base.current()
	return x.finishStage(ctx, spans, tree, s.edits())
}

// finishStage records the results of the transactions that have run according to the transaction tree in the
// argument tree, and applies their edits to the state.
func (x *Executor) finishStage(ctx context.Context, spans []Span, tree dtt.Tree, edits []state.Edit) (err error) {
	if err := x.recordResults(spans, tree); err != nil {
		return err
	}
	if x.onDecided != nil && x.count == x.publishedCount {
		x.onDecided()
	}
	x.tree, err = x.tree.Update(ctx, x.writer, edits, x.pool.Workers())
	return err
}

// cutTransactions is the cost of the shortest chain of dependent transactions that is worth splitting, so
// that validators can run the parts in parallel; see spaces.go.
const cutTransactions = 128

// claimedRowBytes is the size of the largest row whose intermediate value a block may publish in order to
// split a chain of dependent transactions (see spaces.go). Each such value is a copy of the row in the block.
const claimedRowBytes = 4 << 10

// planAndRun builds a transaction tree for the current group of transactions (x.stage), runs the tree, and
// returns it in the form that the block stores. If a long chain of dependent transactions dominates the
// group, it splits the chain by recording intermediate row values in the tree (see spaces.go), so that
// validators can run the parts in parallel.
func (x *Executor) planAndRun(ctx context.Context, spans []Span, lists *dtt.Lists) (dtt.Tree, error) {
	s := x.stage
	costs := s.costs()
	tree := x.planner.Build(lists, costs, x.options)
	weights := costs
	if !editions.Of(x.edition).ErasableCuts { // the copies of rows stay for ever, so cut only long chains
		weights = nil
	}
	path := tree.CriticalPath(weights)
	// Releases up to 0.4 wrongly refuse most cuts beside a row that may overflow.
	if path < uint64(x.cutTransactions) || path < tree.Work(weights)/4 || s.anyMayOverflow() {
		return tree, x.runTree(ctx, spans, tree, 0)
	}

	offset := x.count % x.stageTransactions
	s.classifyChanges(0, len(s.txs))
	options := x.options
	options.Claimable = func(u dtt.Unit) bool {
		if !s.claimable(u) || len(s.slot(s.unitInfo[u].slot).before) > claimedRowBytes {
			return false
		}
		_, err := s.nameOfUnit(u, offset)
		return err == nil
	}

	cut := x.planner.Checkpoint(tree, lists, costs, options)
	if cut.Cuts() == 0 {
		return tree, x.runTree(ctx, spans, tree, 0)
	}
	recorded, err := x.pool.Record(ctx, cut, s.newCheckpointer(spans, cut, 0))
	if err != nil {
		return dtt.Tree{}, err
	}
	return recorded.Rename(func(u dtt.Unit) (dtt.Unit, error) { return s.nameOfUnit(u, offset) })
}

// runTree runs a transaction tree whose first transaction has index from in the [stage]. The tree may state
// the values that rows have partway through its run (see spaces.go). It must then identify these rows by the
// numbers that the stage has given them, not by the names that a block publishes: see resolveClaims.
func (x *Executor) runTree(ctx context.Context, spans []Span, tree dtt.Tree, from int) error {
	if tree.Cuts() > 0 {
		err := x.pool.RunCheckpoints(ctx, tree, x.stage.newCheckpointer(spans, tree, from))
		if errors.Is(err, dtt.ErrCheckpoint) {
			err = fmt.Errorf("tree: %w: %w", FaultTreeCutFailed, err)
		}
		return err
	}
	return x.pool.Run(ctx, tree, func(ctx context.Context, worker, first, count int) error {
		return x.stage.runLeaf(ctx, spans, worker, 0, from+first, count)
	})
}

// recordResults records the outcome of the current stage. It appends the verdicts to the block's entries
// and receipts, and its transaction tree to the trees of the earlier stages.
func (x *Executor) recordResults(spans []Span, tree dtt.Tree) error {
	s, isMetered := x.stage, x.isMetered()
	for i := range s.txs {
		it, d := &s.txs[i], &s.results[i]
		if it.list != nil && x.hasDisputes() {
			return fmt.Errorf("access lists: %w: transaction %s has one while conflicts from edition 1 are unresolved",
				FaultAccess, s.txName(spans, i))
		}
		receipt := object.Receipt{Verdict: d.verdict, Cost: d.cost}
		if d.resultHash != nil {
			receipt.Result = *d.resultHash
		}
		if isMetered {
			receipt.Written = d.written
		}
		x.receipts.Add(1, receipt)
		span := &spans[it.span]
		e := x.entryFor(span.Batch.ID, span.Order)
		n := len(e.Runs)
		if n > 0 && e.Runs[n-1].First+e.Runs[n-1].Count == it.index && e.Runs[n-1].Verdict == d.verdict {
			e.Runs[n-1].Count++
		} else {
			e.Runs = append(e.Runs, object.Run{First: it.index, Count: 1, Verdict: d.verdict})
		}
		if d.exclusion != nil {
			d.exclusion.Index = it.index
			if len(e.Excluded) == cap(e.Excluded) { // append alone would copy a long list five times over
				e.Excluded = slices.Grow(e.Excluded, min(3*len(e.Excluded), len(s.txs)-i))
			}
			e.Excluded = append(e.Excluded, *d.exclusion)
		}
		x.recordOutcome(span, i)
	}
	x.stageTrees = append(x.stageTrees, tree)
	x.count += len(s.txs)
	return nil
}

// entryFor returns the last entry if it has the given batch and order, and otherwise appends a new entry.
func (x *Executor) entryFor(batch object.Hash, order uint64) *object.Entry {
	n := len(x.entries)
	if n > 0 && x.entries[n-1].Batch == batch && x.entries[n-1].Order == order {
		return &x.entries[n-1]
	}
	x.entries = append(x.entries, object.Entry{Batch: batch, Order: order})
	return &x.entries[len(x.entries)-1]
}
