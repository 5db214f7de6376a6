package branch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/accesslist"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/execution"
)

// StageTransactions is how many transactions of a block run as one stage. A block of more runs stage after
// stage: its tree is a series none of whose children crosses a multiple of StageTransactions. So memory
// follows the stage, not the block, and everyone who executes a block cuts it alike.
const StageTransactions = 1 << 17

// Span is consecutive transactions of a batch that a block takes.
type Span struct {
	Batch Batch
	Order uint64 // 1 + index of the order it comes by; 0 if its author may write
	First uint64
	Count uint64
	Mode  object.Mode // what the order says of inconsistent ones
	// Merged says that the order is a merge: then Reconciled, or Settled, applies.
	Merged bool
	// Partly says that the source of the merge did not do all that the transactions say.
	Partly bool
	// Again says that the target has excluded the transactions before, and that the merge decides
	// them again: the source has settled what they were excluded for.
	Again bool

	// Replayed says that an order replays transactions that the branch had excluded.
	Replayed bool

	// Decided says that the verdict does not depend on what the transactions do, so that they do not run. It
	// was given on the source of a merge and is taken over: excluded (with Block, which decided) or dropped;
	// or they are excluded, without a Block, because their author's key is revoked.
	Decided bool
	Verdict object.Verdict
	Block   object.Hash
	// Reconciled is what the merge found out beforehand, Settled what one of edition 0 did, and
	// Resolving what it knows for a resolver.
	Reconciled *Reconciled
	Settled    *execution.Settlement
	Resolving  *Resolving
}

// Executor runs the transactions of one block, in block order, and gathers what its body,
// tree and receipts say. It is used by one goroutine; it runs transactions on many.
type Executor struct {
	next              Next
	chain             Chain
	runtime           Runtime
	pool              *dtt.Pool
	nodes             *state.Cache
	writer            state.NodeWriter
	options           dtt.Options
	declarer          execution.Declarer           // for the whole block
	premises          map[string]execution.Premise // rows that transactions so far may have changed, from which follows what others touch
	pooled            *pooled                      // nil unless it runs pending transactions
	known             *directory.Directory         // the identities
	stageTransactions int                          // StageTransactions, except in tests
	cutTransactions   int                          // cutTransactions, except in tests
	discoveryCalls    int                          // discoveryCalls, except in tests

	published  accesslist.Lists // of the block that is followed
	discovered accesslist.Lists // for the block that is proposed

	edition  uint64            // of the rules
	book     *conflictsv1.Book // of disputes of edition 1
	open     *conflicts.Book   // from edition 2 on
	merging  *Reconciled       // what a merge has found out, until the book knows of it
	tree     state.Tree
	entries  []object.Entry
	receipts object.Receipts
	stages   []dtt.Tree
	count    int
	follows  int                    // transactions of the tree that is followed
	decided  func()                 // called when all of those have their verdicts, before the last new state is made; may be nil
	marks    map[object.Hash]uint64 // mark height of each batch in the block
	planner  dtt.Planner
	checker  dtt.Checker
	scratch  *stage

	isOpaque bool // what IsOpaque is to say of the block
	isTimed  bool // a call has asked for the block
}

// executorCacheBytes is for the nodes that a stage reads before it runs, and again when it
// writes what it changed. The rows of a stage keep most of those nodes in memory anyway, so
// forgetting them sooner saves little, and reading them twice costs more memory than it.
const executorCacheBytes = 192 << 20

// NewExecutor returns the executor of a block, which starts from the state of its parent. It reads and
// writes through w, and uses the ledger's workers.
func (l *Ledger) NewExecutor(w store.Writer, next Next) *Executor {
	return l.newExecutor(Chain{Objects: w}, w, next, newStage(l.Runtime, l.Workers.Workers()))
}

// newExecutor is NewExecutor that finds transactions on a chain of its own, and uses working
// memory that no other executor uses any more.
func (l *Ledger) newExecutor(chain Chain, w store.Writer, next Next, scratch *stage) *Executor {
	x := &Executor{
		next: next, chain: chain, pool: l.Workers, writer: w, stageTransactions: StageTransactions, cutTransactions: cutTransactions,
		scratch: scratch, marks: map[object.Hash]uint64{}, premises: map[string]execution.Premise{}, known: l.Directory, discoveryCalls: discoveryCalls,
	}
	x.by(l, l.Edition)
	if l.Nodes == nil {
		x.nodes = state.NewBriefCache(w, executorCacheBytes)
	} else {
		x.nodes = l.Nodes.Over(w)
		x.writer = x.nodes.Through(w) // the next block reads it
	}
	x.tree = state.New(x.nodes, next.before())
	return x
}

