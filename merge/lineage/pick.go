package lineage

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// A cherry-pick, a revert, a stash, a submission and uncommitted changes run on another block than they were
// made for. Their preconditions compare only the cells that they set, and the next owner of a key may have
// the same values there. They cannot wait, so their callers refuse them.

// ErrOtherRow is wrapped if a picked edit would reach another row than its author saw.
var ErrOtherRow = errors.New("the key now belongs to another row")

// A Pick describes transactions that were made on Seen, and have run on top of Head.
type Pick struct {
	Seen, Head    branch.Block
	Spans         []branch.Span
	Before, After state.Tree // the states around them; Before may have uncommitted changes
}

// Each calls fn for each transaction that has operations. These are valid until fn returns.
func (p Pick) Each(ctx context.Context, l *branch.Ledger, fn func(*cellwise.Change)) error {
	for _, s := range p.Spans {
		visit := branch.WithNames(l.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
			l.Runtime.Operations(tx, dict, func(ops []operation.Op) {
				fn(&cellwise.Change{Tx: cellmerge.Tx{Batch: s.Batch.ID, Index: index}, Body: tx, Ops: ops})
			})
			return nil
		})
		if err := l.Transactions(ctx, s.Batch, s.First, s.Count, visit); err != nil {
			return err
		}
	}
	return nil
}

// FindMisdirected returns the transactions that have changed another row than their author saw.
func (p Pick) FindMisdirected(ctx context.Context, l *branch.Ledger) ([]object.Exclusion, error) {
	if p.Seen.ID == p.Head.ID {
		return nil, nil
	}
	var edits []object.Exclusion
	var keys [][]byte
	var corrections []correction
	isOwn, isSaved := map[object.Hash]bool{}, map[string]bool{}
	err := p.Each(ctx, l, func(c *cellwise.Change) {
		isOwn[c.Batch] = true
		if isCorrection(c) {
			corrections = append(corrections, readCorrection(c))
		}
		for i := range c.Ops {
			if op := &c.Ops[i]; EditsSeenRow(op) {
				keys, isSaved[string(op.Key)] = append(keys, bytes.Clone(op.Key)), c.Body.IsSaved()
				edits = append(edits, object.Exclusion{Index: c.Index, Reason: object.ReasonRowGone, Key: keys[len(keys)-1]})
			}
		}
	})
	if err != nil {
		return nil, err
	}

	isReplaced, err := p.findReplaced(ctx, l, keys, isSaved, func(tx cellmerge.Tx) bool { return isOwn[tx.Batch] })
	if err != nil {
		return nil, err
	}
	edits = slices.DeleteFunc(edits, func(x object.Exclusion) bool { return !isReplaced[string(x.Key)] })
	copies, err := p.findCopies(ctx, corrections)
	return append(edits, copies...), err
}

// findCopies returns the corrections whose row had gone elsewhere, and which have so made a second one.
func (p Pick) findCopies(ctx context.Context, corrections []correction) (found []object.Exclusion, _ error) {
	hasArrived := map[string]bool{}
	for _, c := range corrections {
		rows, err := p.Before.GetAll(ctx, slices.SortedFunc(slices.Values([][]byte{c.from, c.to}), bytes.Compare), 1)
		if err != nil {
			return nil, err
		}
		if rows[0] == nil && rows[1] == nil && !hasArrived[string(c.from)] {
			found = append(found, object.Exclusion{Index: c.index, Reason: object.ReasonRowGone, Key: c.from})
		}
		hasArrived[string(c.to)] = true
	}
	return found, nil
}

// FindReplaced returns those of some state keys that belong to one row at seen, and to another at head. It
// ignores the transactions that isOwn accepts.
func FindReplaced(
	ctx context.Context, l *branch.Ledger, seen, head branch.Block, keys [][]byte, isOwn func(cellmerge.Tx) bool,
) (map[string]bool, error) {
	return Pick{Seen: seen, Head: head, Before: l.State(head), After: l.State(head)}.findReplaced(ctx, l, keys, nil, isOwn)
}

// findReplaced also counts a key that the pick itself gives to another row, since that row would get the
// values that its author has not seen. isSaved has the keys that it changes by a saved file.
func (p Pick) findReplaced(
	ctx context.Context, l *branch.Ledger, keys [][]byte, isSaved map[string]bool, isOwn func(cellmerge.Tx) bool,
) (map[string]bool, error) {
	found, err := findEdited(ctx, l.State(p.Seen), p.Before, keys)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return found, nil
	}
	sides, err := cellwise.TryForward(ctx, l, p.Head, p.Seen)
	if err != nil {
		return nil, err
	}
	readWork := func(in, notIn branch.Block) map[string]Work {
		changes := slices.DeleteFunc(sides.ReadOnlyIn(in.ID, notIn.ID, found), func(c *cellwise.Change) bool { return isOwn(c.Tx) })
		return GroupByKey(cellwise.InOrder(changes), found)
	}

	t, ours, theirs := NewTracer(ctx, sides), readWork(p.Head, p.Seen), readWork(p.Seen, p.Head)
	shifts, pending := map[string]map[string]*Shift{}, map[string]map[string]*Shift{} // by table
	for k := range found {
		_, name, _, err := key.Split([]byte(k))
		if err != nil {
			return nil, err
		}
		if shifts[name] == nil && (isSaved[k] || t.IsGuessed(p.Head.ID, name)) {
			shifts[name] = t.FindShifts(t.FindKey(p.Head.ID, name), name, p.Before, p.After)
		}
		if pending[name] == nil && p.Before.Root() != l.State(p.Head).Root() {
			pending[name] = t.FindShifts(t.FindKey(p.Head.ID, name), name, l.State(p.Head), p.Before)
		}
		isUncommitted := t.past.Row(p.Head.ID, k).Shown() == nil || pending[name][k] != nil
		found[k] = isUncommitted || shifts[name][k] != nil ||
			t.past.Options(k).MayHaveRivals && !t.ShowSameRow(k, Side{p.Head.ID, ours[k]}, Side{p.Seen.ID, theirs[k]})
	}
	return found, sides.Err()
}

// findEdited returns those of some keys under which two states have rows that differ.
func findEdited(ctx context.Context, a, b state.Tree, keys [][]byte) (map[string]bool, error) {
	keys = slices.CompactFunc(slices.SortedFunc(slices.Values(keys), bytes.Compare), bytes.Equal)
	inA, inB, err := state.GetBoth(ctx, a, b, keys, 1)
	if err != nil {
		return nil, err
	}
	rows := map[string]bool{}
	for i, k := range keys {
		if key.Kind(k[0]) == key.KindRow && inA[i] != nil && inB[i] != nil && !bytes.Equal(inA[i], inB[i]) {
			rows[string(k)] = true
		}
	}
	return rows, nil
}
