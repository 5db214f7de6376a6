package hold

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/derived"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// An operation whose result is there already does nothing. So a sale from 100 to 95 would vanish if it is
// picked, popped from a stash, or still uncommitted when a colleague's 95 arrives. Only a merge can ask about
// it (see equal.go), so the others refuse it, as they refuse a 94.

// movedWrite is a write of a number, by a transaction that runs elsewhere than it was made.
type movedWrite struct {
	cell
	index        uint64
	seen, number []byte
	isCopied     bool
}

// FindEqualChanges returns the picked transactions that replace a number by the one that another change has
// put in its place. p.IsAmount must be set.
func (p Policy) FindEqualChanges(ctx context.Context, l *branch.Ledger, pick lineage.Pick) (found []object.Exclusion, _ error) {
	writes, err := findVoidWrites(ctx, l, pick)
	if err != nil {
		return nil, err
	}
	if len(writes) == 0 {
		return nil, nil
	}
	r, err := p.compare(ctx, l, pick.Head, pick.Seen)
	if err != nil {
		return nil, err
	}
	rows := lists.Set(writes, func(w movedWrite) string { return w.row })

	f, results, unseen := newEqualFinder(r), derived.NewRecords(ctx, pick.Before), lineage.GroupByKey(r.unseen(rows), rows)
	for _, w := range writes {
		if f.isAmount(w.cell) && !results.IsResult([]byte(w.row), w.field, w.number) && f.hasRival(w, unseen[w.row]) {
			found = append(found, object.Exclusion{Index: w.index, Reason: object.ReasonFieldChanged, Key: []byte(w.row), Field: w.field})
		}
	}
	r.Fail(results.Err())
	return found, r.Err()
}

// findVoidWrites returns the writes of a pick that find their number in the place of another.
func findVoidWrites(ctx context.Context, l *branch.Ledger, p lineage.Pick) (void []movedWrite, _ error) {
	if p.Before.Root() == p.Seen.Header.State {
		return nil, nil
	}
	writes := map[string][]movedWrite{} // by row
	var keys [][]byte
	err := p.Each(ctx, l, func(c *change) {
		for _, op := range c.Ops {
			for _, arg := range op.Fields {
				if op.Code != operation.Put || arg.Seen == nil || !value.IsNumber(arg.Value) || isMigration(c) {
					continue
				}
				at := cell{string(op.Key), arg.Name}
				if writes[at.row] == nil {
					keys = append(keys, []byte(at.row))
				}
				writes[at.row] = append(writes[at.row], movedWrite{at, c.Index, bytes.Clone(arg.Seen), bytes.Clone(arg.Value), c.Body.IsCopied()})
			}
		}
	})
	if err != nil {
		return nil, err
	}

	slices.SortFunc(keys, bytes.Compare)
	err = p.Before.GetMany(ctx, keys, 1, func(i int, row []byte, _ bool) error {
		for _, w := range writes[string(keys[i])] {
			if now, _ := rowcodec.Lookup(row, w.field); value.Equal(now, w.number) {
				void = append(void, w)
			}
		}
		return nil
	})
	return void, err
}

// hasRival reports whether the number that w finds comes from a change of its own. unseen is the target's
// work on the row that the author of w did not have.
func (f equalFinder) hasRival(w movedWrite, unseen rowWork) bool {
	valueAt := func(b cellmerge.Block) []byte { return f.past.Row(b, w.row).Cell(w.field).Shown() }
	if old := valueAt(f.Source()); !value.IsNumber(old) || value.Equal(old, w.number) || !operation.SeenMatches(w.seen, old) {
		return false
	}
	isUncommitted := !value.Equal(valueAt(f.Target()), w.number)
	if isUncommitted || f.past.Call(f.Target(), f.Source(), w.row) != (cellmerge.Tx{}) {
		return true
	}
	for _, s := range slices.Backward(unseen) {
		if s.Op.ValueOf(w.field) != nil {
			return !f.isRepeat(w.field, s) && (!w.isCopied || !s.Body.IsCopied())
		}
	}
	return false
}
