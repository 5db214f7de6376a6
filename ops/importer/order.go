package importer

import (
	"context"
	"slices"

	"aergo/format/roworder"
)

// Order returns the indexes of the ascending keys tuples, in the shared order of their rows. It returns nil
// for a file that keeps its own order: see [Adoption].
func (l *Layout) Order(ctx context.Context, tuples [][]byte, isAdopted bool) ([]int, error) {
	patches, _, err := l.load(ctx)
	if err != nil || !isAdopted && !slices.ContainsFunc(patches, roworder.Patch.IsSort) {
		return nil, err
	}
	marks := make([]roworder.Mark, len(tuples))
	for i, tuple := range tuples {
		marks[i] = roworder.MarkOf(tuple)
	}
	return roworder.Arrange(marks, patches), nil
}
