package branch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/branch/chain"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table/execution"
)

// markWindow is the maximum age, in blocks, of the mark of an order or of a batch that enters without an
// order. A mark is the head on which the record was signed.
const markWindow = 4096

// MarkTooOld reports whether a batch is too old to enter a block of the given height. mark is the height of
// the block on which the batch was signed, and may be at most markWindow blocks earlier.
func MarkTooOld(mark, height uint64) bool { return height > mark+markWindow }

// Validate checks b by executing it again on its parent's state. It checks every signature and permission,
// the transaction tree, every verdict and every root. The parent must have been validated. If b is a merge,
// so must the merged head, at least by the rules of the fork that made it (see CheckForeign).
func (l *Ledger) Validate(ctx context.Context, b Block) error {
	p, err := l.prepare(ctx, b)
	if err == nil {
		scratch := l.takeStage()
		defer l.releaseStage(scratch)
		err = l.validate(ctx, p, scratch)
	}
	return atBlock(b, err)
}

// IsVouchedFor reports whether b is accepted even if it fails to execute, because an erasure lists it.
func (l *Ledger) IsVouchedFor(_ context.Context, b Block) bool {
	return !b.Branch.IsZero() && l.Erased.Now().Of(b.ID) != nil
}

// AreValid reports whether Validate accepts all of the blocks. For many small blocks it is much cheaper,
// because it verifies their signatures as one batch, and executes them in the same memory.
func (l *Ledger) AreValid(ctx context.Context, blocks []Block) bool {
	signatures := l.newSignatureBatch()
	scratch := l.takeStage()
	defer l.releaseStage(scratch)
	prepared := make([]*preparedBlock, len(blocks))
	for i, b := range blocks {
		var err error
		if prepared[i], err = l.loadParts(ctx, b, signatures); err != nil {
			return false
		}
	}

	signatures.start(ctx, 1)
	if signatures.wait() != nil {
		return false
	}
	return !slices.ContainsFunc(prepared, func(p *preparedBlock) bool { return l.validate(ctx, p, scratch) != nil })
}

// validate validates a prepared block without storing anything.
func (l *Ledger) validate(ctx context.Context, p *preparedBlock, scratch *stage) error {
	return l.finishValidation(ctx, p, func() (*Executor, error) {
		w, err := store.NewScratch(ctx, l.Objects)
		w.Again = true
		return l.newExecutor(l.Chain, w, p.next(), scratch), err
	})
}

// Accept is like Validate, but writes the nodes of the block's trees to w, which must hold the parent's. If
// it fails, w must be rolled back.
func (l *Ledger) Accept(ctx context.Context, w store.Writer, b Block) error {
	p, err := l.prepare(ctx, b)
	if err == nil {
		err = l.accept(ctx, w, p, newStage(l.Runtime, l.Workers.Workers()))
	}
	return atBlock(b, err)
}

// accept validates a prepared block, writing through w. Written nodes are also cached for the next block.
func (l *Ledger) accept(ctx context.Context, w store.Writer, p *preparedBlock, scratch *stage) error {
	return l.finishValidation(ctx, p, func() (*Executor, error) {
		x := l.newExecutor(l.Chain, w, p.next(), scratch)
		x.cacheWrites(w, l.Erased.Now())
		return x, nil
	})
}

// preparedAhead is the number of prepared blocks that AcceptAll queues, which bounds its memory.
const preparedAhead = 1

