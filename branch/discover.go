package branch

import (
	"context"
	"errors"
	"fmt"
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

// A call that cannot tell what it touches runs alone. Where a stage has many of them, its proposer finds out
// by running it (package accesslist), keeps the results, and publishes what each call has touched. Validators
// use these lists in place of what the calls declare, so that they run side by side there, too.

// sharedTransactions is the fewest transactions that a tree shares among workers: two of the smallest leaves
// of package dtt.
const sharedTransactions = 128

// discoveryCalls is how many calls of a stage would have to run alone for discovery to pay. They also have to
// be so frequent that, on average, too few transactions lie between them to share among workers.
const discoveryCalls = sharedTransactions

// Access returns the access lists that have been found so far, nil if there are none.
func (x *Executor) Access() *object.Access { return x.discovered.Record() }

// CheckAccess checks that a block publishes access lists only if it may.
func CheckAccess(b Block) error {
	if b.Header.Access.IsZero() {
		return nil
	}
	edition, err := EditionOf(b)
	if err == nil && (!editions.Of(edition).AccessLists || b.Branch.IsZero()) {
		err = fmt.Errorf("%w: it has access lists, which blocks of branches have from edition %d on", FaultReserved, editions.Edition2)
	}
	return err
}

// runAsPublished runs the spans of a block by its tree and its lists. If an erasure has taken the lists, the
// tree cannot be checked any more, and the executor finds an order of its own.
func (l *Ledger) runAsPublished(ctx context.Context, x *Executor, p *prepared, spans []Span) error {
	switch {
	case p.lists != nil && l.Erased.Now().InPlaceOf(p.Header.Access) != p.Header.Access:
		return x.Propose(ctx, spans)
	case p.lists != nil && len(p.lists.Lists) == 0:
		return fmt.Errorf("access lists: %w: the record has none", FaultAccess)
	}
	x.Confine(p.lists)
	return x.Follow(ctx, spans, p.tree)
}

// runsCall says whether the item, which is of the span, is a call that runs.
func (it *item) runsCall(span *Span) bool {
	return it.tx.Kind == object.TransactionCall && !span.Decided
}

// hasDisputes says whether disputes of edition 1 are open. What a transaction declares decides those, so no
// list may stand in its place: the state would depend on what the proposer has put there.
func (x *Executor) hasDisputes() bool { return x.book != nil && x.book.Count() > 0 }

// isWorthDiscovery says whether the stage is to be run by discover.
func (x *Executor) isWorthDiscovery() bool {
	s := x.scratch
	if !editions.Of(x.edition).AccessLists || s.alone < x.discoveryCalls || x.hasDisputes() {
		return false
	}
	calls := 0
	for i := range s.items {
		if it := &s.items[i]; it.alone && it.tx.Kind == object.TransactionCall {
			calls++
		}
	}
	return calls >= x.discoveryCalls && calls*sharedTransactions >= len(s.items)
}

// discover runs and applies a stage without a tree, and builds that from what the transactions have touched.
func (x *Executor) discover(ctx context.Context, spans []Span) error {
	s := x.scratch
	execute := func(i int, v *accesslist.View) error {
		h := &s.hands[v.Worker()]
		h.open = openView{View: v, runtime: s.runtime}
		defer func() { h.open = openView{} }()

		s.decisions[i] = decision{}
		if err := s.runOne(ctx, &spans[s.items[i].span], i, 0, h); err != nil {
			return s.failure(spans, i, err)
		}
		return nil
	}
	listed, note := x.listing(spans)
	rows, err := accesslist.Run(ctx, x.pool, x.tree, len(s.items), execute, note)
	if *s = *listed; err != nil {
		return err
	}

	// The new state needs nothing of the tree, and is made beside it.
	var after state.Tree
	var update errgroup.Group
	update.Go(func() (err error) {
		after, err = x.tree.Update(ctx, x.writer, rows.Edits(), x.pool.Workers())
		return err
	})
	tree, err := x.buildTree(ctx)
	if err == nil {
		err = x.record(spans, tree)
	}
	err = errors.Join(err, update.Wait())
	x.tree = after
	return err
}

// listing returns the stage without its items, and a function that adds each again: a call with the list of
// what it has touched. The other transactions, and calls that get no list, keep what they have declared. The
// function changes the stage's slots, which no transaction looks at meanwhile.
func (x *Executor) listing(spans []Span) (*stage, func(i int, t *accesslist.Touched) error) {
	s, listed := x.scratch, *x.scratch
	listed.items, listed.starts = make([]item, 0, len(s.items)), make([]uint32, 1, len(s.starts))
	listed.reaches, listed.alone = make([]reach, 0, 2*usualAccesses*len(s.items)), 0

	var declared []execution.Access
	return &listed, func(i int, t *accesslist.Touched) error {
		it := s.items[i]
		if it.runsCall(&spans[it.span]) && !it.isPremise { // a list would not tell that to those behind it
			it.list = x.discovered.Add(x.count+i, t)
		}
		if declared = declared[:0]; it.list == nil {
			listed.reaches = append(listed.reaches, s.reaches[s.starts[i]:s.starts[i+1]]...)
		} else {
			it.alone, it.below = false, nil
			x.discovered.Declare(it.list, func(a execution.Access) { declared = append(declared, a) })
		}
		listed.add(it, declared)
		if it.list != nil || it.alone {
			return nil
		}
		if err := listed.checkTouched(i, t); err != nil {
			return listed.failure(spans, i, err)
		}
		return nil
	}
}

// checkTouched fails if an item has touched a row that it does not declare: no validator would take its
// block.
func (s *stage) checkTouched(i int, t *accesslist.Touched) error {
	v := view{stage: s, declared: s.reaches[s.starts[i]:s.starts[i+1]], below: s.items[i].below}
	declares := func(k string, atLeast execution.Mode) bool {
		id, ok := s.table.find([]byte(k))
		return ok && slices.ContainsFunc(v.declared, func(r reach) bool { return r.slot == id && r.mode >= atLeast })
	}
	for _, k := range slices.Concat(t.Read, t.Below) {
		if !declares(k, execution.Read) && !v.readsBelow([]byte(k)) {
			return undeclared([]byte(k), "row")
		}
	}
	for _, k := range t.Written {
		if !declares(k, execution.Delta) {
			return undeclared([]byte(k), "row")
		}
	}
	return nil
}

// buildTree returns a tree for a stage that has run. It has no cuts, whose claims only a run by the tree
// would find.
func (x *Executor) buildTree(ctx context.Context) (dtt.Tree, error) {
	s := x.scratch
	// How long rows were before matters only for those that transactions could change side by side.
	if slices.ContainsFunc(s.table.all(), func(sl *slot) bool { return sl.shared && sl.contended() }) {
		if err := s.load(ctx, x.tree, x.pool.Workers()); err != nil {
			return dtt.Tree{}, err
		}
	}
	lists, err := s.lists(true)
	if err != nil {
		return dtt.Tree{}, err
	}
	return x.planner.Build(lists, nil, x.options), nil
}

// openView is the state as a transaction sees it while its stage is discovered: all of it.
type openView struct {
	*accesslist.View
	runtime Runtime
	authorship
}

// Field implements execution.View.
func (v *openView) Field(k []byte, name string) ([]byte, bool, error) {
	row, exists, err := v.Row(k)
	if err != nil || !exists {
		return nil, false, err
	}
	return v.runtime.Lookup(row, name)
}

// applyOpenly is apply on the hand's open view.
func (s *stage) applyOpenly(h *hand) error {
	effects := h.out.Effects
	h.after = h.after[:0]
	for i := range effects {
		before, err := h.open.Claim(effects[i].Key)
		if err != nil {
			return err
		}
		h.after = append(h.after, before)
	}

	for i, before := range h.after {
		row, exists, err := applyEffect(s.runtime, before.Data, before.Exists, &effects[i])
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
		h.open.Write(effects[i].Key, row)
	}
	return nil
}
