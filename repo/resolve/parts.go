package resolve

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
	rowkey "aergo/repo/state/key"
)

// A merge can apply a transaction except for some cells. Such a transaction counts as applied, so that no order can decide
// it again. A decision about its cells is a new transaction that sets them, if need be to the values that they have.

// part is the open cells of such a transaction in one row.
type part struct {
	tx    exchange.TxID
	cells []branch.Dispute
}

// partsOf splits a selection at a head into transactions with open cells, and the rest.
func partsOf(ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection) (parts []part, rest []object.Selection, err error) {
	disputed, err := explain.DisputedAt(ctx, l, head)
	if err != nil || len(disputed) == 0 {
		return nil, items, err
	}
	excluded, err := explain.ExcludedAt(ctx, l, head)
	if err != nil {
		return nil, nil, err
	}
	inPart := map[object.Hash][]object.Run{}
	for tx := range disputed {
		if !excluded[tx] {
			inPart[tx.Batch] = append(inPart[tx.Batch], object.Run{First: tx.Index, Count: 1})
		}
	}
	for _, s := range items {
		named := object.Run{First: s.First, Count: s.Count}
		for _, open := range runset.Subtract([]object.Run{named}, inPart[s.Batch]) {
			rest = append(rest, object.Selection{Batch: s.Batch, First: open.First, Count: open.Count})
		}
		from := len(parts)
		for _, run := range inPart[s.Batch] {
			if run.First < s.First || run.First-s.First >= s.Count {
				continue
			}
			tx := exchange.TxID{Batch: s.Batch, Index: run.First}
			for i, cell := range disputed[tx] {
				if i == 0 || !bytes.Equal(cell.Key, disputed[tx][i-1].Key) {
					parts = append(parts, part{tx: tx})
				}
				parts[len(parts)-1].cells = append(parts[len(parts)-1].cells, cell)
			}
		}
		slices.SortStableFunc(parts[from:], func(a, b part) int { return int(a.tx.Index) - int(b.tx.Index) })
	}
	return parts, rest, nil
}

// decideParts makes a block that decides open cells. A drop keeps their present values. A replay writes the values of the
// transactions to those cells that still have the value that the author saw; the report lists the others as excluded. If
// nothing is decided, decideParts returns the head.
func decideParts(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, onBranch object.Hash, head branch.Block, kind object.OrderKind, parts []part, message string, out *exchange.Merged) (branch.Block, error) {
	l := c.Ledger
	var transactions [][]table.Spec
	open := map[exchange.TxID][]branch.Dispute{}
	for _, p := range parts {
		row, _, err := l.State(head).Get(ctx, p.cells[0].Key)
		if err != nil {
			return head, err
		}
		if kind == object.OrderDrop {
			spec, err := p.keep(row)
			if err != nil {
				return head, err
			}
			transactions = append(transactions, []table.Spec{spec})
			continue
		}
		specs, left, err := p.retry(ctx, l, row)
		if err != nil {
			return head, err
		}
		if len(left) > 0 {
			open[p.tx] = append(open[p.tx], left...)
		}
		if len(specs) > 0 {
			transactions = append(transactions, specs)
		}
	}
	if err := reportOpen(ctx, out, l, head, open); err != nil || len(transactions) == 0 {
		return head, err
	}
	nameFields(query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(head))), transactions)
	p := branch.NewPending(head)
	if err := edit.Author(ctx, r, c, l, p, head, edit.Literally(transactions), new(edit.Prepared)); err != nil {
		return head, err
	}
	if p.Count() == 0 {
		return head, nil
	}
	sealer, author, err := edit.Signers(ctx, r, l, "")
	if err != nil {
		return head, err
	}
	block, _, err := sealDecision(ctx, r, c, onBranch, head, p, nil, message, sealer, author)
	if kind == object.OrderDrop {
		out.Dropped += uint64(len(transactions))
	} else {
		out.Applied += uint64(len(transactions))
	}
	return block, err
}

// reportOpen adds transactions with cells that stay open to the report.
func reportOpen(ctx context.Context, m *exchange.Merged, l *branch.Ledger, head branch.Block, cells map[exchange.TxID][]branch.Dispute) error {
	open := make(map[exchange.TxID]bool, len(cells))
	for tx := range cells {
		open[tx] = true
	}
	list, err := explain.OldestFirst(ctx, l, head, open)
	for i := range list {
		m.Excluded = append(m.Excluded, list[i].ByCell(cells[list[i].Transaction])...)
	}
	return err
}

// nameFields gives the fields of operations, which are those of rows, the names that their columns have by now.
func nameFields(schemas *query.Schemas, transactions [][]table.Spec) {
	for _, specs := range transactions {
		for i := range specs {
			s := &specs[i]
			for j := range s.Fields {
				if s.Code != table.Define {
					s.Fields[j].Name = schemas.NameOf(s.Table, s.Fields[j].Name)
				}
			}
			for j := range s.Unset {
				if s.Code != table.Define {
					s.Unset[j] = schemas.NameOf(s.Table, s.Unset[j])
				}
			}
		}
	}
}

// keep returns the operation that sets the cells to their values in a row, which is nil if it does not exist.
func (p *part) keep(row []byte) (table.Spec, error) {
	s := table.Spec{Code: table.Put}
	_, name, tuple, err := rowkey.Split(p.cells[0].Key)
	if err != nil {
		return s, fmt.Errorf("dispute: %w", err)
	}
	s.Table = name
	if len(tuple) == 0 {
		s.Code = table.Define
	} else if s.Key, err = rowkey.Decode(tuple); err != nil {
		return s, fmt.Errorf("dispute about table %s: %w", name, err)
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

// retry returns the transaction's operations on those cells that have the value that its author saw, and the other cells.
func (p *part) retry(ctx context.Context, l *branch.Ledger, row []byte) ([]table.Spec, []branch.Dispute, error) {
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
		if !ops[0].Writes(cell.Field) || slices.ContainsFunc(conflicts, func(at explain.Place) bool { return at.Field == "" || at.Field == cell.Field }) {
			left = append(left, cell)
			continue
		}
		free = append(free, cell)
	}
	if len(free) == 0 {
		return nil, left, nil
	}
	specs, err := specsOf(explain.LimitTo(words, free), func(int) (bool, error) { return row != nil, nil }, nil)
	return specs, left, err
}
