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

// This file serves code that copies a state, collects garbage, or erases values.

// Batches returns the distinct batches that the records of a state refer to.
func Batches(ctx context.Context, tree state.Tree) ([]object.Hash, error) {
	statuses, err := Statuses(ctx, tree)
	if err != nil {
		return nil, err
	}
	named := map[object.Hash]bool{}
	for tx := range statuses {
		named[tx.Batch] = true
	}
	err = each(ctx, tree, cellPrefix, func(_, record []byte) error {
		a, err := decodeAlternative(record)
		named[a.By.Batch] = true
		return err
	})
	delete(named, object.Hash{})
	return slices.SortedFunc(maps.Keys(named), func(a, b object.Hash) int { return bytes.Compare(a[:], b[:]) }), err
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

// Replace returns the edits, in key order, that replace the values in a row's records. was is the result of
// RecordedRow, hidden replaces its fields, and by maps each value of an open cell to its replacement. A cell
// whose values all become equal is no longer open.
func Replace(row string, was cellmerge.Row, hidden []byte, by func(field string, enc []byte) []byte) []state.Edit {
	is := cellmerge.Row{Fields: hidden, Open: maps.Clone(was.Open)}
	for _, field := range slices.Sorted(maps.Keys(was.Open)) {
		if field == cellmerge.Existence {
			is.Open[field] = replaceInRivals(was.Open[field], by)
			continue
		}
		cell, differs := slices.Clone(was.Open[field]), false
		for i, a := range was.Open[field] {
			cell[i].Value = by(field, a.Value)
			differs = differs || !bytes.Equal(cell[i].Value, a.Value)
		}
		if is.Open[field] = cell; differs && !cell.IsOpen() {
			delete(is.Open, field)
		}
	}

	k := Set{rows: map[string]cellmerge.Row{row: was}, isComplete: true, stored: map[string][]state.Edit{}}
	k.SetRow(row, is)
	return k.Edits()
}

// replaceInRivals returns a copy of an Existence cell with the values of its whole rows replaced.
func replaceInRivals(cell cellmerge.Cell, by func(field string, enc []byte) []byte) cellmerge.Cell {
	cell = slices.Clone(cell)
	for i, a := range cell {
		if !cellmerge.IsRivalRow(a.Value) {
			continue
		}
		row := object.AppendArray(nil, 2*rowcodec.Count(a.Value))
		for _, f := range rowcodec.List(a.Value) {
			row = append(object.AppendText(row, f.Name), by(f.Name, f.Enc)...)
		}
		cell[i].Value = row
	}
	return cell
}
