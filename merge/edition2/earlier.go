package edition2

import (
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/branch/dispute"
	"aergo/branch/law"
	"aergo/contract/table/operation"
	"aergo/repo/object"
)

// takeOver reads the disputes that edition 1 has left open in a block as edition 2 has them. A transaction
// that was left out as a whole waits: the next merge of a branch that has it brings it by the law. Of one that
// was applied in part, the value is open that the head has by which it came.
func (h *history) takeOver(b *blockView) {
	list, err := dispute.List(h.ctx, b.state)
	if h.fail(err) || len(list) == 0 {
		return
	}
	b.earlier = map[string]law.Row{}
	for _, d := range list {
		for _, left := range d.Left {
			tx := law.Tx{Batch: left.Batch, Index: left.Index}
			if verdict, _ := h.verdict(b, tx); verdict == object.VerdictExcluded {
				h.takeOverWhole(b, d.Cell(), tx)
			} else if !left.Head.IsZero() {
				h.takeOverPart(b, d.Cell(), tx, h.header(left.Head).ID)
			}
		}
	}
}

func (h *history) takeOverWhole(b *blockView, cell dispute.Cell, tx law.Tx) {
	if _, known := b.standings[tx]; known {
		return
	}
	ops, _ := h.operations(tx)
	isSingle := len(ops) == 1 && ops[0].Flags&operation.Exact == 0
	b.standings[tx] = conflicts.Standing{IsAbsent: true, EndsByEdit: isSingle, Row: cell.Key, Field: cell.Field}
}

func (h *history) takeOverPart(b *blockView, cell dispute.Cell, tx law.Tx, head object.Hash) {
	h.reach(h.header(head).TimeMillis)
	row, is := b.earlier[cell.Key]
	if !is {
		row = h.Row(b.ID, cell.Key)
	}
	theirs := law.Row{Fields: h.shown(h.at(head), cell.Key)}
	other := law.Alternative{Value: theirs.Cell(cell.Field).Shown(), By: tx}
	if row.Cell(cell.Field).Has(other.Value) || row.Fields == nil && cell.Field != law.Existence {
		return
	}
	open := map[string]law.Cell{cell.Field: append(slices.Clone(row.Cell(cell.Field)), other)}
	if row.Fields == nil {
		row.Fields = theirs.Fields
	}
	delete(row.Open, cell.Field)
	maps.Copy(open, row.Open)
	b.earlier[cell.Key] = law.Row{Fields: row.Fields, Open: open}
}