// AcceptAll calls Accept for a sequence of blocks in which parents come first. While one block is executed,
// the next is read and its signatures are verified.
//
// next returns the blocks, and false after the last; it is called on another goroutine. done, if not nil, is
// called for each accepted block. AcceptAll stops at the first block that fails, and returns its error.
func (l *Ledger) AcceptAll(ctx context.Context, w store.Writer, next func() (Block, bool, error), done func(Block) error) error {
	ctx, cancel := context.WithCancel(ctx)
	ready := make(chan *preparedBlock, preparedAhead)
	var failure error // set by the goroutine; read only after ready is closed
	go func() {
		defer close(ready)
		for {
			b, more, err := next()
			if err != nil || !more {
				failure = err
				return
			}
			p, err := l.prepare(ctx, b)
			if err != nil {
				failure = atBlock(b, err)
				return
			}
			select {
			case ready <- p:
			case <-ctx.Done():
				failure = errors.Join(ctx.Err(), p.signatures.wait())
				return
			}
		}
	}()
	var err error
	scratch := newStage(l.Runtime, l.Workers.Workers())
	for p := range ready {
		if err != nil {
			_ = p.signatures.wait()
			continue
		}
		if err = atBlock(p.Block, l.accept(ctx, w, p, scratch)); err == nil && done != nil {
			err = done(p.Block)
		}
		if err != nil {
			cancel()
		}
	}

	cancel()
	if err != nil {
		return err
	}
	return failure
}

func atBlock(b Block, err error) error {
	if err != nil {
		return fmt.Errorf("block %s at height %d: %w", b.ID.Short(), b.Height, err)
	}
	return nil
}

// preparedBlock is a block that has passed all checks that do not need the state of earlier blocks. Its
// signatures are being verified in the background.
type preparedBlock struct {
	Block
	cited          *directory.Directory // determines permissions for the block
	parent         *Block
	heights        *chain.HeightIndex // built on demand by ancestors
	body           *object.Body
	orders         []*object.Order
	batches        []Batch
	batchOf        []int32 // for each entry, the index in batches
	tree           dtt.Tree
	lists          *object.Access // nil if the block publishes none
	signatures     *signatureBatch
	edition        uint64
	reconciliation *Reconciliation
}

// ancestors returns the index of the block's parent chain. The block must have a parent.
func (p *preparedBlock) ancestors(c Chain) *chain.HeightIndex {
	if p.heights == nil {
		p.heights = chain.NewHeightIndex(c, *p.parent)
	}
	return p.heights
}

// prepare loads and checks the parts of the block b, and starts to verify their signatures in the background.
// The signatures are half of the work of validation, and independent of the rest.
func (l *Ledger) prepare(ctx context.Context, b Block) (*preparedBlock, error) {
	p, err := l.loadParts(ctx, b, l.newSignatureBatch())
	if err == nil {
		p.signatures.start(ctx, l.Workers.Workers())
	}
	return p, err
}

// loadParts loads and checks the objects that belong to the block b, such as its body, orders and batches,
// and queues their signatures for verification. The parent must be stored, but need not have been executed.
func (l *Ledger) loadParts(ctx context.Context, b Block, signatures *signatureBatch) (*preparedBlock, error) {
	p := &preparedBlock{Block: b, signatures: signatures}
	isScratch := l.IsScratch != nil && l.IsScratch(ctx, b.ID)
	if isScratch {
		p.signatures = l.newSignatureBatch() // never verified
	}

	var err error
	if err = l.checkHeader(ctx, p); err != nil {
		return nil, err
	}
	if p.edition, err = EditionOf(b); err != nil {
		return nil, err
	}
	if p.body, err = l.Body(ctx, b); err != nil {
		return nil, err
	}
	if p.orders, err = l.checkOrders(ctx, p); err != nil {
		return nil, err
	}

	ids, batchOf := batchesOf(p.body)
	p.batchOf = batchOf
	if p.batches, err = l.loadBatches(ctx, ids, p.edition, p.signatures); err != nil {
		return nil, err
	}
	if isScratch {
		p.signatures = signatures
	} else if err = l.ProtectionChecker().CheckBlock(ctx, b, p.cited); err != nil {
		return nil, err
	}
	if p.tree, err = l.TreeToRun(ctx, b); err != nil {
		return nil, err
	}
	if p.lists, err = l.Access(ctx, b); err != nil {
		return nil, err
	}
	return p, nil
}

