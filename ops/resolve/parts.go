package resolve

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// A merge can apply a transaction except for some cells. Such a transaction counts as applied, so that no
// order can decide it again. A decision about its cells is a new transaction that sets them, if need be to
// the values that they have.

// openPart holds the open cells in one row of a transaction that is applied in part.
type openPart struct {
	tx    exchange.TxID
	cells []branch.Dispute
}

// splitParts splits a selection into the open cells of transactions that are applied in part, and the rest.
func (d *decisionBuilder) splitParts(ctx context.Context, items []object.Selection) (parts []openPart, rest []object.Selection, err error) {
	disputed, err := explain.DisputedAt(ctx, d.ledger, d.at)
	if err != nil || len(disputed) == 0 {
		return nil, items, err
	}
	excluded, err := explain.ExcludedAt(ctx, d.ledger, d.at)
	if err != nil {
		return nil, nil, err
	}
	var partial []object.Selection
	for _, tx := range slices.SortedFunc(maps.Keys(disputed), exchange.TxID.Compare) {
		if !excluded[tx] {
			partial = append(partial, selectOne(tx))
		}
	}

	byBatch := runset.ByBatch(partial)
	for _, s := range items {
		for _, run := range runset.Clip(byBatch[s.Batch], object.Run{First: s.First, Count: s.Count}) {
			tx := exchange.TxID{Batch: s.Batch, Index: run.First}
			for i, cell := range disputed[tx] {
				if i == 0 || !bytes.Equal(cell.Key, disputed[tx][i-1].Key) {
					parts = append(parts, openPart{tx: tx})
				}
				parts[len(parts)-1].cells = append(parts[len(parts)-1].cells, cell)
			}
		}
	}
	return parts, runset.Without(items, partial), nil
}

// decideParts makes a block that decides open cells, unless there is nothing to write. A drop keeps their
// present values. A replay writes the values of the transactions to the cells that still have the value that
// the author saw; the report lists the others as excluded.
func (o orderStep) decideParts(ctx context.Context, parts []openPart) error {
	var transactions [][]table.Spec
	open := map[exchange.TxID][]branch.Dispute{}
	for _, p := range parts {
		row, _, err := o.readRow(ctx, p.cells[0].Key)
		if err != nil {
			return err
		}
		if o.kind == object.OrderDrop {
			spec, err := p.keepSpec(row)
			if err != nil {
				return err
			}
			transactions = append(transactions, []table.Spec{spec})
			continue
		}
		specs, left, err := p.retrySpecs(ctx, o.ledger, row)
		if err != nil {
			return err
		}
		if len(left) > 0 {
			open[p.tx] = append(open[p.tx], left...)
		}
		if len(specs) > 0 {
			transactions = append(transactions, specs)
		}
	}
	if err := o.reportOpen(ctx, open); err != nil || len(transactions) == 0 {
		return err
	}

	nameFields(o.schemas(ctx), transactions)
	p := branch.NewPendingBatch(o.at)
	if err := o.addTransactions(ctx, p, transactions); err != nil || p.Count() == 0 {
		return err
	}
	o.reportDecided(len(transactions))
	_, err := o.commit(ctx, p, o.message, nil)
	return err
}

// reportOpen adds transactions with cells that stay open to the report.
func (o orderStep) reportOpen(ctx context.Context, cells map[exchange.TxID][]branch.Dispute) error {
	open := make(map[exchange.TxID]bool, len(cells))
	for tx := range cells {
		open[tx] = true
	}
	list, err := explain.OldestFirst(ctx, o.ledger, o.at, open)
	for i := range list {
		o.out.Excluded = append(o.out.Excluded, list[i].ByCell(cells[list[i].Transaction])...)
	}
	return err
}

// nameFields replaces the stored names of fields in operations by the present names of their columns.
func nameFields(schemas *query.Schemas, transactions [][]table.Spec) {
	for _, specs := range transactions {
		for _, s := range specs {
			if s.Code == table.Define {
				continue
			}
			for i := range s.Fields {
				s.Fields[i].Name = schemas.NameOf(s.Table, s.Fields[i].Name)
			}
			for i := range s.Unset {
				s.Unset[i] = schemas.NameOf(s.Table, s.Unset[i])
			}
		}
	}
}

// keepSpec returns the operation that sets the cells to their values in a row, which is nil if it does not
// exist.
func (p *openPart) keepSpec(row []byte) (table.Spec, error) {
	s, err := newPut(p.cells[0].Key)
	if err != nil {
		return s, err
	}
	if row == nil {
		s.Code, s.Flags = table.Del, table.Force
		return s, nil
	}
	for _, cell := range p.cells {
		v, ok := table.Lookup(row, cell.Field)
		switch {
		case cell.Field == "":
		case ok && !value.Absent(v):
			s.Fields = append(s.Fields, value.Field{Name: cell.Field, Enc: v})
		default:
			s.Unset = append(s.Unset, cell.Field)
		}
	}
	return s, nil
}

// retrySpecs returns the transaction's operations on those cells that have the value that its author saw, and
// the other cells.
func (p *openPart) retrySpecs(ctx context.Context, l *branch.Ledger, row []byte) ([]table.Spec, []branch.Dispute, error) {
	batch, err := l.Batch(ctx, p.tx.Batch)
	if err != nil {
		return nil, nil, err
	}
	ops, words, err := explain.NewOperationReader(l).Read(ctx, batch, p.tx.Index)
	if err != nil || len(ops) != 1 {
		return nil, p.cells, err
	}
	var free, left []branch.Dispute
	conflicts := explain.Disagreements(&ops[0], row, true)
	for _, cell := range p.cells {
		// A transaction can stand for a cell of its row that it says nothing about.
		if !ops[0].Writes(cell.Field) || slices.ContainsFunc(conflicts, func(at explain.Location) bool {
			return at.Field == "" || at.Field == cell.Field
		}) {
			left = append(left, cell)
			continue
		}
		free = append(free, cell)
	}
	if len(free) == 0 {
		return nil, left, nil
	}
	specs, err := adaptSpecs(explain.LimitTo(words, free), func(int) (bool, error) { return row != nil, nil }, nil)
	return specs, left, err
}
