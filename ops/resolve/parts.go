package resolve

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
)

// A merge can apply a transaction except for some cells. Such a transaction counts as applied, so it cannot
// be replayed or dropped like an excluded transaction. Its remaining conflicts are resolved by a new
// transaction that sets the cells, even if only to their current values.

// openPart holds the open cells in one row of a partly applied transaction.
type openPart struct {
	tx    exchange.TxID
	cells []*explain.OpenRecord
}

// splitParts splits the selected ranges of transactions (items) in two. parts holds the open cells of the
// selected transactions that were partly applied, and rest holds the other selected transactions.
func (d *decisionBuilder) splitParts(ctx context.Context, items []object.Selection) (parts []openPart, rest []object.Selection, err error) {
	excluded, err := explain.ExcludedAt(ctx, d.ledger, d.head)
	if err != nil {
		return nil, nil, err
	}
	var records *explain.Records // all conflicts, so they are read only on demand
	var partial []object.Selection
	for _, s := range items {
		for i := range s.Count {
			tx := exchange.TxID{Batch: s.Batch, Index: s.First + i}
			if excluded[tx] {
				continue
			}
			if records == nil {
				if records, err = explain.OutlineAt(ctx, d.ledger, d.head); err != nil {
					return nil, nil, err
				}
			}
			cells := records.Against(tx)
			for i, cell := range cells {
				if i == 0 || cell.Row != cells[i-1].Row {
					parts, partial = append(parts, openPart{tx: tx}), append(partial, selectOne(tx))
				}
				parts[len(parts)-1].cells = append(parts[len(parts)-1].cells, cell)
			}
		}
	}
	return parts, runset.Without(items, partial), nil
}

// decideParts makes a block that resolves the open cells of partly applied transactions, unless there is
// nothing to write. If the transactions are dropped, the cells keep their present values. If they are
// replayed, their values are written to the cells that still have the value that the author saw, and the
// report lists the remaining cells as excluded.
func (o orderStep) decideParts(ctx context.Context, parts []openPart) error {
	var transactions [][]table.Spec
	open := map[exchange.TxID][]*explain.OpenRecord{}
	for _, p := range parts {
		row, _, err := o.readRow(ctx, []byte(p.cells[0].Row))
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
	p := branch.NewPendingBatch(o.head)
	if err := o.addTransactions(ctx, p, transactions); err != nil || p.Count() == 0 {
		return err
	}
	o.reportDecided(len(transactions))
	return o.commitAny(ctx, p)
}

// reportOpen adds the transactions that still have cells in conflict to the exclusions in the report o.out.
func (o orderStep) reportOpen(ctx context.Context, cells map[exchange.TxID][]*explain.OpenRecord) error {
	list, err := explain.OldestFirst(ctx, o.ledger, o.head, lists.SetOf(slices.Collect(maps.Keys(cells))))
	for i := range list {
		o.out.Excluded = append(o.out.Excluded, list[i].ByCell(explain.Disputes(cells[list[i].Transaction]))...)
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

// keepSpec returns the operation that sets the open cells to their current values in row. If row is nil, the
// operation deletes the row.
func (p *openPart) keepSpec(row []byte) (table.Spec, error) {
	s, err := newPut([]byte(p.cells[0].Row))
	if err != nil {
		return s, err
	}
	if row == nil {
		s.Code, s.Flags = table.Del, table.Force
		return s, nil
	}
	for _, cell := range p.cells {
		if cell.Field != "" {
			v, _ := table.Lookup(row, cell.Field)
			s.SetField(cell.Field, v)
		}
	}
	return s, nil
}

// retrySpecs returns the operations of the transaction p.tx, restricted to the conflicting cells that still
// have the value that the transaction's author saw. It also returns the other conflicting cells.
func (p *openPart) retrySpecs(ctx context.Context, l *branch.Ledger, row []byte) ([]table.Spec, []*explain.OpenRecord, error) {
	ops, described, err := explain.NewOperationReader(l).Read(ctx, p.tx)
	if err != nil || len(ops) != 1 {
		return nil, p.cells, err
	}
	var unchanged, left []*explain.OpenRecord
	conflicts := explain.Disagreements(&ops[0], row, true)
	for _, cell := range p.cells {
		// A conflicting cell can be recorded for a transaction that does not write that field. Such a cell
		// stays undecided.
		if !ops[0].Writes(cell.Field) || slices.ContainsFunc(conflicts, func(at explain.Location) bool {
			return at.Field == "" || at.Field == cell.Field
		}) {
			left = append(left, cell)
			continue
		}
		unchanged = append(unchanged, cell)
	}
	if len(unchanged) == 0 {
		return nil, left, nil
	}
	specs, err := adaptSpecs(explain.LimitTo(described, unchanged), func(int) (bool, error) { return row != nil, nil })
	return specs, left, err
}
