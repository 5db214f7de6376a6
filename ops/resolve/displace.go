package resolve

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/cellmerge"
)

// One side cancels an order and returns its stock, and the other marks it as paid. The status is then an open
// cell. Writing "paid" there would leave the stock returned, so the whole cancellation is taken back first.

// displaceLosers takes back the transactions that choices would halve, and returns the choices that are left
// to write. A loser whose value was shown waits, and one that was only listed is discarded.
func (d *decisionBuilder) displaceLosers(ctx context.Context, choices []choice) ([]choice, error) {
	var claims []cellwise.Claim
	isShown, winners := map[cellmerge.Tx]bool{}, map[string]cellmerge.Tx{}
	for _, c := range choices {
		if c.cell.Field == cellmerge.Existence && c.Tx != (exchange.TxID{}) {
			winners[c.cell.Row] = cellmerge.Tx(c.Tx)
		}
		for i, x := range append([]explain.Option{c.cell.Shown}, c.cell.Others...) {
			if x.Waits || x.IsEarlier || x.Tx == (exchange.TxID{}) || x.Tx == c.Tx || c.cell.Same(x, c.Option) {
				continue
			}
			claims = append(claims, cellwise.Claim{Tx: cellmerge.Tx(x.Tx), Row: c.cell.Row, Field: c.cell.Field})
			if i == 0 {
				isShown[cellmerge.Tx(x.Tx)] = true
			}
		}
	}
	before := d.head
	waiting, err := d.displace(ctx, claims, winners)
	if err != nil {
		return nil, err
	}
	if d.head.ID == before.ID {
		return choices, nil
	}
	if err := d.discard(ctx, slices.DeleteFunc(waiting, func(tx exchange.TxID) bool { return isShown[cellmerge.Tx(tx)] })); err != nil {
		return nil, err
	}
	choices, err = d.renewChoices(ctx, choices)
	if err != nil {
		return nil, err
	}
	return d.displaceLosers(ctx, choices) // a loser may have covered the value of an earlier one
}

// displace lets the policy take back the transactions whose writes are about to be replaced. It returns those
// that then wait, without their dependents. winners has the chosen side of each conflict about a whole row.
func (d *decisionBuilder) displace(
	ctx context.Context, claims []cellwise.Claim, winners map[string]cellmerge.Tx,
) (waiting []exchange.TxID, err error) {
	if claims, err = d.withoutPlainWrites(ctx, claims, winners); err != nil {
		return nil, err
	}
	if len(claims) == 0 {
		return nil, nil
	}
	res, err := d.runSelection(ctx, object.OrderReplay, nil, claims)
	if err != nil {
		return nil, plumbing.Ignore(err, merge.ErrNothing)
	}

	d.head, d.hasDisplaced = res.Block, true
	for _, x := range res.Excluded {
		if x.Reason != object.ReasonDependent {
			waiting = append(waiting, exchange.TxID{Batch: x.Batch, Index: x.Index})
		}
	}
	return waiting, nil
}

// withoutPlainWrites returns the claims of transactions that have several operations, or may have chosen the
// value of such a transaction, or lose their row to one of these. So plain conflicts are decided without
// reading the history.
func (d *decisionBuilder) withoutPlainWrites(
	ctx context.Context, claims []cellwise.Claim, winners map[string]cellmerge.Tx,
) (kept []cellwise.Claim, _ error) {
	slices.SortStableFunc(claims, func(a, b cellwise.Claim) int { return a.Compare(b.Tx) })
	reader, seen := d.newTxReader(), map[object.Hash]*conflicts.Set{} // by the block that an author saw
	isPlain := func(c cellwise.Claim) (bool, error) {
		w, err := reader.read(ctx, exchange.TxID(c.Tx))
		if err != nil {
			return false, err
		}
		if len(w.ops) > 1 || w.batch.ByMerge() {
			return false, nil
		}
		mark := w.batch.Mark.Block
		if seen[mark] == nil {
			b, err := d.ledger.Block(ctx, mark)
			if err != nil {
				return false, err
			}
			if seen[mark], err = conflicts.Open(ctx, d.ledger.State(b)); err != nil {
				return false, err
			}
		}
		return seen[mark].Row(c.Row).Open == nil, seen[mark].Err()
	}

	for _, c := range claims {
		if len(kept) > 0 && kept[len(kept)-1].Tx == c.Tx && kept[len(kept)-1].Row != c.Row {
			continue // one row is enough to take back a transaction of several
		}
		is, err := isPlain(c)
		if winner, ok := winners[c.Row]; ok && is && c.Field == cellmerge.Existence {
			is, err = isPlain(cellwise.Claim{Tx: winner, Row: c.Row})
		}
		switch {
		case plumbing.IsLacking(err), errors.Is(err, store.ErrNotFound): // a pick may have come without its mark
		case err != nil:
			return nil, err
		case !is:
			kept = append(kept, c)
		}
	}
	return kept, nil
}