// finishValidation checks the entries of a prepared block and executes it. A bad signature takes precedence
// over any other error.
func (l *Ledger) finishValidation(ctx context.Context, p *preparedBlock, executor func() (*Executor, error)) error {
	spans, err := l.checkEntries(ctx, p)
	if err == nil {
		var x *Executor
		if x, err = executor(); err == nil {
			err = l.execute(ctx, x, p, spans)
		}
	}
	if err := p.signatures.wait(); err != nil {
		return err
	}
	return err
}

// prepareMerge repeats the analysis that the producer made before running the block's merge or replay, if
// any. It returns the ranges of transactions to run, and the running merge logic ([ResolverSession]), which
// may be nil. base is the state before the block, and nodes reads other states.
func (l *Ledger) prepareMerge(
	ctx context.Context, p *preparedBlock, base state.Tree, nodes state.NodeReader, spans []Span,
) ([]Span, *ResolverSession, error) {
	resolving, err := l.prepareResolver(ctx, p, base, spans)
	if err != nil || !editions.Of(p.edition).ComparesStates || p.parent == nil {
		return spans, resolving, err
	}

	m := Sides{
		Next:      p.next(),
		Target:    *p.parent,
		Source:    *p.parent,
		Mode:      p.MergeMode,
		Spans:     spans,
		Resolving: resolving,
		Nodes:     nodes,
		Directory: p.cited,
	}
	if p.isMerge() {
		m.Source, err = l.mergeSource(ctx, p)
	}
	if err == nil && editions.Of(p.edition).CellMerge {
		spans, err = p.reconcileAndCheck(ctx, l, m)
	} else if err == nil && p.isMerge() {
		if p.reconciliation, err = l.Reconcile(ctx, p.edition, m); err == nil {
			err = checkRetried(p.reconciliation.Again, spans)
		}
	}
	if err != nil && resolving != nil {
		return nil, nil, errors.Join(err, resolving.Close())
	}
	return spans, resolving, err
}

// isMerge reports whether the block has a merge order.
func (p *preparedBlock) isMerge() bool {
	return slices.ContainsFunc(p.orders, func(o *object.Order) bool { return o.Kind == object.OrderMerge })
}

// checkRetried checks that the previously excluded transactions that the merge decides again (the spans with
// Again set) are exactly the transactions in want.
func checkRetried(want, spans []Span) error {
	open := map[TxID]bool{}
	for i := range want {
		open[TxID{Batch: want[i].Batch.ID, Index: want[i].First}] = true
	}
	for i := range spans {
		s := &spans[i]
		for at := s.First; s.Again && at < s.First+s.Count; at++ {
			id := TxID{Batch: s.Batch.ID, Index: at}
			if !open[id] {
				return fmt.Errorf("batch %s: %w: transaction %d is already excluded on this branch", s.Batch.ID.Short(), FaultDecided, at)
			}
			delete(open, id)
		}
	}
	for id := range open {
		return fmt.Errorf("%w: the source resolved the conflict that excluded transaction %s.%d, but the merge omits it",
			FaultUndecided, id.Batch.Short(), id.Index)
	}
	return nil
}

// prepareResolver opens and returns a session of the branch's merge logic, if the block is a merge whose
// conflicts that logic decides. Otherwise it returns nil. In either case it first calls SettleSpans if the
// block is of edition 0.
func (l *Ledger) prepareResolver(ctx context.Context, p *preparedBlock, base state.Tree, spans []Span) (*ResolverSession, error) {
	if !editions.Of(p.edition).ComparesStates {
		if err := SettleSpans(ctx, l.Chain, l.RuntimeOf(0), base, spans, l.Workers.Workers()); err != nil {
			return nil, err
		}
	}
	if p.MergeMode != object.ModeResolve {
		return nil, nil
	}
	if p.parent == nil {
		return nil, fmt.Errorf("%w: the first block cannot be a merge", FaultResolver)
	}

	logic, err := l.MergeLogic(ctx, *p.parent, p.Branch)
	if err == nil && logic == nil && editions.Of(p.edition).LogicByName { // a header does not hold its branch's name
		logic, err = l.findMergeLogic(ctx, *p.parent, p.Resolver)
	}
	switch {
	case err != nil:
		return nil, err
	case logic == nil:
		return nil, fmt.Errorf("%w: it uses merge logic: %w", FaultResolver, ErrNoLogic)
	case logic.Hash() != p.Resolver:
		return nil, fmt.Errorf("%w: it uses merge logic %s, but its branch has %s", FaultResolver, p.Resolver.Short(), logic.Hash().Short())
	}

	source, err := l.mergeSource(ctx, p)
	if err != nil {
		return nil, err
	}
	bases, err := l.loadResolverBases(ctx, p)
	if err != nil {
		return nil, err
	}

	owner := p.cited.OwnerFor(p.Producer, p.edition)
	return l.OpenResolver(ctx, ResolverInput{
		Next:          p.next(),
		Logic:         logic,
		Owner:         owner,
		Target:        *p.parent,
		Source:        source,
		ResolverBases: bases,
	}, spans)
}

