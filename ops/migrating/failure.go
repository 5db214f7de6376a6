package migrating

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math/bits"
	"slices"

	"aergo/repo/state"
	"aergo/table/migration"
)

// A StatementError says that a recorded statement has failed. It wraps ErrCannotRepeat.
type StatementError struct {
	error
	Row string // the state key of the other side's row that makes it fail, or "" if that is unknown
}

func (e *StatementError) Unwrap() error { return e.error }

// maxSearchBytes limits what the statements may write in all runs of findFailingRow.
const maxSearchBytes = 64 << 20

// findFailingRow returns that row, for the steps of a side. An error of SQL names no row, so it bisects: it
// gives more and more of the other side's rows their versions in common back, until the statements succeed.
func (r *rehearsal) findFailingRow(ctx context.Context, side int, common state.Tree) (string, error) {
	other := r.heads[1-side]
	var undo []state.Edit
	for _, id := range slices.Sorted(maps.Keys(r.Tables)) {
		err := state.DiffWithin(ctx, common, r.Ledger.State(other), migration.RowSpan(id), func(k, was, is []byte) error {
			if is != nil {
				undo = append(undo, state.Edit{Key: bytes.Clone(k), Value: bytes.Clone(was), Delete: was == nil})
			}
			return nil
		})
		if err != nil {
			return "", err
		}
	}
	slices.SortFunc(undo, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	sizeBytes := int64(0)
	for _, x := range r.steps[side] {
		sizeBytes += x.sizeBytes()
	}
	if sizeBytes*int64(bits.Len(uint(len(undo)))) > maxSearchBytes {
		return "", nil
	}

	// The statements succeed with the first good rows, and fail with the first bad ones.
	good, bad := -1, len(undo)
	for bad-good > 1 {
		count := (good + bad) / 2
		tree, err := r.Ledger.State(other).Update(ctx, r.Writer, undo[count:], 1)
		if err != nil {
			return "", err
		}
		_, err = r.run(ctx, withState(other, tree), r.steps[side])
		switch {
		case errors.As(err, new(*StatementError)):
			bad = count
		case err == nil, errors.Is(err, ErrCannotRepeat):
			good = count
		default:
			return "", err
		}
	}
	if good < 0 {
		return "", nil
	}
	return string(undo[good].Key), nil
}
