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

// Contention finds the rows at which the transactions of b conflict, from their declared reads and writes and
// their access lists. It executes nothing and checks no signature. A block runs in stages, groups of
// consecutive transactions, and different stages never run in parallel, so only transactions of the same
// stage count as conflicting. The result lists the most contended rows: as many as the parameter top allows
// for each node of tree, and up to contention.RootRows for the whole block.
func (l *Ledger) Contention(ctx context.Context, b Block, tree dtt.Tree, top int) (*contention.Report, error) {
	spans, err := l.spansOf(ctx, b)
	if err != nil {
		return nil, err
	}
	declarer, err := l.DeclarerFor(ctx, b)
	if err != nil {
		return nil, err
	}
	published, err := l.Access(ctx, b)
	if err != nil {
		return nil, err
	}

	in := newFeed(l.Chain, l.Runtime, declarer, spans, l.Workers.Workers())
	*in.lists = accesslist.ListsOf(published)
	return countContention(ctx, in, tree, top, StageTransactions)
}

// countContention implements Contention for the transactions that the [feed] reads. It holds at most
// stageTransactions of them in a [stage] at a time.
func countContention(ctx context.Context, in *feed, tree dtt.Tree, top, stageTransactions int) (*contention.Report, error) {
	s, counter, count := newStage(in.runtime, 1), contention.NewCounter(tree, top), 0
	err := in.each(ctx, func(it *stageTx, declared []execution.Access) error {
		s.add(*it, declared)
		count++
		if count%stageTransactions != 0 {
			return nil
		}
		return s.flushTo(counter)
	})
	if err != nil {
		return nil, err
	}
	if err := s.flushTo(counter); err != nil {
		return nil, err
	}

	if count != tree.Len() {
		return nil, fmt.Errorf("tree: %w: it runs %d transactions, but the block has %d", FaultTreeLength, tree.Len(), count)
	}
	return counter.Result(), nil
}

// flushTo passes the access lists of the group of transactions in s to counter, and resets s.
func (s *stage) flushTo(counter *contention.Counter) error {
	defer s.reset()
	described := contention.Stage{Transactions: make([]contention.Transaction, len(s.txs))}
	described.Claimed = func(name dtt.Unit) (uint32, bool) {
		r, ok := s.accessNamed(name)
		return r.slot, ok
	}

	for _, sl := range s.table.all() {
		described.Rows = append(described.Rows, contention.Row{Key: sl.key, IsContended: sl.contended()})
	}

	accesses := make([]contention.Access, len(s.accesses))
	for i, r := range s.accesses {
		accesses[i] = contention.Access{Unit: contention.Unit{Row: r.slot, Part: r.part, Field: r.field}, Mode: r.mode}
		// Changes that might make a row too large do not commute. The row's earlier size is ignored here.
		if r.part == execution.PartRow && r.mode == execution.Delta && s.mayOverflow(s.slot(r.slot)) {
			accesses[i].Mode = execution.Write
		}
	}

	for i := range s.txs {
		described.Transactions[i] = contention.Transaction{Accesses: accesses[s.starts[i]:s.starts[i+1]], IsAlone: s.txs[i].alone}
	}

	switch err := counter.Add(&described); {
	case errors.Is(err, contention.ErrClaim):
		return fmt.Errorf("tree: %w: %w", FaultTreeCut, err)
	case err != nil:
		return fmt.Errorf("tree: %w: %w", FaultTreeStage, err)
	}
	return nil
}

// spansOf returns the transactions of b in block order, without checking that they may enter b. Dropped
// transactions, and transactions that the source of a merge had already excluded, are marked Decided, so they
// declare no accesses.
func (l *Ledger) spansOf(ctx context.Context, b Block) ([]Span, error) {
	batches, body, err := l.Batches(ctx, b)
	if err != nil {
		return nil, err
	}
	var spans []Span
	for i, batch := range batches {
		spans = append(spans, entrySpans(batch, &body.Entries[i])...)
	}
	return spans, nil
}

// entrySpans returns the transactions of the block entry e as spans. Dropped transactions, and transactions
// that the source of a merge had already excluded, get spans of their own, which are marked Decided.
func entrySpans(batch Batch, e *object.Entry) []Span {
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
