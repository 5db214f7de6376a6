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

// markWindow is how many blocks back a batch's mark may lie if the batch enters without an order.
const markWindow = 4096

// MarkTooOld says whether a batch marked at height mark may no longer enter directly at
// the given height.
func MarkTooOld(mark, height uint64) bool { return height > mark+markWindow }

// Validate checks a block by executing it again on its parent's state: every signature,
// every right to enter, the tree, every verdict and every root. The parent has been
// validated, and so has what the block absorbed, at least as a foreign block.
func (l *Ledger) Validate(ctx context.Context, b Block) error {
	p, err := l.prepare(ctx, b)
	if err == nil {
		err = l.finish(ctx, p, func() (*Executor, error) {
			w, err := store.NewScratch(ctx, l.Objects)
			w.Again = true
			return l.newExecutor(l.Chain, w, p.next(), newStage(l.Runtime, l.Workers.Workers())), err
		})
	}
	return atBlock(b, err)
}

// Accept is Validate that keeps what execution writes: the nodes of the block's trees go to
// w, which holds those of its parent. If it fails, w must be rolled back.
func (l *Ledger) Accept(ctx context.Context, w store.Writer, b Block) error {
	p, err := l.prepare(ctx, b)
	if err == nil {
		err = l.accept(ctx, w, p, newStage(l.Runtime, l.Workers.Workers()))
	}
	return atBlock(b, err)
}

// accept executes a prepared block through w. What it writes is kept in memory too: the next
// block reads it.
func (l *Ledger) accept(ctx context.Context, w store.Writer, p *prepared, scratch *stage) error {
	return l.finish(ctx, p, func() (*Executor, error) {
		x := l.newExecutor(l.Chain, w, p.next(), scratch)
		x.writer = x.nodes.Through(w)
		return x, nil
	})
}

// preparedAhead is how many blocks AcceptAll prepares before the one that is executed is done:
// what is in memory is bounded by it.
const preparedAhead = 1

