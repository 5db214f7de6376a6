package importer

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"aergo/format/roworder"
	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/value"
)

// Order returns the indexes of the ascending keys tuples, in the shared order of their rows. It returns nil
// for a file that keeps its own order: see [Adoption].
func (l *Layout) Order(ctx context.Context, tuples [][]byte, isAdopted bool) ([]int, error) {
	patches, _, err := l.load(ctx)
	if err != nil || !isAdopted && !slices.ContainsFunc(patches, roworder.Patch.IsSort) {
		return nil, err
	}
	return roworder.Arrange(lists.Map(tuples, roworder.MarkOf), patches), nil
}

// KeepPlaces returns the transactions that keep rows in their places when their keys change. tuples holds the
// ascending keys of all rows before the change, and newKeys maps some of them to their new keys. The new
// rows with the keys appended follow all others.
func (l *Layout) KeepPlaces(ctx context.Context, tuples [][]byte, newKeys map[string][]byte, appended ...[]byte) ([][]table.Spec, error) {
	patches, _, err := l.load(ctx)
	if err != nil {
		return nil, err
	}
	before := roworder.Version{Rows: lists.Map(tuples, roworder.MarkOf)}
	before.Order = roworder.Arrange(before.Rows, patches)

	inFile := make([][]byte, len(tuples))
	for position, i := range before.Order {
		inFile[position] = tuples[i]
		if tuple, ok := newKeys[string(tuples[i])]; ok {
			inFile[position] = tuple
		}
	}
	inFile = slices.Concat(inFile, appended)
	sorted := slices.SortedFunc(slices.Values(inFile), bytes.Compare)
	after := roworder.Version{Rows: lists.Map(sorted, roworder.MarkOf), Order: make([]int, len(sorted))}
	for position, tuple := range inFile {
		after.Order[position], _ = slices.BinarySearchFunc(sorted, tuple, bytes.Compare)
	}

	p, needed := roworder.Diff(patches, before, after)
	if !needed {
		return nil, nil
	}
	return l.orderTransactions(p), nil
}

// LayoutPath returns the path under which the layout of a file is stored, which is the file's first path. row
// is its row in TrackedFilesTable.
func LayoutPath(path string, row []byte) string {
	enc, _ := table.Lookup(row, FirstNameField)
	first, _ := value.AsText(enc)
	return cmp.Or(string(first), path)
}
