package edition2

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

// takeOver reads the disputes that edition 1 has left open in a block as edition 2 has them. A transaction
// that was left out as a whole waits: the next merge of a branch that has it brings it by the law. Of one
// that was applied in part, the value is open that the head has by which it came.
func (h *history) takeOver(b *blockView) {
	list, err := conflictsv1.List(h.ctx, b.state)
	if h.fail(err) || len(list) == 0 {
		return
	}
	b.earlier = map[string]cellmerge.Row{}
	var parts []conflictsv1.At
	rows := map[string]bool{}
	for _, d := range list {
		for _, left := range d.Left {
			tx := cellmerge.Tx{Batch: left.Batch, Index: left.Index}
			if verdict, _ := h.verdict(b, tx); verdict == object.VerdictExcluded {
				h.takeOverWhole(b, d.Cell(), tx)
			} else if !left.Head.IsZero() {
				parts, rows[string(d.Key)] = append(parts, conflictsv1.At{Cell: d.Cell(), LeftOut: left}), true
			}
		}
	}

	// The law may be in the middle of other rows.
	wanted, read, diffs := h.wanted, h.read, h.diffs
	h.want(rows)
	for _, at := range parts {
		h.takeOverPart(b, at.Cell, cellmerge.Tx{Batch: at.Batch, Index: at.Index}, at.Head)
	}
	h.wanted, h.read, h.diffs = wanted, read, diffs
}

// takeOverWhole lets a transaction wait. An edit gives it up only if that cell is all that it is about: one
// that is left out at several would take the values of the others with it.
func (h *history) takeOverWhole(b *blockView, cell conflictsv1.Cell, tx cellmerge.Tx) {
	if s, known := b.standings[tx]; known {
		if s.Waits() && (s.Row != cell.Key || s.Field != cell.Field) {
			s.EndsByEdit = false
			b.standings[tx] = s
		}
		return
	}
	ops, _ := h.operations(tx)
	isSingle := len(ops) == 1 && ops[0].Flags&operation.Exact == 0
	b.standings[tx] = conflicts.Standing{IsAbsent: true, EndsByEdit: isSingle, Row: cell.Key, Field: cell.Field}
}

// takeOverPart lists the value of a head, unless the block has replaced it. Edition 1 does not say who has
// written either value, so both are looked up: a value without a name would give way to any other.
func (h *history) takeOverPart(b *blockView, cell conflictsv1.Cell, tx cellmerge.Tx, head object.Hash) {
	h.reach(h.header(head).TimeMillis)
	row, is := b.earlier[cell.Key]
	if !is {
		row = h.Row(b.ID, cell.Key)
	}
	theirs := cellmerge.Row{Fields: h.shown(h.at(head), cell.Key)}
	other := cellmerge.Alternative{Value: theirs.Cell(cell.Field).Shown(), By: tx}
	if row.Cell(cell.Field).Has(other.Value) || row.Fields == nil && cell.Field != cellmerge.Existence {
		return
	}
	if by := writerOf(h.actsOn(head, h.Before(tx), cell), other.Value); by != (cellmerge.Tx{}) && h.Has(b.ID, by) {
		other.By = by
	}
	own := h.actsOn(b.ID, head, cell)
	replaces := func(a *cellmerge.Act) bool { return a.Kind == cellmerge.Write && h.Saw(a.Tx, other.By) }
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
	b.earlier[cell.Key] = cellmerge.Row{Fields: row.Fields, Open: open}
}

// actsOn returns the acts on a cell that one block has and another has not, the latest first.
func (h *history) actsOn(in, notIn cellmerge.Block, cell conflictsv1.Cell) []*cellmerge.Act {
	acts := slices.DeleteFunc(slices.Clone(h.Only(in, notIn, cell.Key)), func(a *cellmerge.Act) bool { return a.Field != cell.Field })
	slices.SortFunc(acts, func(a, b *cellmerge.Act) int { return b.Place.Compare(a.Place) })
	return acts
}

// writerOf returns the transaction that stands for a value, given the acts on its cell, the latest first: the
// one that wrote it, or else the last that wrote or added anything. It is zero if there are no acts.
func writerOf(acts []*cellmerge.Act, v []byte) cellmerge.Tx {
	for _, fits := range [...]func(*cellmerge.Act) bool{
		func(a *cellmerge.Act) bool { return a.Kind == cellmerge.Write && value.Equal(a.Value, v) },
		func(a *cellmerge.Act) bool { return a.Kind == cellmerge.Write },
		func(*cellmerge.Act) bool { return true },
	} {
		if at := slices.IndexFunc(acts, fits); at >= 0 {
			return acts[at].Tx
		}
	}
	return cellmerge.Tx{}
}
