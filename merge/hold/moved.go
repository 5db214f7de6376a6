package hold

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// A cherry-pick, a revert, a stash and uncommitted changes run on another block than they were made for.
// Their preconditions compare only the cells that they set, and the next owner of a key may have the same
// values there. They cannot wait, so they are refused.

// ErrOtherRow is wrapped if a moved edit would reach another row than its author saw.
var ErrOtherRow = errors.New("the key now belongs to another row")

// Move describes transactions that were made on Seen, and have run on top of Head.
type Move struct {
	Seen, Head    branch.Block
	Spans         []branch.Span
	Before, After state.Tree // the states around them
}

// FindMisdirected returns the transactions that have changed another row than their author saw.
func (m Move) FindMisdirected(ctx context.Context, l *branch.Ledger) (found []object.Exclusion, _ error) {
	if m.Seen.ID == m.Head.ID || !editions.Of(l.Edition).RivalRows {
		return nil, nil
	}
	var edits []object.Exclusion
	var rows [][]byte
	isOwn := map[object.Hash]bool{}
	note := branch.WithNames(l.Runtime, func(index uint64, tx *object.Transaction, dict any) error {
		l.Runtime.Operations(tx, dict, func(ops []operation.Op) {
			for i := range ops {
				if op := &ops[i]; EditsSeenRow(op) {
					rows = append(rows, bytes.Clone(op.Key))
					edits = append(edits, object.Exclusion{Index: index, Reason: object.ReasonRowGone, Key: rows[len(rows)-1]})
				}
			}
		})
		return nil
	})
	for _, s := range m.Spans {
		isOwn[s.Batch.ID] = true
		if err := l.Transactions(ctx, s.Batch, s.First, s.Count, note); err != nil {
			return nil, err
		}
	}
	isReplaced, err := m.findReplaced(ctx, l, rows, func(tx cellmerge.Tx) bool { return isOwn[tx.Batch] })
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(edits, func(x object.Exclusion) bool { return !isReplaced[string(x.Key)] }), nil
}

// EditsSeenRow reports whether op changes some fields of a row that its author saw.
func EditsSeenRow(op *operation.Op) bool {
	return op.Code.IsDelta() && op.Flags&operation.Create == 0 || op.Code == operation.Put && op.SawRow
}

// FindReplaced returns those of some state keys that belong to one row at seen, and to another at head. It
// ignores the transactions that isOwn accepts.
func FindReplaced(
	ctx context.Context, l *branch.Ledger, seen, head branch.Block, rows [][]byte, isOwn func(cellmerge.Tx) bool,
) (map[string]bool, error) {
	if !editions.Of(l.Edition).RivalRows {
		return map[string]bool{}, nil
	}
	return Move{Seen: seen, Head: head, Before: l.State(head), After: l.State(head)}.findReplaced(ctx, l, rows, isOwn)
}

func (m Move) findReplaced(ctx context.Context, l *branch.Ledger, keys [][]byte, isOwn func(cellmerge.Tx) bool) (map[string]bool, error) {
	rows, err := findEdited(ctx, l.State(m.Seen), l.State(m.Head), keys)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return rows, nil
	}
	r, err := Policy{}.compare(ctx, l, m.Head, m.Seen)
	if err != nil {
		return nil, err
	}
	others := func(changes []*change) map[string]rowWork {
		return workByRow(slices.DeleteFunc(changes, func(c *change) bool { return isOwn(c.Tx) }), rows)
	}
	f, ours, theirs := newClashFinder(r, false), others(r.unseen(rows)), others(r.incoming(rows))
	ownShifts := map[string]map[string]*shift{} // by table
	for row := range rows {
		_, name, _, err := key.Split([]byte(row))
		if err != nil {
			return nil, err
		}
		if at := (tableAt{m.Head.ID, name}); ownShifts[name] == nil {
			ownShifts[name] = r.findShifts(r.findGuess(at), at, m.Before, m.After)
		}
		rows[row] = ownShifts[name][row] != nil || r.past.Options(row).MayHaveRivals && f.differInOwner(row, theirs[row], ours[row])
	}
	return rows, r.Err()
}

// findEdited returns those of some keys under which two states have rows that differ.
func findEdited(ctx context.Context, a, b state.Tree, keys [][]byte) (map[string]bool, error) {
	keys = slices.CompactFunc(slices.SortedFunc(slices.Values(keys), bytes.Compare), bytes.Equal)
	inA, err := a.GetAll(ctx, keys, 1)
	if err != nil {
		return nil, err
	}
	inB, err := b.GetAll(ctx, keys, 1)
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

// differInOwner reports whether the sides show different rows under a key, given the work that only one has.
func (f *clashFinder) differInOwner(row string, theirs, ours rowWork) bool {
	here, there := f.past.Row(f.target(), row), f.past.Row(f.source(), row)
	if here.HasRivals() && there.HasRivals() {
		return here.Open[cellmerge.Existence][0].By != there.Open[cellmerge.Existence][0].By
	}
	ourRow, theirRow := f.findNewRow(ours, f.target()), f.findNewRow(theirs, f.source())
	switch {
	case ourRow == nil && theirRow == nil:
		return false
	case ourRow == nil:
		ourRow = here.Fields
	case theirRow == nil:
		theirRow = there.Fields
	}
	return !bytes.Equal(ourRow, theirRow)
}

// findNewRow returns the last row that work, done on head, has put in the place of another or of none, as its
// commit has left it. It returns nil if work only edits a row, restores it, or reloads its table.
func (f *clashFinder) findNewRow(work rowWork, head cellmerge.Block) (created []byte) {
	var deletion *step
	for i, s := range work {
		row := string(s.op.Key)
		before, after := f.past.Row(f.past.Before(s.Tx), row), f.past.Row(s.Position.Block, row)
		switch {
		case s.op.Code == operation.Del:
			deletion = &work[i]
			continue
		case s.op.Code.IsDelta() || f.unhides(s):
		case deletion != nil && (deletion.ByMerge && s.ByMerge || s.writesAll(f.past.Row(f.past.Before(deletion.Tx), row).Fields)):
		case deletion != nil && f.isReload(*deletion, head):
		case deletion != nil || f.createsRow(s.change, s.op) || f.findShift(s) != nil:
			created = after.Fields
		case (s.ByMerge || before.HasRivals()) && s.op.Code == operation.Replace: // a choice between rows
			created = after.Fields
		}
		deletion = nil
	}
	return created
}

// FindTakenBackRows returns the rows of the atomic transactions that are in effect in one block, and not in a
// later one.
func FindTakenBackRows(ctx context.Context, l *branch.Ledger, before, after branch.Block) (map[string]bool, error) {
	rows := map[string]bool{}
	if !editions.Of(l.Edition).CellMerge {
		return rows, nil
	}
	r, err := Policy{}.compare(ctx, l, before, after)
	if err != nil {
		return nil, err
	}
	for _, c := range atomic(r.readAll(r.LackedBy(after.ID, before.ID))) {
		for _, op := range c.Ops {
			rows[string(op.Key)] = true
		}
	}
	return rows, r.Err()
}
