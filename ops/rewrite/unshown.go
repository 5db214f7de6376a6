package rewrite

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// A value that meets a conflict is not part of its transaction's share of the merge. If it wins, a choice or
// a column's rule writes it:
//
//	ours:   put 1 price=5
//	theirs: put 1 sale=1, price=3    its share sets only sale
//	choice: put 1 price=3
//
// The revert of their transaction must take back the 3 too, if the row has it. The 5 returns, which the
// branch had before the merge. If the merge has brought another write of that cell, or the conflict was about
// the whole row, only a person knows what should return, and the revert is refused.

// unshownWrite is a write that a merge has brought, without changing the cell. A deletion has no field.
type unshownWrite struct {
	cell
	made, was []byte // its value, and the value before the merge
	isUnclear bool   // was may be the wrong value to return to
}

// unshownWrites has the unshown writes of the transactions that are being reverted.
type unshownWrites map[branch.TxID][]unshownWrite

// find adds the unshown writes of the chosen transactions in b, whose changes are traces. It returns traces,
// with an empty one for each of these transactions that has none.
func (all unshownWrites) find(
	ctx context.Context, l *branch.Ledger, b branch.Block, entries []object.Entry, chosen []object.Selection, traces []branch.TxTrace,
) ([]branch.TxTrace, error) {
	if b.Absorbed.IsZero() {
		return traces, nil
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return traces, plumbing.IgnoreLacking(err)
	}
	f := writeFinder{ctx: ctx, ledger: l, entries: entries, chosen: runset.ByBatch(chosen)}
	found, err := f.readChosen(traces)
	if err == nil {
		found, err = f.compareWith(parent, found)
	}
	if err == nil && len(found) > 0 {
		err = f.markUnclear(found)
	}
	if err != nil {
		return traces, plumbing.IgnoreLacking(err)
	}

	hasTrace := lists.Set(traces, func(t branch.TxTrace) branch.TxID { return branch.TxID{Batch: t.Batch.ID, Index: t.Index} })
	var empty []branch.TxTrace
	for _, w := range found {
		id := branch.TxID{Batch: w.batch.ID, Index: w.index}
		all[id] = append(all[id], w.unshownWrite)
		if !hasTrace[id] {
			empty, hasTrace[id] = append(empty, branch.TxTrace{Batch: *w.batch, Index: w.index}), true
		}
	}
	return append(empty, traces...), nil
}

// writeFinder reads the writes that a merge has brought.
type writeFinder struct {
	ctx     context.Context
	ledger  *branch.Ledger
	entries []object.Entry
	chosen  map[object.Hash][]object.Run
}

// foundWrite is an unshownWrite with its transaction.
type foundWrite struct {
	unshownWrite
	batch *branch.Batch
	index uint64
	makes bool // its author has created the row
}

// each calls fn for the operations of people that the merge has brought: the chosen ones, or the others. A
// single operation whose cell is in conflict counts as excluded, but several wait, and are in no cell.
func (f writeFinder) each(areChosen bool, fn func(batch *branch.Batch, index uint64, op *table.Op)) error {
	for i := range f.entries {
		e := &f.entries[i]
		runs := slices.DeleteFunc(slices.Clone(e.Runs), func(run object.Run) bool { return run.Verdict == object.VerdictDropped })
		excluded := runset.Only(runs, object.VerdictExcluded)
		others := runset.Subtract(runs, f.chosen[e.Batch])
		if areChosen {
			runs = runset.Subtract(runs, others)
		} else {
			runs = others
		}
		if e.Order == 0 || len(runs) == 0 {
			continue
		}
		batch, err := f.ledger.Batch(f.ctx, e.Batch)
		if err != nil {
			return err
		}
		if batch.ByMerge() || batch.IsSystem() {
			continue
		}
		chunks := branch.ChunkReader{Chain: f.ledger.Chain}
		err = chunks.Each(f.ctx, e.Batch, runs, branch.WithOperations(f.ledger.Runtime, func(t branch.StoredTx, ops []table.Op) {
			if len(ops) > 1 && runset.Has(excluded, t.Index) {
				return
			}
			for i := range ops {
				if ops[i].Code != table.Define && !display.IsInternal(ops[i].Table) {
					fn(&batch, t.Index, &ops[i])
				}
			}
		}))
		if err != nil {
			return err
		}
	}
	return nil
}

