package branch

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch/accesslist"
	"aergo/branch/contention"
	"aergo/dtt"
	"aergo/repo/object"
	"aergo/table/execution"
)

// Hot finds, from what transactions declare and their access lists, at which rows they meet. It runs nothing
// and checks no signature. Transactions of different stages (see StageTransactions) never run side by side,
// so only those of one stage count as meeting, and memory follows the stage and the nodes of the tree, not
// the block. It keeps top rows for each node, and for the block contention.RootRows.
func (l *Ledger) Hot(ctx context.Context, b Block, tree dtt.Tree, top int) (*contention.Hotness, error) {
	spans, err := l.spansOf(ctx, b)
	if err != nil {
		return nil, err
	}
	touches, err := l.Touching(ctx, b)
	if err != nil {
		return nil, err
	}
	published, err := l.Access(ctx, b)
	if err != nil {
		return nil, err
	}

	in := newFeed(l.Chain, l.Runtime, touches, spans, l.Workers.Workers())
	*in.lists = accesslist.ListsOf(published)
	return hot(ctx, in, tree, top, StageTransactions)
}

// hot is Hot for the transactions of a feed, in stages of the given size.
func hot(ctx context.Context, in *feed, tree dtt.Tree, top, stageTransactions int) (*contention.Hotness, error) {
	s, counter, count := newStage(in.runtime, 1), contention.NewCounter(tree, top), 0
	err := in.each(ctx, func(it *item, declared []execution.Access) error {
		s.add(*it, declared)
		if count++; count%stageTransactions != 0 {
			return nil
		}
		return s.countIn(counter)
	})
	if err != nil {
		return nil, err
	}
	if err := s.countIn(counter); err != nil {
		return nil, err
	}

	if count != tree.Len() {
		return nil, fmt.Errorf("tree: %w: it runs %d transactions, the block has %d", FaultTreeLength, tree.Len(), count)
	}
	return counter.Result(), nil
}

// countIn gives what the stage declares to a counter, and empties the stage.
func (s *stage) countIn(counter *contention.Counter) error {
	defer s.reset()
	described := contention.Stage{Transactions: make([]contention.Transaction, len(s.items))}
	described.Claimed = func(name dtt.Unit) (uint32, bool) {
		r, ok := s.reachNamed(name)
		return r.slot, ok
	}
	for _, sl := range s.table.all() {
		described.Rows = append(described.Rows, contention.Row{Key: sl.key, IsContended: sl.contended()})
	}

	accesses := make([]contention.Access, len(s.reaches))
	for i, r := range s.reaches {
		accesses[i] = contention.Access{Unit: contention.Unit{Row: r.slot, Part: r.part, Field: r.field}, Mode: r.mode}
		// Changes of a row that they might make too long do not commute. What it held before is not looked
		// at.
		if r.part == execution.PartRow && r.mode == execution.Delta && s.isTight(s.slot(r.slot)) {
			accesses[i].Mode = execution.Write
		}
	}
	for i := range s.items {
		described.Transactions[i] = contention.Transaction{Accesses: accesses[s.starts[i]:s.starts[i+1]], IsAlone: s.items[i].alone}
	}

	switch err := counter.Add(&described); {
	case errors.Is(err, contention.ErrClaim):
		return fmt.Errorf("tree: %w: %w", FaultTreeCut, err)
	case err != nil:
		return fmt.Errorf("tree: %w: %w", FaultTreeStage, err)
	}
	return nil
}

// spansOf returns what a block takes, in block order, without looking at its right to. What
// the source of a merge decided does not run, and declares nothing.
func (l *Ledger) spansOf(ctx context.Context, b Block) ([]Span, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	var spans []Span
	for i := range body.Entries {
		e := &body.Entries[i]
		batch, err := l.Batch(ctx, e.Batch)
		if err != nil {
			return nil, err
		}
		spans = append(spans, decidedApart(batch, e)...)
	}
	return spans, nil
}

// decidedApart returns what an entry takes, with what had been decided before apart.
func decidedApart(batch Batch, e *object.Entry) []Span {
	var spans []Span
	add := func(first, count uint64, decided bool) {
		if count > 0 {
			spans = AppendSpan(spans, Span{Batch: batch, Order: e.Order, First: first, Count: count, Decided: decided})
		}
	}
	excluded := e.Excluded
	for _, run := range e.Runs {
		known := uint64(0)
		if run.Verdict.Explained() {
			known = min(run.Count, uint64(len(excluded)))
			for i := range known {
				add(run.First+i, 1, excluded[i].Reason == object.ReasonInherited)
			}
			excluded = excluded[known:]
		}
		add(run.First+known, run.Count-known, run.Verdict == object.VerdictDropped)
	}
	return spans
}
