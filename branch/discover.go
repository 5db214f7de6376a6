package branch

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"golang.org/x/sync/errgroup"

	"aergo/branch/accesslist"
	"aergo/branch/dirtyrows"
	"aergo/dtt"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Access discovery. A call that cannot declare its rows has to run alone. If a [stage], a group of
// transactions that are executed together, has many such calls, the producer runs the stage optimistically
// instead (package accesslist). It then publishes in the block the rows that each call touched. Validators
// use these lists in place of the declarations, and so can run the calls in parallel.

// minParallelTransactions is the smallest number of single changes that a transaction tree spreads over
// several workers. It is twice the size of the smallest leaf that package dtt makes.
const minParallelTransactions = 128

// discoveryCalls is the number of calls in a [stage] that must run alone, because they cannot declare their
// rows, for [Executor.discover] to pay off. These calls must also be so frequent that the transactions
// between them are, on average, too few to run in parallel.
const discoveryCalls = minParallelTransactions

// discoverySteps is the work, in steps, for which [Executor.discover] pays off with fewer calls: that of
// discoveryCalls token transfers. The prediction of a long call stops early, so two such calls reach it.
const discoverySteps = discoveryCalls * transferSteps

// Access returns the access lists discovered so far, or nil if there are none.
func (x *Executor) Access() *object.Access { return x.discovered.Record() }

// CheckAccess checks that b publishes access lists only if its edition and kind allow them.
func CheckAccess(b Block) error {
	if b.Header.Access.IsZero() {
		return nil
	}
	edition, err := EditionOf(b)
	if err == nil && (!editions.Of(edition).AccessLists || b.Branch.IsZero()) {
		err = fmt.Errorf("%w: it has access lists, which need edition %d or later", FaultReserved, editions.Edition2)
	}
	return err
}

// runAsPublished runs the transactions in spans by the transaction tree and the access lists that are stored
// in their block. If an erasure has removed the lists, the stored tree cannot be checked any more, and the
// executor plans a new tree.
func (l *Ledger) runAsPublished(ctx context.Context, x *Executor, p *preparedBlock, spans []Span) (err error) {
	switch {
	case p.lists != nil && l.Erased.Now().Resolve(p.Header.Access) != p.Header.Access:
		err = x.Propose(ctx, spans)
	case p.lists != nil && len(p.lists.Lists) == 0:
		err = fmt.Errorf("access lists: %w: the record is empty", FaultAccess)
	default:
		x.SetAccessLists(p.lists)
		err = x.Follow(ctx, spans, p.tree)
	}
	if err != nil {
		return err
	}
	return x.countConflicts(ctx)
}

// runsCall reports whether the transaction is a contract call that will be executed. A call is not executed
// if span, to which it belongs, already has its verdict.
func (it *stageTx) runsCall(span *Span) bool {
	return it.tx.Kind == object.TransactionCall && !span.Decided
}

// hasDisputes reports whether there are unresolved conflicts from edition 1. A transaction resolves such
// conflicts according to the accesses that it declares. So while any exist, the access list published in the
// block must not replace the transaction's own declaration: the state would depend on a list to which the
// block's producer is free to add rows.
func (x *Executor) hasDisputes() bool { return x.disputes != nil && x.disputes.Count() > 0 }

// isWorthDiscovery reports whether the current group of transactions has enough work in calls that would have
// to run alone for [Executor.discover] to pay off. That method runs the transactions optimistically, and
// finds their accesses as it goes.
func (x *Executor) isWorthDiscovery() bool {
	s := x.stage
	if !editions.Of(x.edition).AccessLists || s.alone < min(2, x.discoveryCalls) && s.reserved == nil || x.hasDisputes() {
		return false
	}
	calls, steps := 0, 0
	for i := range s.txs {
		if it := &s.txs[i]; (it.alone || it.reserved != nil) && it.tx.Kind == object.TransactionCall {
			calls, steps = calls+1, steps+int(it.steps)
		}
	}
	areMany := calls >= x.discoveryCalls && calls*minParallelTransactions >= len(s.txs)
	areLong := calls >= 2 && steps >= discoverySteps && steps/transferSteps*minParallelTransactions >= len(s.txs)
	return areMany || areLong
}

// discover runs the stage's transactions in parallel without knowing their accesses in advance. It writes
// their changes, and then builds the transaction tree from the rows that they touched.
func (x *Executor) discover(ctx context.Context, spans []Span) error {
	s := x.stage
	execute := func(i int, v *accesslist.View) error {
		h := &s.workers[v.Worker()]
		h.discovery = discoveryView{View: v, runtime: s.runtime}
		defer func() { h.discovery = discoveryView{} }()

		s.results[i] = txResult{}
		if err := s.runOne(ctx, &spans[s.txs[i].span], i, 0, h); err != nil {
			return s.wrapError(spans, i, err)
		}
		return nil
	}
	listed, note := x.relistStage(spans)
	rows, err := accesslist.Run(ctx, x.pool, x.tree, len(s.txs), execute, note)
	*s = *listed
	if err != nil {
		return err
	}

	// Updating the state does not depend on the transaction tree, so the two are computed concurrently.
	var after state.Tree
	var update errgroup.Group
	update.Go(func() (err error) {
		after, err = x.tree.Update(ctx, x.writer, rows.Edits(), x.pool.Workers())
		return err
	})
	tree, err := x.buildTree(ctx)
	if err == nil {
		err = x.recordResults(spans, tree)
	}
	err = errors.Join(err, update.Wait())
	x.tree = after
	return err
}

