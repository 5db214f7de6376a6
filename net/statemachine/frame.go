package statemachine

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo/state"
)

// systemFrame adds the network's own calls of the governor contract (system batches) to the turn's last block
// on the default branch. It implements mempool.Frame.
type systemFrame struct {
	charter *governance.Charter
	due     []governance.SystemCall

	// The following fields are used only in a network with fees.
	meter     *meter // holds the items of the turn's other blocks; nil without fees
	payments  []payment
	canCharge bool // the governor has its hooks in the parent's state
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
	return f.putCalls(ctx, d, before, append(governance.MakeBill(items).Opening(), f.due...), encodePayments(f.payments))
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

	bill := governance.MakeBill(slices.Concat(f.meter.items, submitted))
	if len(bill.Held) > 0 {
		bill.ReadOpening(x.Entries()[0].Runs)
	}
	if err := f.checkFunds(ctx, d.Ledger.CachedState(d.Parent), bill.Held, submitted, false); err != nil {
		return err
	}
	if can, err := f.charter.CanChargeIn(ctx, x.State()); err != nil || !can {
		return err
	}

	closing, err := f.putCalls(ctx, d, x.State(), bill.Closing(), nil)
	if err != nil || len(closing) == 0 {
		return err
	}
	if err := x.Propose(ctx, closing); err != nil {
		return err
	}
	bill.ReadClosing(x.Entries()[len(x.Entries())-1].Runs)
	return f.checkFunds(ctx, x.State(), bill.Late, submitted, true)
}

// checkFunds finds the payers who lack the funds, in the given state, for one of groups, so that the governor
// contract has refused that group of fees. It returns a *mempool.RetryError for the submissions of these
// payers.
func (f *systemFrame) checkFunds(
	ctx context.Context, in state.Tree, groups []governance.BillGroup, submitted []governance.BillItem, isLate bool,
) error {
	short, err := f.meter.tariff.FindShortfalls(ctx, in, groups)
	if err != nil {
		return err
	}
	refusals, err := governance.ChooseRefusals(short, submitted, isLate)
	if err != nil {
		return err // cannot happen: the funds for the turn's other blocks were checked in this state
	}
	return retryWithout(refusals)
}

// putCalls writes a batch of the network's own calls (a system batch), omitting any call whose function does
// not exist in the given state. It stores data in the batch's extension field, and returns a range of
// transactions that covers the whole batch.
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
