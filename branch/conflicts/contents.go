package conflicts

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/rowcodec"
)

// The functions in this file are for callers that copy a state, collect garbage, or erase values.

// Batches returns the distinct batches that are referred to by the conflict records and transaction statuses
// in a state.
func Batches(ctx context.Context, tree state.Tree) ([]object.Hash, error) {
	named := map[object.Hash]bool{}
	if err := EachStatus(ctx, tree, func(tx cellmerge.Tx, _ Status) { named[tx.Batch] = true }); err != nil {
		return nil, err
	}
	err := each(ctx, tree, cellPrefix, func(_, record []byte) error {
		a, err := decodeAlternative(record)
		named[a.By.Batch] = true
		return err
	})
	delete(named, object.Hash{})
	return slices.SortedFunc(maps.Keys(named), object.Hash.Compare), err
}

// HoldsValues reports whether the state entry with key k is a record that contains values of a row, and
// returns that row's state key. The key is nil for a hidden row, whose record does not contain it.
func HoldsValues(k, record []byte) (row []byte, holds bool) {
	if !bytes.HasPrefix(k, []byte(cellPrefix)) {
		return nil, bytes.HasPrefix(k, []byte(hidePrefix))
	}
	a, err := decodeAlternative(record)
	return []byte(a.row), err == nil
}

// RecordedRow returns the open cells of a row and, if it is hidden, its fields.
func RecordedRow(ctx context.Context, tree state.Tree, row string) (r cellmerge.Row, err error) {
	if r.Open, err = Cells(ctx, tree, row); err != nil || !r.IsHidden() {
		return r, err
	}
	return RowOf(ctx, tree, row, nil, r.Open)
}

// Replace returns the edits, in key order, that replace the values in a row's conflict records. before is the
// result of RecordedRow. The argument hidden holds the new fields of the row, if a conflicting deletion hides
// the row. replace maps each value of an open cell to its replacement. A cell whose values all become equal
// is no longer open.
func Replace(row string, before cellmerge.Row, hidden []byte, replace func(field string, enc []byte) []byte) []state.Edit {
	after := cellmerge.Row{Fields: hidden, Open: maps.Clone(before.Open)}
	for _, field := range slices.Sorted(maps.Keys(before.Open)) {
		if field == cellmerge.Existence {
			after.Open[field] = replaceInRivals(before.Open[field], replace)
			continue
		}
		cell, differs := slices.Clone(before.Open[field]), false
		for i, a := range before.Open[field] {
			cell[i].Value = replace(field, a.Value)
			differs = differs || !bytes.Equal(cell[i].Value, a.Value)
		}
		after.Open[field] = cell
		if differs && !cell.IsOpen() {
			delete(after.Open, field)
		}
	}

	k := Set{rows: map[string]cellmerge.Row{row: before}, isComplete: true, stored: map[string][]state.Edit{}}
	k.SetRow(row, after)
	return k.Edits()
}

// replaceInRivals returns a copy of an Existence cell that lists whole rows competing for one key. In the
// copy, each field value of these rows is replaced by the result of replace.
func replaceInRivals(cell cellmerge.Cell, replace func(field string, enc []byte) []byte) cellmerge.Cell {
	cell = slices.Clone(cell)
	for i, a := range cell {
		if !cellmerge.IsRivalRow(a.Value) {
			continue
		}
		row := object.AppendArray(nil, 2*rowcodec.Count(a.Value))
		for _, f := range rowcodec.List(a.Value) {
			row = append(object.AppendText(row, f.Name), replace(f.Name, f.Enc)...)
		}
		cell[i].Value = row
	}
	return cell
}
