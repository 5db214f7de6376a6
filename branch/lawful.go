package branch

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"aergo/repo/object"
)

// From edition 2 on the law says which transactions a merge or a replay takes, in which order, and what each
// does. A validator asks the law as the block's producer did, and compares the block with the answer.

// followLaw returns the spans that a block has to run, given those that it says to take.
func (p *prepared) followLaw(ctx context.Context, l *Ledger, m Sides) ([]Span, error) {
	order := uint64(0)
	for i, o := range p.orders {
		if o.Kind != object.OrderMerge && o.Kind != object.OrderReplay {
			continue
		}
		if order != 0 {
			return nil, fmt.Errorf("%w: it has a second order that merges or replays", FaultOrderSource)
		}
		order = uint64(i + 1)
	}
	horizon, err := Horizon(p.Block)
	if err != nil {
		return nil, err
	}

	all, found := m.Spans, &Reconciled{}
	others := slices.IndexFunc(all, func(s Span) bool { return s.Order != order })
	if others < 0 {
		others = len(all)
	}
	if order != 0 {
		if slices.ContainsFunc(all[others:], func(s Span) bool { return s.Order == order }) {
			return nil, fmt.Errorf("%w: what it merges or replays does not come first", FaultEntryForm)
		}
		if m.Spans, err = l.replayed(ctx, p.orders[order-1]); err != nil {
			return nil, err
		}
		if found, err = l.Reconcile(ctx, p.edition, m); err != nil {
			return nil, err
		}
		if err := checkSame(found.Spans, all[:others]); err != nil {
			return nil, err
		}
		for i := range found.Spans {
			found.Spans[i].Order = order
		}
		p.merging, all = found, slices.Concat(found.Spans, all[others:])
	}
	if horizon != found.HorizonMillis {
		return nil, fmt.Errorf("%w: its horizon is %d, and the law reads back to %d", FaultExtensionForm, horizon, found.HorizonMillis)
	}
	return all, nil
}

// replayed returns the transactions that an order replays, none if it merges.
func (l *Ledger) replayed(ctx context.Context, o *object.Order) ([]Span, error) {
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

// checkSame checks that a block takes the transactions that it has to, in their order, and no others.
func checkSame(wanted, taken []Span) error {
	want, got := slices.Collect(transactionsOf(wanted)), slices.Collect(transactionsOf(taken))
	if slices.Equal(want, got) {
		return nil
	}
	left := make(map[TxID]bool, len(want))
	for _, id := range want {
		left[id] = true
	}
	for _, id := range got {
		if !left[id] {
			return fmt.Errorf("batch %s: %w: transaction %d is decided here already", id.Batch.Short(), FaultDecided, id.Index)
		}
		delete(left, id)
	}
	if at := slices.IndexFunc(want, func(id TxID) bool { return left[id] }); at >= 0 {
		return fmt.Errorf("%w: the merge decides nothing of transaction %s.%d", FaultUndecided, want[at].Batch.Short(), want[at].Index)
	}
	return fmt.Errorf("%w: the merge takes its transactions in another order than the source", FaultEntryForm)
}

// Horizon returns the time of the oldest block that is needed to execute a block's merge or replay again,
// apart from its bases and its source's own chain; 0 if none is needed. Partial clones use it to decide what
// to fetch.
func Horizon(b Block) (uint64, error) {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionHorizon)
	if !ok {
		return 0, nil
	}
	r := object.NewReader(data)
	millis := r.Uint()
	if err := r.End(); err != nil || millis == 0 {
		return 0, fmt.Errorf("%w: its horizon is no time", FaultExtensionForm)
	}
	return millis, nil
}

// IsOpaque says whether a block of edition 2 or later adds, deletes or decides an open cell. Values may not
// show that, so a merge reads the transactions of such blocks, and of no others.
func IsOpaque(b Block) bool {
	_, has := object.FindExtension(b.Extensions, object.ExtensionOpaque)
	return has
}

// checkOpaque checks that a header says so if and only if its block is opaque.
func checkOpaque(b Block, want bool) error {
	if data, has := object.FindExtension(b.Extensions, object.ExtensionOpaque); has != want || len(data) > 0 {
		return fmt.Errorf("%w: it does not say rightly whether it adds, deletes or decides", FaultExtensionForm)
	}
	return nil
}

// Extensions returns what the header of the merge says of it.
func (r *Reconciled) Extensions() []object.Extension {
	if r.HorizonMillis == 0 {
		return nil
	}
	return []object.Extension{{ID: object.ExtensionHorizon, Critical: true, Data: object.AppendUint(nil, r.HorizonMillis)}}
}