// mergeSource returns the source head of the block's merge order.
func (l *Ledger) mergeSource(ctx context.Context, p *preparedBlock) (Block, error) {
	for _, o := range p.orders {
		if o.Kind == object.OrderMerge {
			return l.Block(ctx, o.Source)
		}
	}
	return Block{}, fmt.Errorf("%w: it uses merge logic, but has no merge order", FaultResolver)
}

// next returns the [NextBlock] from which the block's producer started: its parent and its time. It omits the
// head of the merge's source, since the block's time has already been checked against that head.
func (p *preparedBlock) next() NextBlock { return NextBlock{Parent: p.parent, Now: p.TimeMillis} }

// execute runs a block's transactions, which spans lists, and compares the results with the block's header
// and body.
func (l *Ledger) execute(ctx context.Context, x *Executor, p *preparedBlock, spans []Span) error {
	x.useEdition(l, p.edition)
	x.directory = p.cited
	parentVerdicts := state.EmptyRoot()
	if p.parent != nil {
		parentVerdicts = p.parent.Header.Account
	}

	f, err := l.checkFounding(p)
	if err != nil {
		return err
	}
	if f != nil {
		if err := x.storeMergeLogic(ctx, p.Branch, f); err != nil {
			return err
		}
	}

	spans, resolving, err := l.prepareMerge(ctx, p, x.State(), x.Nodes(l.Objects), spans)
	if errors.Is(err, execution.ErrResolver) && editions.Of(p.edition).CellMerge {
		return fmt.Errorf("%w: %w", FaultLogic, err)
	}
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()

	x.SetReconciliation(p.reconciliation)
	// The verdict tree needs only the verdicts, so it is written concurrently with the last state update.
	after := &verdictsFuture{done: make(chan struct{})}
	write := func() {
		defer close(after.done)
		after.tree, after.err = x.WriteVerdicts(ctx, parentVerdicts)
	}
	begin := sync.OnceFunc(func() {
		if x.count < minParallelTransactions { // a goroutine would cost more than it saves
			write()
		} else {
			go write()
		}
	})
	x.onDecided = begin
	err = l.runAsPublished(ctx, x, p, spans)
	begin() // the executor may not have called it, as in a block without transactions
	<-after.done
	if err != nil {
		if errors.Is(err, execution.ErrResolver) {
			return fmt.Errorf("%w: %w", FaultLogic, err)
		}
		return err
	}

	if err := l.compareResults(ctx, p.Block, p.body, x, after); err != nil || !p.Branch.IsZero() {
		return err
	}
	return p.checkDirectory(ctx, x.State())
}

// verdictsFuture is a verdict tree that is being written. The other fields are valid once done is closed.
type verdictsFuture struct {
	done chan struct{}
	tree VerdictTree
	err  error
}

