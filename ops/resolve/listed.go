package resolve

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// rewrite returns a pending batch that writes the values of tx again, with the changes in set, after its
// conflicts have been resolved. Every cell that set does not name must have the value that the author of tx
// saw, or the value that tx would write.
func (d *decisionBuilder) rewrite(ctx context.Context, tx exchange.TxID, set []RowChange) (*branch.PendingBatch, error) {
	w, err := d.newTxReader().read(ctx, tx)
	if err != nil {
		return nil, err
	}

	isGiven, name := d.findGiven(ctx, set), d.nameOf(ctx, tx)
	advice := "the change was not applied; aergo why " + name +
		" shows the values that it would write, and aergo put TABLE KEY FIELD=VALUE writes any that you still want"
	for i := range w.ops {
		if w.ops[i].Code.IsDelta() {
			return nil, hint.With(
				fmt.Errorf("cannot apply change %s: %w: its increment was resolved together with its row", name, plumbing.ErrNothing),
				advice)
		}
		row, _, err := d.readRow(ctx, w.ops[i].Key)
		if err != nil {
			return nil, err
		}
		isKept := func(at explain.Location) bool { return !isGiven(w.described[i], at.Field) }
		if slices.ContainsFunc(explain.Disagreements(&w.ops[i], row, true), isKept) {
			return nil, hint.With(
				fmt.Errorf("cannot apply change %s: %w: its conflicts have since been resolved differently", name, edit.ErrConflict),
				advice)
		}
	}
	return d.authorRepair(ctx, w.originalTx, nil, set)
}

// decideListed makes a block that resolves each conflict in which one of the competing values was written by
// a transaction that items selects. A drop keeps the values that the cells show, and a replay chooses the
// values of the selected transactions. decideListed returns the rest of the selection, for which an order
// must still be signed. A transaction whose cells are already resolved is replayed only if no other
// transaction is selected.
func (o orderStep) decideListed(ctx context.Context, items []object.Selection) ([]object.Selection, error) {
	found, err := explain.FindListings(ctx, o.ledger, o.head, items)
	if err != nil {
		return nil, err
	}
	listed, decided := found.Open, found.Decided
	rest := runset.Without(items, lists.Map(slices.Concat(listed, decided), selectOne))

	var p *branch.PendingBatch
	switch {
	case len(listed) > 0:
		p, err = o.chooseListed(ctx, found.Records, listed)
	case o.kind == object.OrderReplay && len(decided) == 1 && len(items) == 1 && items[0].Count == 1:
		p, err = o.rewrite(ctx, decided[0], nil)
	default:
		return rest, nil
	}
	if err != nil {
		return nil, err
	}

	o.reportDecided(max(len(listed), 1))
	return rest, o.commitAny(ctx, p)
}

// chooseListed returns a pending batch that resolves each conflicting cell in which one of the given
// transactions wrote a candidate value. If o is a replay, the batch chooses that value. For any other kind of
// [object.Order], it keeps the value that the branch shows.
func (o orderStep) chooseListed(ctx context.Context, records *explain.Records, listed []exchange.TxID) (*branch.PendingBatch, error) {
	var choices []choice
	for _, tx := range listed {
		for _, cell := range records.Listing(tx) {
			if x, _ := cell.Of(tx); o.kind == object.OrderReplay {
				choices = append(choices, choice{cell, x})
			} else {
				choices = append(choices, keepShown(records, cell))
			}
		}
	}

	if err := o.checkAgree(ctx, choices); err != nil {
		return nil, err
	}
	return o.writeChoices(ctx, choices)
}

// repairListed returns a pending batch that resolves the conflicts in cells by choosing the values that tx
// wrote. The fields in set get new values instead. If tx added an amount to such a field, the new addition
// replaces the original addition.
func (d *decisionBuilder) repairListed(
	ctx context.Context, cells []*explain.OpenRecord, tx exchange.TxID, set []RowChange,
) (*branch.PendingBatch, error) {
	original, err := explain.Of(d.change.Repo).Transaction(ctx, fmt.Sprintf("%s.%d", tx.Batch, tx.Index))
	if err != nil {
		return nil, err
	}
	described, err := d.describe(ctx, cells)
	if err != nil {
		return nil, err
	}
	var choices []choice
	var edits [][]table.Spec
	isSet := map[*explain.OpenRecord]bool{}
	for _, change := range set {
		row := exchange.RowLabel(change.Table, change.Key)
		put := -1 // index in edits of the single put that sets this row's fields
		for _, f := range change.Fields {
			specs, err := repeatWithValue(original.Operations, change, f)
			if err != nil {
				return nil, err
			}
			switch {
			case specs[0].Code.IsDelta():
				edits = append(edits, specs[:1], specs[1:])
				continue
			case put < 0:
				put, edits = len(edits), append(edits, specs)
			default:
				edits[put][0].Fields = append(edits[put][0].Fields, f)
			}
			for i, cell := range described {
				if exchange.RowLabel(cell.Table, cell.Key) == row && cell.Field == f.Name {
					isSet[cells[i]] = true
				}
			}
		}
	}
	for _, o := range cells {
		if x, _ := o.Of(tx); !isSet[o] || o.IsHidden {
			choices = append(choices, choice{o, x})
		}
	}
	p, err := d.writeChoices(ctx, choices)
	if err != nil {
		return nil, err
	}
	return p, d.addTransactions(ctx, p, edits)
}

// repeatWithValue returns the operations that repeat a transaction's change of a field with a new value.
func repeatWithValue(ops []exchange.Operation, in RowChange, f value.Field) ([]table.Spec, error) {
	s := table.Spec{Code: table.Put, Table: in.Table, Key: in.Key, Fields: []value.Field{f}}
	if len(in.Key) == 0 {
		s.Code = table.Define
	}
	sets := false
	for _, o := range slices.Backward(ops) {
		if exchange.RowLabel(o.Table, o.Key) != exchange.RowLabel(in.Table, in.Key) {
			continue
		}
		at := slices.IndexFunc(o.Fields, func(own value.Field) bool { return own.Name == f.Name })
		if at < 0 || !o.Code.IsDelta() {
			sets = sets || !o.Code.IsDelta() && o.Code != table.Del
			if at >= 0 {
				break
			}
			continue
		}
		back := table.Spec{Code: table.Remove, Table: in.Table, Key: in.Key, Fields: []value.Field{o.Fields[at]}}
		var err error
		switch s.Code = o.Code; o.Code {
		case table.Remove:
			back.Code = table.Append
		case table.Incr:
			back.Code = table.Incr
			back.Fields[0].Enc, err = value.AppendNegated(nil, o.Fields[at].Enc)
		}
		return []table.Spec{back, s}, err
	}
	if !sets {
		return nil, fmt.Errorf("field %s of table %s: %w", f.Name, in.Table, ErrNoSuchChange)
	}
	return []table.Spec{s}, nil
}
