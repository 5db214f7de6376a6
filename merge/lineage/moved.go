package lineage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/operation"
)

// A deletion that finds no row changes nothing, and is no error. That is right if the row is gone, but not if
// it lives on under another key.

// ErrMoved is wrapped if a picked deletion would miss its row.
var ErrMoved = errors.New("the row has another key here")

// FindMissedDeletions returns the transactions whose deletion has found no row, because the table or the row
// has another key than its author saw.
func (p Pick) FindMissedDeletions(ctx context.Context, l *branch.Ledger) ([]object.Exclusion, error) {
	if p.Seen.ID == p.Head.ID {
		return nil, nil
	}
	var found []object.Exclusion
	err := p.Each(ctx, l, func(c *cellwise.Change) {
		for i := range c.Ops {
			if op := &c.Ops[i]; op.Code == operation.Del {
				found = append(found, object.Exclusion{Index: c.Index, Reason: object.ReasonRowGone, Key: bytes.Clone(op.Key)})
			}
		}
	})
	if err != nil {
		return nil, err
	}

	isMissing, rows := map[string]bool{}, p.Before.Cursor(ctx)
	for _, x := range found {
		if !rows.Seek(x.Key) || !bytes.Equal(rows.Key(), x.Key) {
			isMissing[string(x.Key)] = true
		}
	}
	if len(isMissing) == 0 {
		return nil, nil
	}
	hasMoved, err := p.findMoved(ctx, l, isMissing)
	return slices.DeleteFunc(found, func(x object.Exclusion) bool { return !hasMoved[string(x.Key)] }), cmp.Or(rows.Err(), err)
}

// findMoved returns those of some state keys whose rows have left for another key, as seen from p.Seen.
func (p Pick) findMoved(ctx context.Context, l *branch.Ledger, keys map[string]bool) (map[string]bool, error) {
	sides, err := cellwise.TryForward(ctx, l, p.Head, p.Seen)
	if err != nil {
		return nil, err
	}
	hasMoved := map[string]bool{}
	for _, c := range sides.ReadOnlyIn(p.Head.ID, p.Seen.ID, keys) {
		if !IsMove(c) {
			continue
		}
		move := readCorrection(c)
		_, exists, err := p.After.Get(ctx, move.to)
		if err != nil {
			return nil, err
		}
		hasMoved[string(move.from)] = exists && keys[string(move.from)]
	}

	isRekeyed := map[string]bool{}
	for k := range keys {
		_, name, _, err := key.Split([]byte(k))
		if _, isKnown := isRekeyed[name]; err == nil && !isKnown {
			isRekeyed[name], err = HasOtherKey(ctx, l.State(p.Seen), p.Before, name)
		}
		if err != nil {
			return nil, err
		}
		hasMoved[k] = hasMoved[k] || isRekeyed[name]
	}
	return hasMoved, sides.Err()
}

// HasOtherKey reports whether a table has key columns in two states, and not the same ones.
func HasOtherKey(ctx context.Context, a, b state.Tree, tableID string) (bool, error) {
	k, err := key.Schema(tableID)
	if err != nil {
		return false, err
	}
	var columns [2][]string
	for i, tree := range [...]state.Tree{a, b} {
		row, _, err := tree.Get(ctx, k)
		if err != nil {
			return false, err
		}
		columns[i] = table.ReadStoredSchema(row).Key()
	}
	return len(columns[0]) > 0 && len(columns[1]) > 0 && !slices.Equal(columns[0], columns[1]), nil
}
