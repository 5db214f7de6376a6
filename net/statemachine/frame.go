package statemachine

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/fees"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo/object"
	"aergo/repo/state"
)

// systemFrame adds the system batches to the system block. It implements mempool.Frame.
type systemFrame struct {
	charter *governance.Charter
	due     []governance.SystemCall

	// These are for a network with fees.
	meter      *meter // with the items of the turn's other blocks; nil without fees
	payments   []payment
	canCharge  bool            // the governor has its hooks in the parent's state
	unreserved map[string]bool // payers with funds whose late reserve the governor has refused
}

// Open implements mempool.Frame.
func (f *systemFrame) Open(ctx context.Context, d *mempool.Draft) (spans []branch.Span, err error) {
	before := d.Ledger.CachedState(d.Parent)
	if f.meter != nil {
		if f.canCharge, err = f.charter.CanChargeIn(ctx, before); err != nil {
			return nil, err
		}
	}
	if !f.canCharge {
		return f.putCalls(ctx, d, before, f.due, nil)
	}

	items := slices.Clone(f.meter.items)
	for i, s := range d.Spans {
		if i == 0 || s.Batch.ID != d.Spans[i-1].Batch.ID {
			it, _ := f.meter.tariff.NewItem(s.Batch) // Close refuses a malformed offer
			it.IsInSystemBlock = true
			items = append(items, it)
		}
	}
	return f.putCalls(ctx, d, before, append(fees.MakeBill(items).Opening(), f.due...), encodePayments(f.payments))
}

// Close implements mempool.Frame.
func (f *systemFrame) Close(ctx context.Context, d *mempool.Draft, x *branch.Executor) error {
	if f.meter == nil {
		return nil
	}
	submitted, err := f.meter.measureDraft(ctx, d, x)
	if err != nil || !f.canCharge {
		return err
	}
	for i := range submitted {
		submitted[i].IsInSystemBlock = true
	}

	bill := fees.MakeBill(slices.Concat(f.meter.items, submitted))
	if len(bill.Held) > 0 {
		bill.ReadOpening(x.Entries()[0].Runs)
	}
	if err := f.checkReserves(ctx, d.Ledger.CachedState(d.Parent), bill.Held, submitted, false); err != nil {
		return err
	}
	if can, err := f.charter.CanChargeIn(ctx, x.State()); err != nil || !can {
		return err
	}
	return f.settle(ctx, d, x, bill, submitted)
}

// settle runs the closing calls. They charge only for the late reserves that succeed, which shows only when
// they run. So settle assumes that all do, and otherwise has the block run again.
func (f *systemFrame) settle(ctx context.Context, d *mempool.Draft, x *branch.Executor, bill fees.Bill, submitted []fees.Item) error {
	for i := range bill.Late {
		bill.Late[i].IsRefused = f.unreserved[bill.Late[i].Payer]
	}
	closing, err := f.putCalls(ctx, d, x.State(), bill.Closing(), nil)
	if err != nil || len(closing) == 0 {
		return err
	}
	if err := x.Propose(ctx, closing); err != nil {
		return err
	}

	bill.ReadClosing(x.Entries()[len(x.Entries())-1].Runs)
	if err := f.checkReserves(ctx, x.State(), bill.Late, submitted, true); err != nil {
		return err
	}

	var retry error
	refusals := map[object.Hash]error{}
	for _, l := range bill.Late {
		switch {
		case l.IsRefused == f.unreserved[l.Payer]:
		case l.IsRefused:
			if f.unreserved == nil {
				f.unreserved = map[string]bool{}
			}
			f.unreserved[l.Payer] = true
			retry = &mempool.RetryError{}
		default: // the reserve failed in an earlier attempt and succeeds now, so attempts might never end
			for _, it := range itemsOf(submitted, l.Payer, true) {
				refusals[it.Batch] = fmt.Errorf("%w: the governor does not reserve them", fees.ErrFunds)
			}
		}
	}
	if len(refusals) > 0 {
		return retryWithout(refusals)
	}
	return retry
}

// checkReserves returns a *mempool.RetryError for the submissions of payers whose reserve was refused for lack
// of funds in a state. Each attempt keeps at most half of a payer's batches, so that there are few attempts.
func (f *systemFrame) checkReserves(ctx context.Context, in state.Tree, lines []fees.Line, submitted []fees.Item, isLate bool) error {
	refusals := map[object.Hash]error{}
	for _, l := range lines {
		funds, isShort, err := isShortOfFunds(ctx, f.meter.tariff, in, l)
		if err != nil {
			return err
		}
		if !isShort {
			continue
		}

		why, own := fees.NewFundsError(l.Payer, l.Reserved, funds), itemsOf(submitted, l.Payer, isLate)
		if len(own) == 0 {
			return why // cannot happen: the funds for the turn's other blocks were checked in this state
		}
		kept, needed := len(own), l.Reserved
		for kept > len(own)/2 || kept > 1 && needed > funds {
			kept--
			needed -= min(needed, own[kept].Reserved())
			refusals[own[kept].Batch] = why
		}
	}
	return retryWithout(refusals)
}

// isShortOfFunds reports whether a line's reserve was refused, and its payer has less in a state. If the payer
// has enough, the refusal is the governor's fault, and the line is free.
func isShortOfFunds(ctx context.Context, tariff *fees.Tariff, in state.Tree, l fees.Line) (funds uint64, isShort bool, err error) {
	if !l.IsRefused {
		return 0, false, nil
	}
	funds, err = tariff.FundsIn(ctx, in, nil, l.Payer)
	return funds, funds < l.Reserved, err
}

// itemsOf returns the late items of a payer, or the others.
func itemsOf(items []fees.Item, payer string, isLate bool) (own []fees.Item) {
	for _, it := range items {
		if it.Payer == payer && it.IsLate() == isLate {
			own = append(own, it)
		}
	}
	return own
}

// putCalls writes a system batch with the calls whose functions exist in a state, and returns its span. data
// goes into its extension.
func (f *systemFrame) putCalls(
	ctx context.Context, d *mempool.Draft, in state.Tree, calls []governance.SystemCall, data []byte,
) ([]branch.Span, error) {
	p, err := f.charter.DraftSystemCalls(ctx, d.Writer, in, d.Parent, calls)
	if err != nil || p.Count() == 0 {
		return nil, err
	}
	batch, err := d.Ledger.PutSystemBatch(d.Writer, p, d.Parent, data, d.Sealer)
	return []branch.Span{{Batch: batch, Count: batch.Count}}, err
}
