package conflicts

import (
	"context"
	"slices"

	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// OpenRows returns the state keys of the rows with open cells, ascending. Unlike Set.Rows, it retains no
// values.
func OpenRows(ctx context.Context, tree state.Tree) ([]string, error) {
	var rows []string
	err := EachCell(ctx, tree, func(row, _ string, _ cellmerge.Cell) { rows = append(rows, row) })
	slices.Sort(rows)
	return slices.Compact(rows), err
}

// Differs reports whether the conflict records of one row differ between the states a and b.
func Differs(ctx context.Context, a, b state.Tree, row string) (bool, error) {
	inA, err := RecordedRow(ctx, a, row)
	if err != nil {
		return false, err
	}
	inB, err := RecordedRow(ctx, b, row)
	isSame := func(x, y state.Edit) bool {
		return string(x.Key) == string(y.Key) && string(x.Value) == string(y.Value)
	}
	return !slices.EqualFunc(Records(row, inA), Records(row, inB), isSame), err
}
