package branch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/branch/changed"
	"aergo/branch/discovery"
	"aergo/contract"
	"aergo/dtt"
	"aergo/repo/object"
	"aergo/repo/state"
)

// A call that cannot tell what it touches runs alone. Where a stage has many of them, its proposer finds out by running
// it (package discovery), keeps the results, and publishes what each call has touched. Whoever follows the block takes
// these lists in the place of what the calls declare, so that they run side by side there, too.

// AccessEdition is the first edition whose blocks may publish access lists.
const AccessEdition = 2

// discoveryCalls is how many calls of a stage would have to run alone for discovery to pay, and how many transactions
// there are at most for each of them. So many transactions are the fewest that a tree shares among workers.
const discoveryCalls = 128

// Access returns the access lists that have been found so far, nil if there are none.
func (x *Executor) Access() *object.Access { return x.discovered.Record() }

// CheckAccess checks that a block publishes access lists only if it may.
func CheckAccess(b Block) error {
	if b.Header.Access.IsZero() {
		return nil
	}
	edition, err := EditionOf(b)
	if err == nil && (edition < AccessEdition || b.Branch.IsZero()) {
		err = fmt.Errorf("%w: it has access lists, which blocks of branches have from edition %d on", FaultReserved, AccessEdition)
	}
	return err
}

// runAsPublished runs the spans of a block by its tree and its lists. If an erasure has taken the lists, the tree
// cannot be checked any more, and the executor finds an order of its own.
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

// hasDisputes says whether disputes of edition 1 are open. What a transaction declares decides those, so no list may
// stand in its place: the state would depend on what the proposer has put there.
func (x *Executor) hasDisputes() bool { return x.book != nil && x.book.Count() > 0 }

// isWorthDiscovery says whether the stage is to be run by discover.
func (x *Executor) isWorthDiscovery() bool {
	s := x.scratch
	if x.edition < AccessEdition || s.alone < x.discoveryCalls || x.hasDisputes() {
		return false
	}
	calls := 0
	for i := range s.items {
		if it := &s.items[i]; it.alone && it.tx.Kind == object.TransactionCall {
			calls++
		}
	}
	return calls >= x.discoveryCalls && calls*discoveryCalls >= len(s.items)
}

// discover runs and applies a stage without a tree, and builds that from what the transactions have touched.
func (x *Executor) discover(ctx context.Context, spans []Span) error {
	s := x.scratch
	found, err := discovery.Run(ctx, x.pool, x.tree, len(s.items), func(i int, v *discovery.View) error {
		h := &s.hands[v.Worker()]
		h.open = openView{View: v, runtime: s.runtime}
		defer func() { h.open = openView{} }()

		s.decisions[i] = decision{}
		if err := s.runOne(ctx, &spans[s.items[i].span], i, 0, h); err != nil {
			return s.failure(spans, i, err)
		}
		return nil
	})
	if err != nil {
		return err
	}

	// The new state needs nothing of the tree, and is made beside it.
	var after state.Tree
	var failed error
	var group sync.WaitGroup
	group.Go(func() { after, failed = x.tree.Update(ctx, x.writer, found.Rows.Edits(), x.pool.Workers()) })
	tree, err := x.treeOf(ctx, spans, found.Touched)
	if err == nil {
		err = x.record(spans, tree)
	}
	group.Wait()
	x.tree = after
	return errors.Join(err, failed)
}

// treeOf gives the calls of the stage the lists of what they have touched, and builds the tree for which these allow.
// The other transactions, and calls that get no list, keep what they have declared.
func (x *Executor) treeOf(ctx context.Context, spans []Span, touched []discovery.Touched) (dtt.Tree, error) {
	s := x.scratch
	items, starts, reaches := s.items, s.starts, s.reaches
	s.items, s.starts, s.reaches, s.alone = items[:0], make([]uint32, 1, len(starts)), make([]reach, 0, len(reaches)+usualAccesses*len(items)), 0

	var declared []contract.Access
	for i, it := range items {
		if it.runsCall(&spans[it.span]) && !it.isPremise { // a list would not tell that to those behind it
			it.list = x.discovered.Add(x.count+i, &touched[i])
		}
		if declared = declared[:0]; it.list == nil {
			s.reaches = append(s.reaches, reaches[starts[i]:starts[i+1]]...)
		} else {
			it.alone, it.below = false, nil
			x.discovered.Declare(it.list, func(a contract.Access) { declared = append(declared, a) })
		}
		s.add(it, declared)
	}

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
	*discovery.View
	runtime Runtime
	authorship
}

// Field implements contract.View.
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
		if errors.Is(err, contract.ErrEffect) {
			h.out.Exclude(tooLarge(&effects[i]))
			return nil
		}
		if err != nil {
			return err
		}
		h.after[i] = changed.Row{Data: row, Exists: exists}
	}

	for i, row := range h.after {
		h.open.Write(effects[i].Key, row)
	}
	return nil
}