// readChosen returns the chosen writes of the cells that none of traces changes.
func (f writeFinder) readChosen(traces []branch.TxTrace) (found []foundWrite, _ error) {
	changes := map[string][][2][]byte{} // the rows before and after, by key
	for _, t := range traces {
		for i, e := range t.Effects {
			changes[string(e.Key)] = append(changes[string(e.Key)], [2][]byte{t.Before[i], t.After[i]})
		}
	}
	err := f.each(true, func(batch *branch.Batch, index uint64, op *table.Op) {
		rows := changes[string(op.Key)]
		add := func(field string, made []byte) {
			w := unshownWrite{cell: cell{string(op.Key), field}, made: bytes.Clone(made), isUnclear: op.Code != table.Put || !op.SawRow}
			found = append(found, foundWrite{w, batch, index, op.MakesRow()})
		}
		if op.Code == table.Del && rows == nil {
			add("", nil)
		}
		for _, arg := range op.Fields {
			isShown := slices.ContainsFunc(rows, func(change [2][]byte) bool {
				was, _ := table.Lookup(change[0], arg.Name)
				now, _ := table.Lookup(change[1], arg.Name)
				return !value.Same(was, now) || (change[0] == nil) != (change[1] == nil)
			})
			seen := value.Seen(arg.Value)
			if !isShown && !op.Code.IsDelta() && !bytes.Equal(arg.Seen, seen[:]) {
				add(arg.Name, arg.Value)
			}
		}
	})
	return found, err
}

// compareWith returns the writes that would change the block before the merge, with its values.
func (f writeFinder) compareWith(parent branch.Block, writes []foundWrite) (differing []foundWrite, _ error) {
	before := f.ledger.State(parent)
	for _, w := range writes {
		row, exists, err := before.Get(f.ctx, []byte(w.row))
		if err != nil {
			return nil, err
		}
		w.was, _ = table.Lookup(row, w.field)
		w.isUnclear = w.isUnclear || !exists
		if exists && (w.field == "" || !value.Same(w.was, w.made)) || !exists && w.field != "" && !w.makes {
			differing = append(differing, w)
		}
	}
	return differing, nil
}

// markUnclear marks the writes whose cells the merge's other transactions change too.
func (f writeFinder) markUnclear(writes []foundWrite) error {
	byRow := map[string][]*foundWrite{}
	for i := range writes {
		byRow[writes[i].row] = append(byRow[writes[i].row], &writes[i])
	}
	return f.each(false, func(_ *branch.Batch, _ uint64, op *table.Op) {
		for _, w := range byRow[string(op.Key)] {
			hasField := slices.ContainsFunc(op.Fields, func(arg table.Arg) bool { return arg.Name == w.field })
			w.isUnclear = w.isUnclear || hasField || op.Code != table.Put && !op.Code.IsDelta()
		}
	})
}

// invertUnshown adds to inv the operations that undo those unshown writes of t that have won.
func (u *reverter) invertUnshown(inv *inverse, t *branch.TxTrace) error {
	for _, w := range u.unshown[branch.TxID{Batch: t.Batch.ID, Index: t.Index}] {
		_, name, tuple, err := rowkey.Split([]byte(w.row))
		if err != nil {
			return err
		}
		row, exists, err := u.overlay.Row([]byte(w.row))
		if err != nil {
			return err
		}
		now, _ := table.Lookup(row, w.field)
		hasWon := w.field == "" && !exists || w.field != "" && exists && value.Same(now, w.made)
		mayBeUnited := exists && !hasWon && value.KindOf(w.made) == value.KindList && !value.Same(now, w.was)
		if u.drops[name].isOfTable() || !hasWon && !mayBeUnited {
			continue
		}
		if w.isUnclear || mayBeUnited {
			key, err := rowkey.Decode(tuple)
			if err != nil {
				return err
			}
			return wonError{&ChangedError{Table: name, Key: key, Field: w.field}}
		}
		inv.restore(name, tuple, restoringArg(w.field, w.was, now))
	}
	return nil
}

// restore adds a field to the operation that restores the values of a row.
func (inv *inverse) restore(name string, tuple []byte, arg table.Arg) {
	i := slices.IndexFunc(inv.ops, func(op table.Op) bool {
		return op.Code == table.Put && op.Table == name && bytes.Equal(op.Tuple, tuple)
	})
	if i < 0 {
		i, inv.ops = len(inv.ops), append(inv.ops, table.Op{Code: table.Put, Table: name, Tuple: tuple, SawRow: true})
	}
	put := &inv.ops[i]
	at, has := slices.BinarySearchFunc(put.Fields, arg.Name, func(a table.Arg, name string) int { return strings.Compare(a.Name, name) })
	if !has {
		put.Fields = slices.Insert(put.Fields, at, arg)
	}
}

// wonError refuses the revert of a change that has won a conflict.
type wonError struct{ changed *ChangedError }

func (e wonError) Error() string {
	text := fmt.Sprintf("%v: row %s of table %s has this change since a conflict; first write what it should have instead",
		edit.ErrConflict, keytext.Format(e.changed.Key), e.changed.Table)
	if e.changed.Field != "" {
		text = "field " + e.changed.Field + ": " + text
	}
	return text
}

func (e wonError) Unwrap() error { return e.changed }