// AcceptAll is Accept for blocks one after another, each of which may be the parent of a
// later one. While one is executed the next is read and its signatures are checked, so that
// no processor waits for another. next gives the blocks, and false after the last one; it
// runs beside the execution of earlier blocks. done, which may be nil, is told of each block
// that has been accepted. After a failure nothing is accepted any more; the error is that of
// the first block that fails.
func (l *Ledger) AcceptAll(ctx context.Context, w store.Writer, next func() (Block, bool, error), done func(Block) error) error {
	ctx, cancel := context.WithCancel(ctx)
	ready := make(chan *prepared, preparedAhead)
	var failure error // of reading ahead; to be looked at when ready is closed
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
				failure = errors.Join(ctx.Err(), p.seals.wait())
				return
			}
		}
	}()
	var err error
	scratch := newStage(l.Runtime, l.Workers.Workers())
	for p := range ready {
		if err != nil {
			_ = p.seals.wait()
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

// prepared is a block of which all has been checked that needs nothing of what the blocks
// before it lead to. Its signatures are being checked.
type prepared struct {
	Block
	cited   *directory.Directory // that judges it
	parent  *Block
	line    *chain.Line // the parent with what is before it; see ancestors
	body    *object.Body
	orders  []*object.Order
	batches []Batch
	batchOf []int32 // of each entry, among batches
	tree    dtt.Tree
	lists   *object.Access // nil if it publishes none
	seals   *seals
	edition uint64 // of the rules that the block was made by
	merging *Reconciled
}

// ancestors returns the block's parent, which is there, with what is before it.
func (p *prepared) ancestors(c Chain) *chain.Line {
	if p.line == nil {
		p.line = chain.LineOf(c, *p.parent)
	}
	return p.line
}

// prepare reads a block whose parent has been read.
func (l *Ledger) prepare(ctx context.Context, b Block) (*prepared, error) {
	p := &prepared{Block: b, seals: l.newSeals()}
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
	if p.batches, err = l.loadBatches(ctx, ids, p.edition, p.seals); err != nil {
		return nil, err
	}
	if err = l.Judge().Block(ctx, b, p.cited); err != nil {
		return nil, err
	}
	if p.tree, err = l.Tree(ctx, b); err != nil {
		return nil, err
	}
	if p.lists, err = l.Access(ctx, b); err != nil {
		return nil, err
	}
	// Signatures are half of the work, and need nothing of the rest.
	p.seals.start(ctx, l.Workers.Workers())
	return p, nil
}

// finish executes a prepared block. What is wrong with a signature comes before what is
// wrong with what was signed.
func (l *Ledger) finish(ctx context.Context, p *prepared, executor func() (*Executor, error)) error {
	spans, err := l.checkEntries(ctx, p)
	if err == nil {
		var x *Executor
		if x, err = executor(); err == nil {
			err = l.execute(ctx, x, p, spans)
		}
	}
	if bad := p.seals.wait(); bad != nil {
		return bad
	}
	return err
}

// foresee finds what the merge of a block settles and, if it is one by a resolver, what that needs to know.
// It returns the spans to run. The block begins with base; nodes reads other states.
func (l *Ledger) foresee(ctx context.Context, p *prepared, base state.Tree, nodes state.NodeReader, spans []Span) ([]Span, *Resolving, error) {
	resolving, err := l.foreseeResolver(ctx, p, base, spans)
	if err != nil || !editions.Of(p.edition).ComparesStates || p.parent == nil {
		return spans, resolving, err
	}
	m := Sides{Next: p.next(), Target: *p.parent, Source: *p.parent, Mode: p.MergeMode, Spans: spans, Resolving: resolving, Nodes: nodes, Directory: p.cited}
	if p.merges() {
		m.Source, err = l.mergedIn(ctx, p)
	}
	if err == nil && editions.Of(p.edition).CellMerge {
		spans, err = p.followLaw(ctx, l, m)
	} else if err == nil && p.merges() {
		if p.merging, err = l.Reconcile(ctx, p.edition, m); err == nil {
			err = checkAgain(p.merging.Again, spans)
		}
	}
	if err != nil && resolving != nil {
		return nil, nil, errors.Join(err, resolving.Close())
	}
	return spans, resolving, err
}

// merges says whether the block has an order that merges something.
func (p *prepared) merges() bool {
	return slices.ContainsFunc(p.orders, func(o *object.Order) bool { return o.Kind == object.OrderMerge })
}

// checkAgain checks that a merge decides again what it has to of what was excluded before, and
// nothing else.
func checkAgain(want, spans []Span) error {
	open := map[TxID]bool{}
	for i := range want {
		open[TxID{Batch: want[i].Batch.ID, Index: want[i].First}] = true
	}
	for i := range spans {
		s := &spans[i]
		for at := s.First; s.Again && at < s.First+s.Count; at++ {
			id := TxID{Batch: s.Batch.ID, Index: at}
			if !open[id] {
				return fmt.Errorf("batch %s: %w: transaction %d is excluded here already", s.Batch.ID.Short(), FaultDecided, at)
			}
			delete(open, id)
		}
	}
	for id := range open {
		return fmt.Errorf("%w: the source has decided what transaction %s.%d was excluded for, and the merge leaves it out", FaultUndecided, id.Batch.Short(), id.Index)
	}
	return nil
}

// foreseeResolver finds what the merge of a block by a resolver needs to know, and what one of
// edition 0 settles.
func (l *Ledger) foreseeResolver(ctx context.Context, p *prepared, base state.Tree, spans []Span) (*Resolving, error) {
	if !editions.Of(p.edition).ComparesStates {
		if err := SettleSpans(ctx, l.Chain, l.RuntimeOf(0), base, spans, l.Workers.Workers()); err != nil {
			return nil, err
		}
	}
	if p.MergeMode != object.ModeResolve {
		return nil, nil
	}
	if p.parent == nil {
		return nil, fmt.Errorf("%w: a first block merges nothing", FaultResolver)
	}
	logic, err := l.MergeLogic(ctx, *p.parent, p.Branch)
	switch {
	case err != nil:
		return nil, err
	case logic == nil:
		return nil, fmt.Errorf("%w: it merges by a resolver: %w", FaultResolver, ErrNoLogic)
	case logic.Hash() != p.Resolver:
		return nil, fmt.Errorf("%w: it merges by resolver %s, its branch has %s", FaultResolver, p.Resolver.Short(), logic.Hash().Short())
	}
	source, err := l.mergedIn(ctx, p)
	if err != nil {
		return nil, err
	}
	grounds, err := l.readGrounds(ctx, p)
	if err != nil {
		return nil, err
	}
	owner := p.cited.OwnerFor(p.Producer, p.edition)
	return l.PrepareResolving(ctx, Resolve{Next: p.next(), Logic: logic, Owner: owner, Target: *p.parent, Source: source, Grounds: grounds}, spans)
}

// mergedIn returns the head that a block's order merges.
func (l *Ledger) mergedIn(ctx context.Context, p *prepared) (Block, error) {
	for _, o := range p.orders {
		if o.Kind == object.OrderMerge {
			return l.Block(ctx, o.Source)
		}
	}
	return Block{}, fmt.Errorf("%w: it merges by a resolver, and no order merges anything", FaultResolver)
}

// next returns the block as its maker has begun it. Its time has been checked against what it follows and
// absorbs.
func (p *prepared) next() Next { return Next{Parent: p.parent, Now: p.TimeMillis} }

// execute runs what a block takes and compares what comes of it with what the block says.
func (l *Ledger) execute(ctx context.Context, x *Executor, p *prepared, spans []Span) error {
	x.by(l, p.edition)
	x.known = p.cited
	account := state.EmptyRoot()
	if p.parent != nil {
		account = p.parent.Header.Account
	}
	f, err := l.checkFounding(p)
	if err != nil {
		return err
	}
	if f != nil {
		if err := x.found(ctx, p.Branch, f); err != nil {
			return err
		}
	}
	spans, resolving, err := l.foresee(ctx, p, x.State(), x.Nodes(l.Objects), spans)
	if errors.Is(err, execution.ErrResolver) && editions.Of(p.edition).CellMerge {
		return fmt.Errorf("%w: %w", FaultLogic, err)
	}
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()

	x.Merges(p.merging)
	// The new account needs the verdicts alone, and is made beside the new state.
	after := &pendingAccount{done: make(chan struct{})}
	begin := sync.OnceFunc(func() {
		go func() {
			defer close(after.done)
			after.account, after.err = x.Account(ctx, account)
		}()
	})
	x.decided = begin
	err = l.runAsPublished(ctx, x, p, spans)
	begin() // a block without transactions has not begun it
	<-after.done
	if err != nil {
		if errors.Is(err, execution.ErrResolver) {
			return fmt.Errorf("%w: %w", FaultLogic, err)
		}
		return err
	}
	if err := l.compare(ctx, p.Block, p.body, x, after); err != nil || !p.Branch.IsZero() {
		return err
	}
	return p.checkDirectory(ctx, x.State())
}

// pendingAccount is an account that is being made.
type pendingAccount struct {
	done    chan struct{}
	account Account
	err     error
}

// compare checks what an execution came to against what the block says.
func (l *Ledger) compare(ctx context.Context, b Block, body *object.Body, x *Executor, made *pendingAccount) error {
	ran := object.Body{Orders: body.Orders, Entries: x.Entries()}
	erased := l.Erased.Allow(b.ID, body, &ran)
	if err := compareBodies(body, &ran); err != nil {
		return err
	}
	if got := x.State().Root(); got != b.Header.State && got != l.Erased.Now().InPlaceOf(b.Header.State) {
		return fmt.Errorf("%w: state root is %s, execution gives %s", FaultStateRoot, b.Header.State.Short(), got.Short())
	}
	pieces, err := object.Split(object.KindReceipts, x.Receipts().Encode())
	if err != nil {
		return err
	}
	if got := pieces[len(pieces)-1].Hash; got != b.Receipts && !erased {
		return fmt.Errorf("%w: receipts are %s, execution gives %s", FaultReceipts, b.Receipts.Short(), got.Short())
	}
	if err := cmp.Or(made.err, checkOpaque(b, x.isOpaque), x.validateSteps(ctx, l.Chain)); err != nil {
		return err
	}
	if got := made.account.Root(); got != b.Header.Account {
		return fmt.Errorf("%w: account root is %s, execution gives %s", FaultAccountRoot, b.Header.Account.Short(), got.Short())
	}
	if b.Absorbed.IsZero() || b.Branch.IsZero() { // a Directory takes no transactions of the one that it follows
		return nil
	}
	source, err := l.Block(ctx, b.Absorbed)
	if err != nil {
		return err
	}
	return Missing(ctx, made.account, l.Account(source), func(e AccountEntry) error {
		return fmt.Errorf("%w: it absorbs %s but decides nothing of transaction %s.%d", FaultUndecided, source.ID.Short(), e.Batch.Short(), e.Runs[0].First)
	})
}

// compareBodies names the first verdict on which two bodies differ.
func compareBodies(want, got *object.Body) error {
	for i := range want.Entries {
		if i >= len(got.Entries) {
			return fmt.Errorf("%w: entry %d takes what is no transaction", FaultEntryForm, i)
		}
		w, g := &want.Entries[i], &got.Entries[i]
		for j := range w.Runs {
			if j >= len(g.Runs) || w.Runs[j] != g.Runs[j] {
				return fmt.Errorf("%w: transaction %s.%d: its verdict is not what execution gives", FaultVerdict, w.Batch.Short(), w.Runs[j].First)
			}
		}
		for j := range w.Excluded {
			if j >= len(g.Excluded) || !sameExclusion(&w.Excluded[j], &g.Excluded[j]) {
				return fmt.Errorf("%w: transaction %s.%d: it is not excluded for the reason given", FaultExclusion, w.Batch.Short(), w.Excluded[j].Index)
			}
		}
	}
	if wantHash, gotHash := object.Sum(want.Encode()), object.Sum(got.Encode()); wantHash != gotHash {
		return fmt.Errorf("%w: its entries are not in the form that execution gives", FaultEntryForm)
	}
	return nil
}

func sameExclusion(a, b *object.Exclusion) bool {
	return a.Index == b.Index && a.Reason == b.Reason && a.Op == b.Op && string(a.Key) == string(b.Key) &&
		a.Field == b.Field && string(a.Found) == string(b.Found) && a.Block == b.Block
}

// addSeal reads the signature beside a record and gathers it for checking.
func (l *Ledger) addSeal(ctx context.Context, to *seals, domain key.Domain, who object.Identity, id object.Hash) error {
	sig, err := l.Chain.Seal(ctx, id)
	if err != nil {
		return err
	}
	to.add(domain, who, id, sig)
	return nil
}

// ErrForeign is wrapped when something belongs to another lineage.
var ErrForeign = problem.New("branch.foreign", "foreign lineage")
