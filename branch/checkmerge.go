package branch

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"aergo/repo/object"
)

// From edition 2 on, the Merger determines which transactions a merge or replay contains, their order, and
// their effects. A validator calls the Merger as the producer did, and compares the block with the answer.

// reconcileAndCheck recomputes the block's merge or replay with the Merger. It checks that the block's
// transactions (m.Spans) and its [Horizon] match the recomputed result, and returns the spans of transactions
// to run.
func (p *preparedBlock) reconcileAndCheck(ctx context.Context, l *Ledger, m Sides) ([]Span, error) {
	order := uint64(0)
	for i, o := range p.orders {
		if o.Kind != object.OrderMerge && o.Kind != object.OrderReplay {
			continue
		}
		if order != 0 {
			return nil, fmt.Errorf("%w: it has more than one merge or replay order", FaultOrderSource)
		}
		order = uint64(i + 1)
	}

	horizon, err := Horizon(p.Block)
	if err != nil {
		return nil, err
	}

	all, found := m.Spans, &Reconciliation{}
	others := slices.IndexFunc(all, func(s Span) bool { return s.Order != order })
	if others < 0 {
		others = len(all)
	}
	if order != 0 {
		if slices.ContainsFunc(all[others:], func(s Span) bool { return s.Order == order }) {
			return nil, fmt.Errorf("%w: the merged or replayed transactions do not come first", FaultEntryForm)
		}
		if m.Spans, err = l.replaySpans(ctx, p.orders[order-1]); err != nil {
			return nil, err
		}
		m.IsReplay, m.Holds = p.orders[order-1].Kind == object.OrderReplay, p.orders[order-1].Holds
		if found, err = l.Reconcile(ctx, p.edition, m); err != nil {
			return nil, err
		}
		if err := checkSameTransactions(found.Spans, all[:others]); err != nil {
			return nil, err
		}
		for i := range found.Spans {
			found.Spans[i].Order = order
		}
		p.reconciliation = found
		all = slices.Concat(found.Spans, all[others:])
	}
	if horizon != found.HorizonMillis && !l.IsVouchedFor(ctx, p.Block) { // an erasure changes what a merge reads
		return nil, fmt.Errorf("%w: its horizon is %d, but the merge rules read back to %d", FaultExtensionForm, horizon, found.HorizonMillis)
	}
	return all, nil
}

// replaySpans returns the transactions that the order o replays. An order to merge lists no transactions, so
// for such an order the result is empty.
func (l *Ledger) replaySpans(ctx context.Context, o *object.Order) ([]Span, error) {
	spans := make([]Span, len(o.Items))
	for i, item := range o.Items {
		batch, err := l.Batch(ctx, item.Batch)
		if err != nil {
			return nil, err
		}
		spans[i] = Span{Batch: batch, First: item.First, Count: item.Count, Replayed: true}
	}
	return spans, nil
}

// transactionsOf returns the transactions of spans, in their order.
func transactionsOf(spans []Span) iter.Seq[TxID] {
	return func(yield func(TxID) bool) {
		for i := range spans {
			for n := range spans[i].Count {
				if !yield(TxID{Batch: spans[i].Batch.ID, Index: spans[i].First + n}) {
					return
				}
			}
		}
	}
}

// checkSameTransactions checks that actual has exactly the transactions of wanted, in the same order.
func checkSameTransactions(wanted, actual []Span) error {
	want, got := slices.Collect(transactionsOf(wanted)), slices.Collect(transactionsOf(actual))
	if slices.Equal(want, got) {
		return nil
	}
	left := make(map[TxID]bool, len(want))
	for _, id := range want {
		left[id] = true
	}
	for _, id := range got {
		if !left[id] {
			return fmt.Errorf("batch %s: %w: transaction %d already has a verdict on this branch", id.Batch.Short(), FaultDecided, id.Index)
		}
		delete(left, id)
	}
	at := slices.IndexFunc(want, func(id TxID) bool { return left[id] })
	if at >= 0 {
		return fmt.Errorf("%w: the merge has no verdict for transaction %s.%d", FaultUndecided, want[at].Batch.Short(), want[at].Index)
	}
	return fmt.Errorf("%w: the merge orders its transactions differently from the source", FaultEntryForm)
}

// Horizon returns the time of the oldest block that must be read to validate the merge or replay in b, or 0
// if no block must be read. The merge bases and the source's own chain do not count. Partial clones use this
// time to decide which blocks to fetch.
func Horizon(b Block) (uint64, error) {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionHorizon)
	if !ok {
		return 0, nil
	}
	r := object.NewReader(data)
	millis := r.Uint()
	if err := r.End(); err != nil || millis == 0 {
		return 0, fmt.Errorf("%w: its horizon is not a valid time", FaultExtensionForm)
	}
	return millis, nil
}

// checkOpaque checks that b's header has object.ExtensionOpaque if and only if want is set.
func checkOpaque(b Block, want bool) error {
	if data, has := object.FindExtension(b.Extensions, object.ExtensionOpaque); has != want || len(data) > 0 {
		return fmt.Errorf("%w: its flag for added, deleted or resolved rows is wrong", FaultExtensionForm)
	}
	return nil
}

// Extensions returns the extensions that the merge's header must have.
func (r *Reconciliation) Extensions() []object.Extension {
	if r.HorizonMillis == 0 {
		return nil
	}
	return []object.Extension{{ID: object.ExtensionHorizon, Critical: true, Data: object.AppendUint(nil, r.HorizonMillis)}}
}