// Account writes the account that follows from that of the given root by what the executor has run.
func (x *Executor) Account(ctx context.Context, root object.Hash) (Account, error) {
	base := Account{Tree: state.New(x.nodes, root)}
	return base.Add(ctx, x.writer, x.entries, x.marks, x.pool.Workers())
}

// Nodes returns a reader that shares its nodes with the executor, so that neither reads what the other
// has read. What neither has is read from next.
func (x *Executor) Nodes(next state.NodeReader) state.NodeReader { return x.nodes.Over(next) }

// State returns the state so far.
func (x *Executor) State() state.Tree { return x.tree }

// Entries returns the entries so far, with their verdicts.
func (x *Executor) Entries() []object.Entry { return x.entries }

// Receipts returns the receipts so far.
func (x *Executor) Receipts() *object.Receipts { return &x.receipts }

// Tree returns the tree of everything run so far.
func (x *Executor) Tree() dtt.Tree {
	t := dtt.Seq(x.stages...)
	if t.Len() <= x.stageTransactions || t.Root().Kind() == dtt.Series {
		return t
	}
	// Too many nodes for one tree: each stage as one leaf is always right, and still cut where stages end.
	var leaves []dtt.Tree
	for n := t.Len(); n > 0; n -= x.stageTransactions {
		leaves = append(leaves, dtt.Serial(min(n, x.stageTransactions)))
	}
	return dtt.Seq(leaves...)
}

// Count returns the number of transactions so far.
func (x *Executor) Count() int { return x.count }

// Propose runs spans by a tree of its own choice, with the result of their serial order, and keeps that tree.
// It may be called again; the next spans run after these.
func (x *Executor) Propose(ctx context.Context, spans []Span) error {
	return x.run(ctx, spans, nil, ownTree)
}

// ownTree leaves the tree of each stage to the executor.
func ownTree(int) (*dtt.Tree, error) { return nil, nil }

// run fills stages with the transactions of spans, or of pieces of them that are still to come, and runs
// each, by the tree that is given for it or, if that is nil, by one of its own. Stages continue across calls:
// a block proposed in two calls is cut at the same places as one followed in one.
func (x *Executor) run(ctx context.Context, spans []Span, pieces func() (piece, bool, error), given func(stage int) (*dtt.Tree, error)) error {
	s, stages := x.scratch, 0
	s.reset()
	flush := func() error {
		if len(s.items) == 0 {
			return nil
		}
		tree, err := given(stages)
		if err == nil {
			err = x.runStage(ctx, spans, tree)
		}
		stages++
		s.reset()
		return err
	}
	if len(x.marks) == 0 {
		x.marks = make(map[object.Hash]uint64, len(spans))
	}
	x.entries = slices.Grow(x.entries, len(spans))
	for i := range spans {
		x.marks[spans[i].Batch.ID] = spans[i].Batch.Mark.Height
	}
	if err := x.openBook(ctx); err != nil {
		return err
	}
	if x.declarer == nil { // it tells what the whole block touches by the state before it
		x.declarer = DeclarerOver(ctx, x.runtime, x.tree, x.known)
	}
	s.declarer, s.known, s.open, s.block = x.declarer, x.known, x.open, x.next.seen()
	in := newFeed(x.chain, x.runtime, x.declarer, spans, x.pool.Workers())
	in.lists, s.published = &x.published, &x.published
	if pieces != nil {
		in.pieces = pieces
	}
	defer in.drain()
	left := CountOf(spans)
	recalls := x.pooled != nil && left >= sharedTransactions // fewer run one after another anyway
	for {
		p, err := in.next(ctx)
		if err != nil {
			return err
		}
		if p == nil {
			if err := flush(); err != nil {
				return err
			}
			return errors.Join(x.closeBook(ctx), x.findSetBack(ctx))
		}
		if len(s.items) == 0 {
			s.expect(max(len(p.items), min(left, x.stageTransactions)), p)
		}
		left -= len(p.items)
		if recalls {
			if err := x.recall(ctx, p.accesses); err != nil {
				return err
			}
		}
		for i := range p.items {
			x.heed(&p.items[i], p.declared(i))
			s.add(p.items[i], p.declared(i))
			if (x.count+len(s.items))%x.stageTransactions == 0 {
				if err := flush(); err != nil {
					return err
				}
			}
		}
	}
}

