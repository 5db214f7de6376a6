package conflicts

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// This file serves code that copies a state, collects garbage, or erases values.

// Batches returns the batches of all transactions that the records of a state name, each once.
func Batches(ctx context.Context, tree state.Tree) ([]object.Hash, error) {
	standings, err := Standings(ctx, tree)
	if err != nil {
		return nil, err
	}
	named := map[object.Hash]bool{}
	for tx := range standings {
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

// Holds says whether what stands under a state key is a record with values of a row, and returns the state
// key of that row. The key is nil for a hidden row, whose record does not tell.
func Holds(k, record []byte) (row []byte, holds bool) {
	if !bytes.HasPrefix(k, []byte(cellPrefix)) {
		return nil, bytes.HasPrefix(k, []byte(hidePrefix))
	}
	a, err := decodeAlternative(record)
	return []byte(a.row), err == nil
}

// Recorded returns what the records of a state say of a row: its open cells, and its fields if it is hidden.
func Recorded(ctx context.Context, tree state.Tree, row string) (r cellmerge.Row, err error) {
	if r.Open, err = Cells(ctx, tree, row); err != nil || !r.IsHidden() {
		return r, err
	}
	return RowOf(ctx, tree, row, nil, r.Open)
}

// Replace returns the edits that give a row's records other values, in the order of keys. was is what
// Recorded returns, hidden what is to stand for its fields, and by returns what is to stand for a value. A
// cell whose values all come out equal is open no longer.
func Replace(row string, was cellmerge.Row, hidden []byte, by func(field string, enc []byte) []byte) []state.Edit {
	is := cellmerge.Row{Fields: hidden, Open: maps.Clone(was.Open)}
	for _, field := range slices.Sorted(maps.Keys(was.Open)) {
		if field == cellmerge.Existence {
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

	k := Book{rows: map[string]cellmerge.Row{row: was}, stored: map[string][]state.Edit{}}
	k.SetRow(row, is)
	return k.Edits()
}
