package cellmerge

import (
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Some conflicts lie between different cells, as when one side drops a column and the other edits it. This
// package cannot detect them, so it lets the callback Merge.Amend change a merged row. If Amend records a
// conflict in a cell, that is an ordinary open cell afterwards: rules 3 to 5 of the package comment carry it
// through later merges until a write resolves it.

// With returns the cell with the alternative a added. The value that the branch shows stays the same. If the
// cell already has a's value without a recorded writer, a replaces that alternative.
func (c Cell) With(a Alternative) Cell {
	if a.By == (Tx{}) && c.Has(a.Value) {
		return c
	}
	isReplaced := func(b Alternative) bool { return b.By == (Tx{}) && value.Equal(a.Value, b.Value) }
	return append(slices.DeleteFunc(slices.Clone(c), isReplaced), a).withShown(c.Shown())
}

// Showing returns the cell with v as the value that the branch shows, provided that v is one of the cell's
// values.
func (c Cell) Showing(v []byte) Cell { return c.withShown(v, c.Shown()) }

// MergedCell returns a cell of the merged row. Its values carry the transactions that wrote them, as far as
// the merge has determined these.
func (r *RowResult) MergedCell(field string) Cell {
	if cell := r.Cells[field]; cell != nil {
		return cell
	}
	return r.Cell(field)
}

// SetCell replaces a cell of the merged row. If that makes a deleted row exist again, the row gets all its
// fields back (rule 7 of the package comment).
func (r *RowResult) SetCell(field string, cell Cell) {
	values := rowcodec.ByName(r.Fields)
	r.Open = maps.Clone(r.Open) // the map may be shared with one side's row

	r.putCell(field, cell)
	switch {
	case field != Existence:
		values[field] = cell.Shown()
	case !cell.Has(Present()):
		r.Row = Row{}
		return
	case r.Fields == nil:
		own := [2]*opList{r.merge.ownOps(0), r.merge.ownOps(1)}
		mustReplay, all := r.merge.fieldsToReplay(own)
		for _, name := range r.merge.fieldNames(own) {
			c := cellMerge{rowMerge: r.merge, field: name, own: own}
			r.putCell(name, c.run(all || mustReplay[name]))
			values[name] = r.Cells[name].Shown()
		}
	}

	r.Fields = encodeFields(values)
}

// putCell stores a cell in r.Cells and r.Open.
func (r *RowResult) putCell(field string, cell Cell) {
	r.Cells[field] = cell
	lists.Put(&r.Open, field, cell)
	if !cell.IsOpen() {
		delete(r.Open, field)
	}
	if len(r.Open) == 0 {
		r.Open = nil
	}
}

// Dispute records a conflict in a cell by adding one competing value for each side. The branch shows the
// target's value, sides[0]. Unlike in an ordinary conflict, a side need not have stored its value in this
// cell.
func (r *RowResult) Dispute(field string, sides [2]Alternative) {
	r.SetCell(field, r.MergedCell(field).With(sides[0]).With(sides[1]).Showing(sides[0].Value))
	lists.Put(&r.disputed, field, sides)
}

// FillListedRivals applies to a row with rivals: rows that were created independently under the same key. It
// adds fields to each rival that the branch does not show, if keep returns true for the transaction that
// created the rival. Fields that a rival already has are left unchanged. The row must have rivals.
func (r *RowResult) FillListedRivals(keep func(origin Tx) bool, fields []value.Field) {
	rivals := slices.Clone(r.Open[Existence])
	for i := 1; i < len(rivals); i++ {
		if !keep(rivals[i].By) {
			continue
		}
		values := rowcodec.ByName(rivals[i].Value)
		for _, f := range fields {
			if values[f.Name] == nil {
				values[f.Name] = f.Enc
			}
		}
		rivals[i].Value = encodeFields(values)
	}
	r.Open = withRivals(r.Open, rivals, rivals.Shown())
}

// IsPartOfDrop reports whether a row deletion by tx is part of dropping the table. c must be the cell that
// marks the table as dropped. A drop first writes that cell, and then deletes the table's rows in the same
// batch.
func (c Cell) IsPartOfDrop(tx Tx) bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return a.Value != nil && a.By.Batch == tx.Batch && a.By.Index <= tx.Index })
}
