package explain

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/cellmerge"
)

// DecidedCells compares two blocks, from and to. It returns the cells that have an unresolved conflict in the
// first block and have lost one of their alternatives in the second. Each cell has the value shown in the
// second block, and the values and transactions that were rejected. Transactions that a conflict was holding
// back are omitted if isDone returns true for them.
func DecidedCells(
	ctx context.Context, l *branch.Ledger, forms exchange.FormDescriber, from, to branch.Block, isDone func(exchange.TxID) bool,
) ([]exchange.OpenCell, error) {
	rows, err := conflicts.Differing(ctx, l.State(from), l.State(to))
	if err != nil {
		return nil, err
	}
	changed, err := conflicts.DifferingStatuses(ctx, l.State(from), l.State(to), nil)
	if err != nil {
		return nil, err
	}
	blocking, err := blockingRows(ctx, l, changed, from)
	if err != nil {
		return nil, err
	}
	rows = append(rows, blocking...)
	before, err := RecordsOf(ctx, l, from, rows...)
	if err != nil {
		return nil, err
	}
	for _, was := range before.Cells { // a row that kept a transaction waiting may still have open cells
		rows = append(rows, was.Row)
	}
	after, err := RecordsOf(ctx, l, to, rows...)
	if err != nil {
		return nil, err
	}
	shown, err := readCellRows(ctx, l, to, before.Cells)
	if err != nil {
		return nil, err
	}

	var cells []*OpenRecord
	reader := NewOperationReader(l)
	for _, was := range before.Cells {
		remains := lists.Set(after.cell(was.Row, was.Field).Others, func(x Option) exchange.TxID { return x.Tx })
		gone := slices.DeleteFunc(slices.Clone(was.Others), func(x Option) bool { return remains[x.Tx] })
		replacesShown := func(x Option) bool {
			return !x.Waits || isDone(x.Tx) && !onlyAddsTo(ctx, reader, x.Tx, was)
		}
		if len(gone) > 0 && was.Row != "" && slices.ContainsFunc(gone, replacesShown) {
			gone = slices.Insert(gone, 0, was.Shown)
		}
		if len(gone) > 0 {
			cells = append(cells, decidedCell(was, shown[was.Row], gone, isDone))
		}
	}
	return DescribeSince(ctx, l, forms, from, to, cells)
}

// onlyAddsTo reports whether a transaction is known to set no value in a cell, so that the cell's value lives
// on in the result.
func onlyAddsTo(ctx context.Context, reader *OperationReader, id exchange.TxID, cell *OpenRecord) bool {
	sets := func(op table.Op) bool {
		return string(op.Key) == cell.Row && !op.Code.IsDelta() && op.Writes(cell.Field)
	}
	ops, _, err := reader.Read(ctx, id)
	return err == nil && len(ops) > 0 && !slices.ContainsFunc(ops, sets)
}

// decidedCell returns a record of a cell after its conflict was decided. The argument was is the cell's
// record from before the decision, and row holds the value that the cell shows now. gone lists the
// conflicting values that the cell no longer has. The field Others of the result holds the values that lost,
// chosen from gone.
func decidedCell(was *OpenRecord, row []byte, gone []Option, isDone func(exchange.TxID) bool) *OpenRecord {
	o := &OpenRecord{Row: was.Row, Field: was.Field}
	o.setRow(row, cellmerge.Row{})
	isShown := func(x Option) bool {
		if o.Field == cellmerge.Existence && !x.IsEarlier && !was.HasRivals {
			return (x.Value == nil) == (o.Shown.Value == nil)
		}
		return o.Same(x, o.Shown)
	}

	o.Others = slices.DeleteFunc(gone, func(x Option) bool {
		return x.Waits && isDone(x.Tx) || !x.Waits && (isShown(x) || x.Tx == (exchange.TxID{}) && x.Value == nil)
	})
	if o.Fields == nil {
		o.Fields = was.Fields // needed to show the row's name
	}
	return o
}

// ReportChosenSide adds the values that lost to the report of a merge with --ours or --theirs.
//
// Such a merge opens and decides its cells within one block, so no state records the values that lost. They
// are found by merging once more, in memory and without a choice, and comparing the two results.
func (g MergeBlocks) ReportChosenSide(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult, remerge Remerge) error {
	undecided := g.Before
	if len(m.Excluded) > 0 || m.Forced+m.Inherited > 0 {
		scratch, err := store.NewScratch(ctx, l.Objects)
		if err != nil {
			return err
		}
		inMemory := *l
		inMemory.Chain = branch.Chain{Objects: scratch}
		inMemory.Nodes = nil
		l = &inMemory
		if undecided, err = remerge(ctx, l, scratch, g); err != nil {
			return err
		}
	}

	statuses, err := conflicts.Statuses(ctx, l.State(g.After))
	if err != nil {
		return err
	}
	cells, err := DecidedCells(ctx, l, g.Forms, undecided, g.After, func(tx exchange.TxID) bool {
		return !statuses[cellmerge.Tx(tx)].IsAbsent
	})
	m.GivenUp = slices.DeleteFunc(cells, func(c exchange.OpenCell) bool { return len(c.Others) == 0 })
	return err
}

// Remerge writes to w the block that the merge g would have made if it had left its conflicts unresolved. If
// there can be no such block, it returns g.Before.
type Remerge func(ctx context.Context, l *branch.Ledger, w store.Writer, g MergeBlocks) (branch.Block, error)