// compareResults checks the results of x against the header and body of b.
func (l *Ledger) compareResults(ctx context.Context, b Block, body *object.Body, x *Executor, verdicts *verdictsFuture) error {
	ran := object.Body{Orders: body.Orders, Entries: x.Entries()}
	erased := l.Erased.Allow(b.ID, body, &ran)
	if err := compareBodies(body, &ran); err != nil {
		return err
	}
	// If a block overwrites one erased value with another, both have the same replacement, so the block
	// changes nothing and ends at its parent's state root.
	if got, now := x.State().Root(), l.Erased.Now(); now.Resolve(got) != now.Resolve(b.Header.State) {
		return fmt.Errorf("%w: state root is %s, but execution gives %s", FaultStateRoot, b.Header.State.Short(), got.Short())
	}

	pieces, err := object.Split(object.KindReceipts, x.Receipts().Encode())
	if err != nil {
		return err
	}
	if got := pieces[len(pieces)-1].Hash; got != b.Receipts && !erased {
		return fmt.Errorf("%w: receipts are %s, but execution gives %s", FaultReceipts, b.Receipts.Short(), got.Short())
	}

	if err := cmp.Or(verdicts.err, checkOpaque(b, x.isOpaque), x.validateSteps(ctx, l.Chain)); err != nil {
		return err
	}
	if err := x.checkOpaqueRows(ctx, l.Chain, b, body.Orders); err != nil {
		return err
	}
	if got := verdicts.tree.Root(); got != b.Header.Account {
		return fmt.Errorf("%w: verdict root is %s, but execution gives %s", FaultAccountRoot, b.Header.Account.Short(), got.Short())
	}
	if b.Absorbed.IsZero() || b.Branch.IsZero() { // a Directory takes no transactions from the Directory that it follows
		return nil
	}

	source, err := l.Block(ctx, b.Absorbed)
	if err != nil {
		return err
	}
	return EachMissing(ctx, verdicts.tree, l.Verdicts(source), func(e BatchVerdicts) error {
		return fmt.Errorf("%w: it merges %s, but has no verdict for transaction %s.%d",
			FaultUndecided, source.ID.Short(), e.Batch.Short(), e.Runs[0].First)
	})
}

// compareBodies returns an error for the first difference between want, the body that a block has, and got,
// the body that results from executing the block again.
func compareBodies(want, got *object.Body) error {
	for i := range want.Entries {
		if i >= len(got.Entries) {
			return fmt.Errorf("%w: entry %d refers to a transaction that does not exist", FaultEntryForm, i)
		}
		w, g := &want.Entries[i], &got.Entries[i]
		for j := range w.Runs {
			if j >= len(g.Runs) || w.Runs[j] != g.Runs[j] {
				return fmt.Errorf("%w: transaction %s.%d: execution gives a different verdict",
					FaultVerdict, w.Batch.Short(), w.Runs[j].First)
			}
		}
		for j := range w.Excluded {
			if j >= len(g.Excluded) || !sameExclusion(&w.Excluded[j], &g.Excluded[j]) {
				return fmt.Errorf("%w: transaction %s.%d: execution gives a different reason for excluding it",
					FaultExclusion, w.Batch.Short(), w.Excluded[j].Index)
			}
		}
	}

	if wantHash, gotHash := object.Sum(want.Encode()), object.Sum(got.Encode()); wantHash != gotHash {
		return fmt.Errorf("%w: its entries differ from those that execution gives", FaultEntryForm)
	}
	return nil
}

func sameExclusion(a, b *object.Exclusion) bool {
	return a.Index == b.Index && a.Reason == b.Reason && a.Op == b.Op && string(a.Key) == string(b.Key) &&
		a.Field == b.Field && string(a.Found) == string(b.Found) && a.Block == b.Block
}

// addSignature loads the signature of the record id and adds it to a signatureBatch.
func (l *Ledger) addSignature(ctx context.Context, to *signatureBatch, domain key.Domain, signer object.Identity, id object.Hash) error {
	sig, err := l.Chain.Seal(ctx, id)
	if err != nil {
		return err
	}
	to.add(domain, signer, id, sig)
	return nil
}

// ErrForeign is wrapped when a block, batch or order belongs to another lineage.
var ErrForeign = problem.New("branch.foreign", "unrelated repository")