// relistStage returns a copy of x.stage without transactions, and a function that adds transaction i to the
// copy once it has run. A call is added with an access list of the rows that it touched. Other transactions,
// and calls that get no list, keep their declared accesses. The function modifies the stage's [slot] values,
// which [Executor.discover] does not read while it runs transactions.
func (x *Executor) relistStage(spans []Span) (*stage, func(i int, t *accesslist.Accesses) error) {
	s, listed := x.stage, *x.stage
	listed.txs = make([]stageTx, 0, len(s.txs))
	listed.starts = make([]uint32, 1, len(s.starts))
	listed.accesses = make([]slotAccess, 0, 2*usualAccesses*len(s.txs))
	listed.alone, listed.reserved = 0, nil

	var declared []execution.Access
	return &listed, func(i int, t *accesslist.Accesses) error {
		it := s.txs[i]
		if it.runsCall(&spans[it.span]) {
			it.steps = uint32(min(s.results[i].cost, math.MaxUint32))
		}
		if it.runsCall(&spans[it.span]) && !it.changesDependency { // a list would hide the dependency from later transactions
			it.list = x.discovered.Add(x.count+i, t)
		}
		declared = declared[:0]
		if it.list == nil {
			listed.accesses = append(listed.accesses, s.accesses[s.starts[i]:s.starts[i+1]]...)
		} else {
			it.alone = false
			it.prefixes, it.reserved = nil, nil
			x.discovered.Declare(it.list, func(a execution.Access) { declared = append(declared, a) })
		}
		listed.add(it, declared)
		if it.list != nil || it.alone {
			return nil
		}
		if err := listed.checkTouched(i, t); err != nil {
			return listed.wrapError(spans, i, err)
		}
		return nil
	}
}

// checkTouched fails if transaction i has touched a row that it does not declare. Validators would reject
// such a block.
func (s *stage) checkTouched(i int, t *accesslist.Accesses) error {
	v := view{stage: s, declared: s.accesses[s.starts[i]:s.starts[i+1]], prefixes: s.txs[i].prefixes}
	declares := func(k string, atLeast execution.Mode) bool {
		id, ok := s.table.find([]byte(k))
		return ok && slices.ContainsFunc(v.declared, func(r slotAccess) bool { return r.slot == id && r.mode >= atLeast })
	}
	for _, k := range slices.Concat(t.Read, t.Below) {
		if !declares(k, execution.Read) && !v.mayScan([]byte(k)) {
			return undeclared([]byte(k), "row")
		}
	}
	for _, k := range t.Written {
		if !declares(k, execution.Delta) && !isBelowAny(s.txs[i].reserved, []byte(k)) {
			return undeclared([]byte(k), "row")
		}
	}
	return nil
}

// buildTree returns a transaction tree for x.stage, a group of transactions that has already run. The tree
// has no cuts, which let dependent transactions run in parallel (see spaces.go). A cut states intermediate
// row values, and these can only be recorded by running the tree.
func (x *Executor) buildTree(ctx context.Context) (dtt.Tree, error) {
	s := x.stage
	// A row's size before the stage matters only if transactions could change the row in parallel, so load
	// the rows only in that case.
	if slices.ContainsFunc(s.table.all(), func(sl *slot) bool { return sl.shared && sl.contended() }) {
		if err := s.load(ctx, x.tree, x.pool.Workers()); err != nil {
			return dtt.Tree{}, err
		}
	}
	lists, err := s.accessLists(true)
	if err != nil {
		return dtt.Tree{}, err
	}
	return x.planner.Build(lists, s.costs(), x.options), nil
}

// discoveryView is the view of the state that a transaction has while it runs to find out which rows it
// accesses. Unlike the usual view, it is not restricted to declared accesses.
type discoveryView struct {
	*accesslist.View
	runtime Runtime
	txContext
}

// Field implements execution.View.
func (v *discoveryView) Field(k []byte, name string) ([]byte, bool, error) {
	row, exists, err := v.Row(k)
	if err != nil || !exists {
		return nil, false, err
	}
	return v.runtime.Lookup(row, name)
}

// applyDiscovered applies a transaction's effects, as apply does, in a run whose purpose is to discover which
// rows the transaction accesses.
func (s *stage) applyDiscovered(h *workerState) error {
	effects := h.out.Effects
	h.after = h.after[:0]
	for i := range effects {
		before, err := h.discovery.Claim(effects[i].Key)
		if err != nil {
			return err
		}
		h.after = append(h.after, before)
	}

	for i, before := range h.after {
		row, exists, err := applyEffect(s.runtime, nil, before.Data, before.Exists, &effects[i])
		if errors.Is(err, execution.ErrEffect) {
			h.out.Exclude(tooLarge(&effects[i]))
			return nil
		}
		if err != nil {
			return err
		}
		h.after[i] = dirtyrows.Row{Data: row, Exists: exists}
	}

	for i, row := range h.after {
		h.discovery.Write(effects[i].Key, row)
	}
	return nil
}