// runStage orders, runs and applies one stage.
func (x *Executor) runStage(ctx context.Context, spans []Span, given *dtt.Tree) error {
	s := x.scratch
	s.decisions = slices.Grow(s.decisions[:0], len(s.items))[:len(s.items)]
	if given == nil && x.isWorthDiscovery() {
		return x.discover(ctx, spans)
	}

	if err := s.load(ctx, x.tree, x.pool.Workers()); err != nil {
		return err
	}
	lists, err := s.lists(given == nil)
	if err != nil {
		return err
	}
	var tree dtt.Tree
	if given == nil {
		tree, err = x.lead(ctx, spans, lists)
	} else {
		tree = *given
		err = x.follow(ctx, spans, lists, tree)
	}
	if err == nil {
		err = x.record(spans, tree)
	}
	if err != nil {
		return err
	}

	if x.decided != nil && x.count == x.follows {
		x.decided()
	}
	x.tree, err = x.tree.Update(ctx, x.writer, s.edits(), x.pool.Workers())
	return err
}

// cutTransactions is the shortest chain of dependent transactions that is worth cutting.
const cutTransactions = 128

// claimedRowBytes is the size of the largest row that is worth claiming: each cut across it
// has a copy of it in the block.
const claimedRowBytes = 4 << 10

// lead builds a tree for the stage, runs it, and returns it as it is to be published.
func (x *Executor) lead(ctx context.Context, spans []Span, lists *dtt.Lists) (dtt.Tree, error) {
	s := x.scratch
	tree := x.planner.Build(lists, nil, x.options)
	if path := tree.CriticalPath(nil); int(path) < x.cutTransactions || int(path) < len(s.items)/4 {
		return tree, x.runTree(ctx, spans, tree, 0)
	}
	offset := x.count % x.stageTransactions
	s.judge(0, len(s.items))
	options := x.options
	options.Claimable = func(u dtt.Unit) bool {
		if !s.claimable(u) || len(s.slot(s.named[u].slot).before) > claimedRowBytes {
			return false
		}
		_, err := s.nameOfUnit(u, offset)
		return err == nil
	}
	cut := x.planner.Checkpoint(tree, lists, nil, options)
	if cut.Cuts() == 0 {
		return tree, x.runTree(ctx, spans, tree, 0)
	}
	recorded, err := x.pool.Record(ctx, cut, s.checkpoints(spans, cut, 0))
	if err != nil {
		return dtt.Tree{}, err
	}
	return recorded.Rename(func(u dtt.Unit) (dtt.Unit, error) { return s.nameOfUnit(u, offset) })
}

// runTree runs a tree of transactions of the stage, the first of which is given. Its claims name units by
// number.
func (x *Executor) runTree(ctx context.Context, spans []Span, tree dtt.Tree, from int) error {
	if tree.Cuts() > 0 {
		err := x.pool.RunCheckpoints(ctx, tree, x.scratch.checkpoints(spans, tree, from))
		if errors.Is(err, dtt.ErrCheckpoint) {
			err = fmt.Errorf("tree: %w: %w", FaultTreeCutFailed, err)
		}
		return err
	}
	return x.pool.Run(ctx, tree, func(ctx context.Context, worker, first, count int) error {
		return x.scratch.runLeaf(ctx, spans, worker, 0, from+first, count)
	})
}

// record adds the stage's verdicts to the entries and receipts, and its tree to those before.
func (x *Executor) record(spans []Span, tree dtt.Tree) error {
	s := x.scratch
	for i := range s.items {
		it, d := &s.items[i], &s.decisions[i]
		if it.list != nil && x.hasDisputes() {
			return fmt.Errorf("access lists: %w: transaction %s has one while disputes of edition 1 are open", FaultAccess, s.nameOf(spans, i))
		}
		receipt := object.Receipt{Verdict: d.verdict, Cost: d.cost}
		if d.told != nil {
			receipt.Result = *d.told
		}
		x.receipts.Add(1, receipt)
		span := &spans[it.span]
		e := x.entry(span.Batch.ID, span.Order)
		if n := len(e.Runs); n > 0 && e.Runs[n-1].First+e.Runs[n-1].Count == it.index && e.Runs[n-1].Verdict == d.verdict {
			e.Runs[n-1].Count++
		} else {
			e.Runs = append(e.Runs, object.Run{First: it.index, Count: 1, Verdict: d.verdict})
		}
		if d.exclusion != nil {
			d.exclusion.Index = it.index
			e.Excluded = append(e.Excluded, *d.exclusion)
		}
		x.note(span, i)
	}
	x.stages = append(x.stages, tree)
	x.count += len(s.items)
	return nil
}

// entry returns the last entry if it is of the batch and order, or a new one.
func (x *Executor) entry(batch object.Hash, order uint64) *object.Entry {
	if n := len(x.entries); n > 0 && x.entries[n-1].Batch == batch && x.entries[n-1].Order == order {
		return &x.entries[n-1]
	}
	x.entries = append(x.entries, object.Entry{Batch: batch, Order: order})
	return &x.entries[len(x.entries)-1]
}
