package query

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// AreApart reports whether two states differ in more than the side that they show of an open cell.
func AreApart(ctx context.Context, a, b state.Tree) (bool, error) {
	txs, err := findStatuses(ctx, a, b, func(x, y conflicts.Status) bool { return x.IsAbsent != y.IsAbsent || x.Waits() != y.Waits() })
	if err != nil || len(txs) > 0 {
		return len(txs) > 0, err
	}
	open, areSame, err := compareOpenCells(ctx, a, b)
	if err != nil || !areSame {
		return !areSame, err
	}

	err = state.DiffWithin(ctx, a, b, tablesSpan(), func(k, x, y []byte) error {
		_, name, _, err := rowkey.Split(k)
		if err != nil {
			return err
		}
		schema, err := rowkey.Schema(name)
		if err != nil || open[string(schema)][table.DroppedField] != nil || agreeOutside(open[string(k)], x, y) {
			return err
		}
		return errStopWalk
	})
	if errors.Is(err, errStopWalk) {
		return true, nil
	}
	return false, err
}

// tablesSpan returns the state keys of all schemas and rows.
func tablesSpan() state.Span {
	return state.Span{From: []byte{byte(rowkey.KindSchema)}, To: []byte{byte(rowkey.KindRow) + 1}}
}

// StaysApart reports whether the heads ours and theirs are apart, although theirs has decided every
// transaction of ours. No further exchange can then bring them together.
func StaysApart(ctx context.Context, r *plumbing.Repository, ours, theirs object.Hash) (bool, error) {
	l, err := r.Ledger(ctx)
	if err != nil || ours == theirs {
		return false, err
	}
	a, b, err := l.BlockPair(ctx, ours, theirs)
	if err != nil {
		return false, err
	}

	err = branch.EachMissing(ctx, l.Verdicts(b), l.Verdicts(a), func(branch.BatchVerdicts) error { return errStopWalk })
	isApart := false
	if err == nil {
		isApart, err = AreApart(ctx, l.State(a), l.State(b))
	}
	if errors.Is(err, errStopWalk) || plumbing.IsLacking(err) {
		return false, nil
	}
	return isApart, err
}

// openCells holds the open cells of a row, by field.
type openCells = map[string]cellmerge.Cell

// compareOpenCells reports whether the same cells are open in two states. If so, it returns those of the rows
// whose records differ, as they do where the states show different sides.
func compareOpenCells(ctx context.Context, a, b state.Tree) (open map[string]openCells, areSame bool, err error) {
	rows, err := conflicts.Differing(ctx, a, b)
	if err != nil {
		return nil, false, err
	}
	open = map[string]openCells{}
	for _, row := range slices.Compact(rows) {
		if open[row], err = conflicts.Cells(ctx, a, row); err != nil {
			return nil, false, err
		}
		other, err := conflicts.Cells(ctx, b, row)
		if err != nil || !maps.EqualFunc(open[row], other, func(x, y cellmerge.Cell) bool { return len(x) == len(y) }) {
			return nil, false, err
		}
	}
	return open, true, nil
}

// agreeOutside reports whether two versions of a row are equal in all cells that are not open. An absent row
// is nil.
func agreeOutside(open openCells, x, y []byte) bool {
	if open[cellmerge.Existence] != nil {
		return true
	}
	if x == nil || y == nil {
		return false
	}
	isOpen := func(f value.Field) bool { return open[f.Name] != nil }
	return slices.EqualFunc(slices.DeleteFunc(table.FieldList(x), isOpen), slices.DeleteFunc(table.FieldList(y), isOpen),
		func(f, g value.Field) bool { return f.Name == g.Name && value.Same(f.Enc, g.Enc) })
}

// findStatuses returns the transactions whose statuses in two states differ, and satisfy match.
func findStatuses(ctx context.Context, a, b state.Tree, match func(x, y conflicts.Status) bool) (found []cellmerge.Tx, err error) {
	txs, err := conflicts.DifferingStatuses(ctx, a, b, nil)
	if err != nil {
		return nil, err
	}
	for _, tx := range txs {
		x, err := conflicts.StatusOf(ctx, a, tx)
		if err != nil {
			return nil, err
		}
		y, err := conflicts.StatusOf(ctx, b, tx)
		if err != nil {
			return nil, err
		}
		if match(x, y) {
			found = append(found, tx)
		}
	}
	return found, nil
}

// FindCalls returns the contract calls whose statuses at two blocks differ, and satisfy match.
func FindCalls(
	ctx context.Context, l *branch.Ledger, before, after branch.Block, match func(was, is conflicts.Status) bool,
) (calls []cellmerge.Tx, err error) {
	txs, err := findStatuses(ctx, l.State(before), l.State(after), match)
	if err != nil {
		return nil, err
	}
	chunks := branch.ChunkReader{Chain: l.Chain}
	for _, id := range txs {
		err := chunks.Each(ctx, id.Batch, []object.Run{{First: id.Index, Count: 1}}, func(t branch.StoredTx) error {
			if t.Tx.Kind == object.TransactionCall {
				calls = append(calls, id)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return calls, nil
}

// VerdictReader reads the verdict tree of a block, and caches the verdicts by batch.
type VerdictReader struct {
	ledger  *branch.Ledger
	block   branch.Block
	byBatch map[object.Hash][]object.Run
}

// VerdictsAt returns the reader for a block.
func VerdictsAt(l *branch.Ledger, b branch.Block) VerdictReader {
	return VerdictReader{l, b, map[object.Hash][]object.Run{}}
}

// Runs returns the verdicts on the transactions of a batch.
func (v VerdictReader) Runs(ctx context.Context, id object.Hash) ([]object.Run, error) {
	if runs, isKnown := v.byBatch[id]; isKnown {
		return runs, nil
	}
	runs, err := v.ledger.RunsAt(ctx, v.block, id)
	if err == nil {
		v.byBatch[id] = runs
	}
	return runs, err
}
