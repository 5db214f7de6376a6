package cellwise

import (
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// convertEdition1 converts the unresolved conflicts that edition 1 recorded in b to the form of edition 2. A
// transaction that was excluded as a whole is marked as waiting, until the next merge of a branch that has
// it. For a partly applied transaction, the conflicting cell gets an alternative value: its value at the
// source head of the merge that brought the transaction.
func (h *history) convertEdition1(b *blockView) {
	list, err := conflictsv1.List(h.ctx, b.state)
	if h.fail(err) || len(list) == 0 {
		return
	}
	b.converted = map[string]cellmerge.Row{}
	var parts []conflictsv1.CellTx
	rows := map[string]bool{}
	for _, d := range list {
		for _, left := range d.Left {
			tx := cellmerge.Tx{Batch: left.Batch, Index: left.Index}
			if verdict, _ := h.verdict(b, tx); verdict == object.VerdictExcluded {
				h.convertExcluded(b, d.Cell(), tx)
			} else if !left.Head.IsZero() {
				parts, rows[string(d.Key)] = append(parts, conflictsv1.CellTx{Cell: d.Cell(), ExcludedTx: left}), true
			}
		}
	}

	// cellmerge may be in the middle of merging other rows, so the caches for these rows are restored
	// afterwards.
	wanted, read, diffs := h.wanted, h.opsByBatch, h.diffs
	h.setWantedRows(rows)
	for _, at := range parts {
		h.convertPartial(b, at.Cell, cellmerge.Tx{Batch: at.Batch, Index: at.Index}, at.Head)
	}
	h.wanted, h.opsByBatch, h.diffs = wanted, read, diffs
}

// convertExcluded marks tx as waiting. A later edit of the cell ends the wait and discards tx, but only if tx
// is a single operation that conflicts in no other cell; otherwise the other values that tx writes would be
// lost too.
func (h *history) convertExcluded(b *blockView, cell conflictsv1.Cell, tx cellmerge.Tx) {
	b.convertedTxs = append(b.convertedTxs, tx)
	if s := h.status(b, tx); s != (conflicts.Status{}) {
		if s.Waits() && (s.Row != cell.Key || s.Field != cell.Field) {
			s.EndsByEdit = false
			b.statuses[tx] = s
		}
		return
	}
	ops, _ := h.operations(tx)
	isSingle := len(ops) == 1 && ops[0].Flags&operation.Exact == 0
	b.statuses[tx] = conflicts.Status{IsAbsent: true, EndsByEdit: isSingle, Row: cell.Key, Field: cell.Field}
}

// convertPartial converts one conflict that edition 1 recorded. It takes the cell's value in the block whose
// ID is head, and adds it to the cell's conflicting values in b, unless b has overwritten that value. Edition
// 1 does not record which transactions wrote the conflicting values, so both writers are looked up: a value
// without a writer would lose against any other value.
func (h *history) convertPartial(b *blockView, cell conflictsv1.Cell, tx cellmerge.Tx, head object.Hash) {
	h.extendHorizon(h.header(head).TimeMillis)
	row, isConverted := b.converted[cell.Key]
	if !isConverted {
		row = h.Row(b.ID, cell.Key)
	}
	theirs := cellmerge.Row{Fields: h.shownRow(h.view(head), cell.Key)}
	other := cellmerge.Alternative{Value: theirs.Cell(cell.Field).Shown(), By: tx}
	if row.Cell(cell.Field).Has(other.Value) || row.Fields == nil && cell.Field != cellmerge.Existence {
		return
	}
	if by := writerOf(h.opsOnCell(head, h.Before(tx), cell), other.Value); by != (cellmerge.Tx{}) && h.Has(b.ID, by) {
		other.By = by
	}
	own := h.opsOnCell(b.ID, head, cell)
	replaces := func(a *cellmerge.CellOp) bool { return a.Kind == cellmerge.Write && h.Saw(a.Tx, other.By) }
	if cell.Field != cellmerge.Existence && slices.ContainsFunc(own, replaces) {
		return
	}

	values := append(slices.Clone(row.Cell(cell.Field)), other)
	if values[0].By == (cellmerge.Tx{}) {
		values[0].By = writerOf(own, values[0].Value)
	}
	open := map[string]cellmerge.Cell{}
	maps.Copy(open, row.Open)
	open[cell.Field] = values
	if row.Fields == nil {
		row.Fields = theirs.Fields
	}
	b.converted[cell.Key] = cellmerge.Row{Fields: row.Fields, Open: open}
}

// opsOnCell returns the operations on cell that are in the history of the first block argument but not of the
// second (notIn), latest first.
func (h *history) opsOnCell(in, notIn cellmerge.Block, cell conflictsv1.Cell) []*cellmerge.CellOp {
	onRow := h.difference(in, notIn).ops[cell.Key]
	cellOps := slices.DeleteFunc(slices.Clone(onRow), func(a *cellmerge.CellOp) bool { return a.Field != cell.Field })
	slices.SortFunc(cellOps, func(a, b *cellmerge.CellOp) int { return b.Place.Compare(a.Place) })
	return cellOps
}

// writerOf returns the transaction to which the value v is attributed, given the operations on its cell,
// latest first. It prefers the latest write of v, then the latest write, then the latest operation. The
// result is zero if there are no operations.
func writerOf(cellOps []*cellmerge.CellOp, v []byte) cellmerge.Tx {
	for _, fits := range [...]func(*cellmerge.CellOp) bool{
		func(a *cellmerge.CellOp) bool { return a.Kind == cellmerge.Write && value.Equal(a.Value, v) },
		func(a *cellmerge.CellOp) bool { return a.Kind == cellmerge.Write },
		func(*cellmerge.CellOp) bool { return true },
	} {
		if at := slices.IndexFunc(cellOps, fits); at >= 0 {
			return cellOps[at].Tx
		}
	}
	return cellmerge.Tx{}
}