// renewChoices returns the same choices among the present values, for the cells that still have several.
func (d *decisionBuilder) renewChoices(ctx context.Context, choices []choice) (renewed []choice, _ error) {
	rows := lists.Map(choices, func(c choice) string { return c.cell.Row })
	records, err := explain.RecordsOf(ctx, d.ledger, d.head, rows...)
	if err != nil {
		return nil, err
	}
	for _, c := range choices {
		o := records.Cell(c.cell.Row, c.cell.Field)
		if o == nil || !hasValues(o) {
			continue
		}
		options := append([]explain.Option{o.Shown}, o.Others...)
		at := slices.IndexFunc(options, func(x explain.Option) bool { return !x.Waits && (x.Tx == c.Tx || o.Same(x, c.Option)) })
		if at >= 0 {
			renewed = append(renewed, choice{o, options[at]})
		}
	}
	return renewed, nil
}

// hasValues reports whether a cell lists a value, and not just waiting transactions.
func hasValues(o *explain.OpenRecord) bool {
	return slices.ContainsFunc(o.Others, func(x explain.Option) bool { return !x.Waits })
}

// runSelection makes the block of an order. The block does not become d.head.
func (d *decisionBuilder) runSelection(
	ctx context.Context, kind object.OrderKind, items []object.Selection, displaced []cellwise.Claim,
) (*merge.Result, error) {
	signer, err := d.sealer(ctx, d.ledger)
	if err != nil {
		return nil, err
	}
	res, err := merge.Select(ctx, d.ledger, d.change.Writer, merge.Selection{Target: d.head, Kind: kind, Items: items}, merge.Request{
		Branch: d.branch.ID, Message: d.message, Signer: signer, Now: d.now(),
		Policy: hold.Policy{Displaced: displaced, KeepsBothRows: d.keepsBothRows},
	})
	if stuck, ok := errors.AsType[*cellwise.UndoError](err); ok {
		name := d.nameOf(ctx, exchange.TxID(stuck.Tx))
		return nil, hint.With(
			fmt.Errorf("%w: this choice would take back the whole of change %s, which a rule or later change needs", edit.ErrRefused, name),
			"choose the other side, or first reverse what relies on that change; aergo why "+name+" shows it")
	}
	return res, err
}

// omitDisplaced removes from the result of a replay of items the transactions that it has taken back. They
// are no failure, and describeDecided reports them.
func (d *decisionBuilder) omitDisplaced(res *merge.Result, items []object.Selection) {
	if len(res.Holds) == 0 {
		return
	}
	asked, count := runset.SetOf(items), len(res.Excluded)
	res.Excluded = slices.DeleteFunc(res.Excluded, func(x merge.Exclusion) bool { return !asked.Has(x.Batch, x.Index) })
	d.hasDisplaced = d.hasDisplaced || len(res.Excluded) < count || res.Dropped > 0
	res.Dropped, res.Again = 0, nil
}

// reportDisplaced adds to report the transactions that d has taken back since a block.
func (d *decisionBuilder) reportDisplaced(ctx context.Context, since branch.Block, report *exchange.MergeResult) error {
	if !d.hasDisplaced {
		return nil
	}
	return explain.MergeBlocks{Before: since, Source: since, After: d.head}.ReportTakenBack(ctx, d.ledger, report)
}
