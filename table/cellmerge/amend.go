package cellmerge

import (
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/table/value"
)

// Some conflicts lie between different cells, as when one side drops a column and the other edits it. This
// package cannot see them, so it lets Merge.Amend change a merged row. An open cell that Amend makes is
// like any other afterwards: rules 3 to 5 carry it through later merges until a write resolves it.

// With returns the cell with a as a further alternative. It shows the same value as before. An alternative
// that has a's value and no writer gives way to a.
func (c Cell) With(a Alternative) Cell {
	if a.By == (Tx{}) && c.Has(a.Value) {
		return c
	}
	isReplaced := func(b Alternative) bool { return b.By == (Tx{}) && value.Equal(a.Value, b.Value) }
	return append(slices.DeleteFunc(slices.Clone(c), isReplaced), a).withShown(c.Shown())
}

// Showing returns the cell with v as its shown value, if it has that value.
func (c Cell) Showing(v []byte) Cell { return c.withShown(v, c.Shown()) }

// MergedCell returns a cell of the merged row, with the writers that the merge has found.
func (r *RowResult) MergedCell(field string) Cell {
	if cell := r.Cells[field]; cell != nil {
		return cell
	}
	return r.Cell(field)
}

// SetCell replaces a cell of the merged row. A row that gets its existence back has all its fields (rule 7).
func (r *RowResult) SetCell(field string, cell Cell) {
	values := map[string][]byte{}
	for _, f := range newIndexedRow(Block{}, r.Row).values {
		values[f.Name] = f.Enc
	}
	r.Open = maps.Clone(r.Open) // it may be that of a side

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

	maps.DeleteFunc(values, func(_ string, v []byte) bool { return v == nil })
	r.Fields = object.AppendArray(nil, 2*len(values))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		r.Fields = append(object.AppendText(r.Fields, name), values[name]...)
	}
}

// putCell stores a cell in r.Cells and r.Open.
func (r *RowResult) putCell(field string, cell Cell) {
	r.Cells[field] = cell
	if r.Open == nil {
		r.Open = map[string]Cell{}
	}
	r.Open[field] = cell
	if !cell.IsOpen() {
		delete(r.Open, field)
	}
	if len(r.Open) == 0 {
		r.Open = nil
	}
}

// Dispute adds to a cell the value that each side stands for, and shows the target's. Unlike in an ordinary
// conflict, a side need not have stored its value in this cell.
func (r *RowResult) Dispute(field string, sides [2]Alternative) {
	r.SetCell(field, r.MergedCell(field).With(sides[0]).With(sides[1]).Showing(sides[0].Value))
	if r.disputed == nil {
		r.disputed = map[string][2]Alternative{}
	}
	r.disputed[field] = sides
}

// FillListedRivals gives each listed row whose origin passes keep those of the fields that it lacks. The row
// must have rivals.
func (r *RowResult) FillListedRivals(keep func(origin Tx) bool, fields []value.Field) {
	rivals := slices.Clone(r.Open[Existence])
	for i := 1; i < len(rivals); i++ {
		if !keep(rivals[i].By) {
			continue
		}
		values := valuesByName(rivals[i].Value)
		for _, f := range fields {
			if values[f.Name] == nil {
				values[f.Name] = f.Enc
			}
		}
		rivals[i].Value = encodeFields(values)
	}
	r.Open = withRivals(r.Open, rivals, rivals.Shown())
}

// IsPartOfDrop reports whether a deletion by tx belongs to one of the drops that c lists, the cell of a
// table's existence. A drop deletes the table's rows in the same batch, after it has written that cell.
func (c Cell) IsPartOfDrop(tx Tx) bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return a.Value != nil && a.By.Batch == tx.Batch && a.By.Index <= tx.Index })
}
