package conflicts

import (
	"context"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// countKey is the key of a record that the state after a block has from edition 3 on: the number of
// transactions whose values are listed in open cells. It lets aergo status count conflicts without reading
// them. A transaction counts once for each row that lists it, so that the number can be updated row by row.
// The record is absent if the number is zero.

const countKey = string(byte(key.KindSystem)) + "listed"

// ListedCount returns the recorded number of transactions whose values are listed in open cells, and false if
// the state has no such record. The number is up to date only in the state of a block, not in a state that
// includes pending transactions.
func ListedCount(ctx context.Context, tree state.Tree) (n uint64, ok bool, err error) {
	record, ok, err := tree.Get(ctx, []byte(countKey))
	if err != nil || !ok {
		return 0, false, err
	}
	r := object.NewReader(record)
	r.ArrayOf(1)
	n = r.Uint()
	if err := r.End(); err != nil {
		return 0, false, fmt.Errorf("stored count of conflicting transactions: %w", err)
	}
	return n, true, nil
}

// Recount counts the transactions whose values are listed as alternatives in the conflicting cells of the
// state after. If the count stored in that state must change, Recount returns the edit that corrects it. The
// parameter before is the state of a block. If that state has a stored count, only the rows that differ
// between the two states are read.
func Recount(ctx context.Context, before, after state.Tree, known Known) ([]state.Edit, error) {
	was, isRecorded, err := ListedCount(ctx, before)
	if err != nil {
		return nil, err
	}
	var n uint64
	if isRecorded {
		n, err = updateCount(ctx, before, after, was)
	} else {
		n, err = countAll(ctx, after, known)
	}

	switch {
	case err != nil || n == was:
		return nil, err
	case n == 0:
		return []state.Edit{{Key: []byte(countKey), Delete: true}}, nil
	}
	return []state.Edit{{Key: []byte(countKey), Value: object.AppendUint(object.AppendArray(nil, 1), n)}}, nil
}

// updateCount returns the number of transactions whose values are listed in conflicting cells of the state
// after. n is that number for the state before.
func updateCount(ctx context.Context, before, after state.Tree, n uint64) (uint64, error) {
	rows, err := Differing(ctx, before, after)
	if err != nil || len(rows) == 0 {
		return n, err
	}
	before, after = Cached(before), Cached(after)
	slices.Sort(rows)
	for _, row := range slices.Compact(rows) {
		was, err := Cells(ctx, before, row)
		if err != nil {
			return 0, err
		}
		is, err := Cells(ctx, after, row)
		if err != nil {
			return 0, err
		}
		n = n + countListed(is) - countListed(was)
	}
	return n, nil
}

// countAll counts, for each row, the distinct transactions that its open cells list as alternatives, and
// returns the sum.
func countAll(ctx context.Context, tree state.Tree, known Known) (n uint64, err error) {
	var current string
	var listed []cellmerge.Tx // transactions listed in the current row
	err = known.EachCell(ctx, tree, func(row, _ string, cell cellmerge.Cell) {
		if row != current {
			n += countDistinct(listed)
			current, listed = row, listed[:0]
		}
		listed = appendListed(listed, cell)
	})
	return n + countDistinct(listed), err
}

// countListed counts the distinct transactions whose values the open cells of one row list.
func countListed(open map[string]cellmerge.Cell) uint64 {
	var listed []cellmerge.Tx
	for _, cell := range open {
		listed = appendListed(listed, cell)
	}
	return countDistinct(listed)
}

func appendListed(txs []cellmerge.Tx, cell cellmerge.Cell) []cellmerge.Tx {
	for _, a := range cell.Listed() {
		if a.By != (cellmerge.Tx{}) {
			txs = append(txs, a.By)
		}
	}
	return txs
}

func countDistinct(txs []cellmerge.Tx) uint64 {
	slices.SortFunc(txs, cellmerge.Tx.Compare)
	return uint64(len(slices.Compact(txs)))
}
