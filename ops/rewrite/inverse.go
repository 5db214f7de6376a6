package rewrite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/keytext"
	"aergo/table/migration"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// reverter builds inverse transactions, each on top of the previous inverses.
//
// A revert is whole or refused, so it may leave out a change only if it knows that the change is undone. For
// an addition, the [revertLog] knows. A text that has its old value again is undone too. But the old value of
// a number, or of anything that a call wrote, proves nothing: if a pays b 60, and c pays a 60, then a has its
// old balance while b still has the money. Such a cell is a coincidence, and counts as changed.
type reverter struct {
	ctx     context.Context
	ledger  *branch.Ledger
	head    state.Tree
	overlay *branch.Overlay // head with the inverses
	records *derived.Records
	pending *branch.PendingBatch
	log     revertLog
	oldest  object.Hash // the first block with a reverted transaction
	kept    keptTables
	drops   map[string]*drop // by table
	// references are those that remain after the inverses.
	references merge.References
	// savedCount is how many of the pending transactions only bring back saved versions of files.
	savedCount uint64
	migration  *tiedRun // nil unless the transaction being reverted is part of one
	rewritten  []string // see checkDataSteps
	unshown    unshownWrites

	overwritten func() (map[cell]bool, error) // caches findOverwritten, which is slow and rarely needed
	signedOn    branch.Block                  // caches the block that the last batch was signed on

	tip         branch.Block                    // the block of head
	rowsByBatch map[object.Hash][][]byte        // the rows of the reverted transactions
	replaced    map[object.Hash]map[string]bool // caches isReplaced
}

// inverse collects the operations that undo one transaction.
type inverse struct {
	isOfContract bool
	isInEffect   bool // the revertLog proves that the transaction's additions have not been reverted
	ops          []table.Op
	coincidence  error // a *ChangedError for the first coincidence; see reverter
}

func (inv *inverse) addCoincidence(name string, tuple []byte, field string) {
	if inv.coincidence == nil {
		inv.coincidence = newChangedError(name, tuple, field)
	}
}

// newReverter returns a reverter on head, and the changes that the selected transactions have made to rows,
// oldest first.
func newReverter(ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection) (*reverter, []branch.TxTrace, error) {
	unshown := unshownWrites{}
	applied, since, err := traceItems(ctx, l, head, items, unshown)
	if err != nil {
		return nil, nil, err
	}
	u := &reverter{ctx: ctx, ledger: l, tip: head, rowsByBatch: map[object.Hash][][]byte{}, replaced: map[object.Hash]map[string]bool{}}
	u.unshown = unshown
	for _, t := range applied {
		for _, e := range t.Effects {
			u.rowsByBatch[t.Batch.ID] = append(u.rowsByBatch[t.Batch.ID], e.Key)
		}
	}
	u.overwritten = sync.OnceValues(func() (map[cell]bool, error) { return findOverwritten(ctx, l, since, applied) })
	u.oldest = head.ID
	if len(since) > 0 {
		u.oldest = since[len(since)-1]
	}
	u.records = derived.NewRecords(ctx, l.State(head))
	return u, applied, nil
}

// begin starts an empty batch of inverses on head.
func (u *reverter) begin(head branch.Block, applied []branch.TxTrace, kept keptTables, drops map[string]*drop) (err error) {
	l := u.ledger
	u.head = l.State(head)
	u.overlay, u.pending = branch.NewOverlay(u.ctx, l.Runtime, u.head), branch.NewPendingBatch(head)
	u.kept, u.drops, u.savedCount, u.migration = kept, drops, 0, nil
	u.log, err = readLogFor(u.ctx, l, head, applied)
	return err
}

// revertAll adds the inverses of transactions to the pending batch, newest first. If skipChanged is set, it
// returns the transactions that cannot be reverted, instead of failing.
func (u *reverter) revertAll(applied []branch.TxTrace, w store.Writer, skipChanged bool) (kept []SkippedTx, err error) {
	var refusal error
	var conversions []*branch.TxTrace // whose inverses need the old type, or come too late
	allLookUndone, hasRows, retyped := true, false, findRetyped(applied)
	for i := len(applied) - 1; i >= 0; i-- {
		t := &applied[i]
		u.enterMigration(applied, i)
		if n := countSaved(applied[:i+1]); n > 0 {
			i -= n - 1
			if err := u.revertSaved(applied[i : i+n]); err != nil {
				return nil, err
			}
			continue
		}
		hasRows = true
		if err := u.markDrops(w, t.Effects); err != nil {
			return nil, err
		}
		looksUndone, err := u.revert(t)
		if isRefusal(err) && !errors.As(err, new(*ChangedError)) {
			err = u.revertWithKey(applied[:i+1], err)
		}
		switch {
		case errors.Is(err, edit.ErrConflict) && wroteOnlyResults(u.records, t):
			continue
		case isRefusal(err) && retyped.isConversion(t):
			conversions = append(conversions, t)
			continue
		case isRefusal(err) && skipChanged:
			kept = append(kept, newSkippedTx(t, err))
		case err != nil:
			refusal = fmt.Errorf("revert %s.%d: %w", t.Batch.ID.Short(), t.Index, err)
		}
		allLookUndone = allLookUndone && looksUndone
		if refusal != nil && !allLookUndone {
			return nil, refusal
		}
		if err := u.pending.CloseChunk(w, false); err != nil {
			return nil, err
		}
	}

	if err := u.convertBack(w, retyped, conversions); err != nil {
		return nil, err
	}
	if err := u.markDrops(w, nil); err != nil {
		return nil, err
	}
	if err := u.restoreMarks(); err != nil {
		return nil, err
	}

	switch isEmpty := u.pending.Count() == 0 || hasRows && u.pending.Count() == u.savedCount; {
	case len(applied) == 0 && isEmpty:
		return nil, hint.With(fmt.Errorf("revert: %w: it has changed nothing on this branch", plumbing.ErrNothing),
			"if its changes wait, aergo conflicts lists them, and aergo resolve can discard them")
	case allLookUndone && isEmpty:
		return nil, fmt.Errorf("revert: %w: its changes have already been undone, or offset by later ones", plumbing.ErrNothing)
	case isEmpty:
		return kept, errOverwritten()
	}
	return kept, nil
}

func errOverwritten() error {
	return hint.With(fmt.Errorf("revert: %w: each of its transactions has a row that has changed since", plumbing.ErrNothing),
		"a transaction is reverted whole or not at all; see its rows with aergo show COMMIT, and correct them together with aergo sql")
}

func isRefusal(err error) bool {
	return errors.Is(err, edit.ErrConflict) || errors.Is(err, edit.ErrRefused)
}

// revert adds the inverse of t to the pending batch. looksUndone reports that the inverse is empty; the error
// then says whether that may be a coincidence.
func (u *reverter) revert(t *branch.TxTrace) (looksUndone bool, err error) {
	if u.migration != nil && u.migration.refusal != nil {
		return false, u.migration.refusal
	}
	if err := u.kept.check(t); err != nil {
		return false, err
	}
	inv := inverse{isOfContract: t.IsOfContract}
	if mark, adds := markOfInverse(t); adds {
		if u.log.isDone(mark) {
			return true, nil
		}
		inv.isInEffect, err = u.hasOnlyMarkedReverts(t.Batch)
		if err != nil {
			return false, err
		}
	}

	for i := len(t.Effects) - 1; i >= 0; i-- {
		if rowkey.Kind(t.Effects[i].Key[0]) == rowkey.KindSystem {
			continue // the rules maintain their own records from the rows
		}
		if err := u.invertEffect(&inv, t, i); err != nil {
			return false, err
		}
	}
	if err := u.invertUnshown(&inv, t); err != nil {
		return false, err
	}
	if len(inv.ops) == 0 || inv.coincidence != nil {
		return len(inv.ops) == 0, inv.coincidence
	}
	return false, u.addInverse(t, inv.ops)
}

// hasOnlyMarkedReverts reports whether a batch is too young to have a revert from an edition without marks.
func (u *reverter) hasOnlyMarkedReverts(batch branch.Batch) (bool, error) {
	if batch.Mark.Block != u.signedOn.ID {
		b, err := u.ledger.Block(u.ctx, batch.Mark.Block)
		if err != nil {
			return false, err
		}
		u.signedOn = b
	}
	edition, err := branch.EditionOf(u.signedOn)
	return err == nil && editions.Of(edition).MarkedReverts, err
}

// addInverse adds ops, which undo t, to the pending batch as one transaction.
func (u *reverter) addInverse(t *branch.TxTrace, ops []table.Op) error {
	builder, cells, overwrites := table.NewBuilder(u.pending.Open), 0, false
	for i := range ops {
		if err := builder.Add(&ops[i]); err != nil {
			return err
		}
		cells += max(1, len(ops[i].Fields))
		overwrites = overwrites || !ops[i].Code.IsDelta()
	}

	mark, adds := markOfInverse(t)
	tx := object.Transaction{Payload: builder.AppendPayload(nil)}
	if adds {
		tx.Extensions = []object.Extension{mark.Extension()}
	}
	// A revert that only adds preserves a contract's sums in any merge, and needs no mark. Nor does that of a
	// single cell, which cannot be partly restored, unless a merge could find its old number by coincidence.
	restoresNumber := slices.ContainsFunc(ops[0].Fields, func(f table.Arg) bool { return value.IsNumber(f.Value) })
	if t.IsOfContract && overwrites && (cells > 1 || restoresNumber) {
		tx.Extensions = append(tx.Extensions, object.CallRevertExtension(t.Batch.ID, t.Index))
	}
	if slices.ContainsFunc(ops, replacesNumber) {
		tx.Extensions = append(tx.Extensions, object.Extension{ID: object.ExtensionCopied})
	}
	if err := u.add(&tx); err != nil {
		return err
	}
	if adds {
		u.log.add(markedTx{Revert: mark})
	}
	return nil
}

func replacesNumber(op table.Op) bool {
	return !op.Code.IsDelta() && !op.MakesRow() && slices.ContainsFunc(op.Fields, func(f table.Arg) bool { return value.IsNumber(f.Value) })
}

// add runs tx, and adds it to the pending batch.
func (u *reverter) add(tx *object.Transaction) error {
	switch m := u.migration; {
	case m != nil && m.isGroup:
		tx.Extensions = object.WithExtension(tx.Extensions, object.GroupExtension(m.start))
	case m != nil && u.pending.Count() > m.start:
		tx.Extensions = object.WithExtension(tx.Extensions, object.Extension{ID: object.ExtensionTied})
	case m != nil && m.isRecorded:
		tx.Extensions = object.WithExtension(tx.Extensions, migration.Record{Tables: u.rewritten}.Extension())
	}
	_, excluded, err := u.overlay.Try(tx, u.ledger.Runtime.Prepare(u.pending.Open.Names()))
	if err != nil {
		return err
	}
	if excluded != nil {
		if excluded.Reason.HasWords() {
			return edit.RefusedError{Exclusion: excluded}
		}
		return fmt.Errorf("%w: %s", edit.ErrConflict, excluded.Reason)
	}
	u.pending.Open.Add(tx)
	return nil
}

// invertEffect adds to inv the operations that undo the effect i of t, a change to one row.
func (u *reverter) invertEffect(inv *inverse, t *branch.TxTrace, i int) error {
	e, before, after := &t.Effects[i], t.Before[i], t.After[i]
	kind, name, tuple, err := rowkey.Split(e.Key)
	if err != nil {
		return err
	}
	current, exists, err := u.overlay.Row(e.Key)
	if err != nil {
		return err
	}
	if !exists || i+1 < len(t.Effects) && bytes.Equal(t.Effects[i+1].Key, e.Key) { // see splitReplacements
		current = nil
	}

	isWholeRow := kind == rowkey.KindRow && (e.Kind != execution.EffectFields || before == nil)
	switch {
	case roweffect.Equal(before, after), u.drops[name].isOfTable() && (kind == rowkey.KindSchema || u.drops[name].isEmptied):
		return nil
	case isWholeRow && roweffect.Equal(current, after):
		op, _ := table.DiffRows(name, tuple, current, before)
		if current == nil {
			err = u.keepMisfits(&op, before)
		}
		inv.ops = append(inv.ops, op)
		return err
	case e.Kind == execution.EffectFields && current != nil:
		if !roweffect.Equal(current, after) {
			isReplaced, err := u.isReplaced(t, e.Key)
			if err != nil && !plumbing.IsLacking(err) {
				return err
			}
			if isReplaced {
				return newChangedError(name, tuple, "")
			}
		}
		put := table.Op{Code: table.Put, Table: name, Tuple: tuple, SawRow: true}
		if kind == rowkey.KindSchema {
			put.Code = table.Define
		}
		return u.invertFields(inv, e, put, current, before, after)
	case !roweffect.Equal(current, before):
		return newChangedError(name, tuple, "")
	case inv.isOfContract || kind == rowkey.KindRow && (hasNumber(before) || hasNumber(after)):
		inv.addCoincidence(name, tuple, "")
	}
	if kind != rowkey.KindRow || current != nil {
		return nil
	}
	return u.checkNotRekeyed(t, name, tuple)
}

func hasNumber(row []byte) bool {
	return row != nil && slices.ContainsFunc(table.FieldList(row), func(f value.Field) bool { return value.IsNumber(f.Enc) })
}

// keepMisfits sets the flag Force on op, which restores a deleted row, if the row has values in columns that
// have since been dropped or given another type. These values are then restored with the row.
func (u *reverter) keepMisfits(op *table.Op, row []byte) error {
	schema, err := query.NewSchemas(u.ctx, u.overlay).Of(op.Table)
	if edit.HasMisfits(schema, table.FieldList(row)) {
		op.Flags = table.Force
	}
	return err
}

// A ChangedError means that a row or field has changed since the transaction that is being reverted. It
// matches ErrConflict.
type ChangedError struct {
	Table string
	Key   []rowkey.Component
	Field string // empty for the row as a whole
}

func (e *ChangedError) Error() string {
	text := fmt.Sprintf("%v: row %s of table %s was changed by a later commit", edit.ErrConflict, keytext.Format(e.Key), e.Table)
	if e.Field != "" {
		text = "field " + e.Field + ": " + text
	}
	return text
}

// Hint names the way to revert the other changes.
func (e *ChangedError) Hint() string {
	return "aergo revert --keep-changed REV reverts any other transactions"
}

// Is makes errors.Is(err, ErrConflict) true.
func (e *ChangedError) Is(target error) bool { return target == edit.ErrConflict }

func newChangedError(name string, tuple []byte, field string) error {
	comps, err := rowkey.Decode(tuple)
	if err != nil {
		return err
	}
	return &ChangedError{Table: name, Key: comps, Field: field}
}

// invertFields adds to inv the operations that undo changes of single fields. An overwritten value is
// restored only if the field has not changed since. put identifies the row, and collects the restored values.
func (u *reverter) invertFields(inv *inverse, e *execution.Effect, put table.Op, current, before, after []byte) error {
	for i := range e.Fields {
		f := &e.Fields[i]
		was, _ := table.Lookup(before, f.Name)
		made, _ := table.Lookup(after, f.Name)
		now, _ := table.Lookup(current, f.Name)
		isOld := value.Same(now, was)
		if isOld && f.Kind == execution.FieldIncr && inv.isInEffect {
			// Opposite additions leave this one in effect, but someone who set the number back has removed
			// it.
			overwritten, err := u.overwritten()
			if err != nil {
				return err
			}
			isOld = overwritten[cell{string(e.Key), f.Name}] || value.Absent(now)
		}
		switch {
		case value.Same(was, made), put.Code == table.Define && u.drops[put.Table].hides(f.Name):
		case f.Kind > execution.FieldUnset && !isOld:
			if err := u.invertDelta(inv, &put, f, was); err != nil {
				return err
			}
		case isOld:
			if inv.isOfContract || put.Code == table.Put && (value.IsNumber(was) || value.IsNumber(made)) {
				inv.addCoincidence(put.Table, put.Tuple, f.Name)
			}
		case value.Same(now, made):
			put.Fields = append(put.Fields, restoringArg(f.Name, was, now))
		default:
			return newChangedError(put.Table, put.Tuple, f.Name)
		}
	}
	if len(put.Fields) > 0 {
		slices.SortFunc(put.Fields, func(a, b table.Arg) int { return strings.Compare(a.Name, b.Name) })
		inv.ops = append(inv.ops, put)
	}
	return nil
}

// restoringArg returns the argument that sets a field from the value now back to the value was.
func restoringArg(name string, was, now []byte) table.Arg {
	arg := table.Arg{Name: name, Value: was}
	if len(was) == 0 {
		arg.Value = value.AppendAbsent(nil)
	}
	if !value.Absent(now) {
		seen := value.Seen(now)
		arg.Seen = seen[:]
	}
	return arg
}

// invertDelta adds to inv the opposite of f, an addition or a list edit in the row that row names. was is the
// field's value before f.
func (u *reverter) invertDelta(inv *inverse, row *table.Op, f *execution.FieldEffect, was []byte) (err error) {
	op := table.Op{Table: row.Table, Tuple: row.Tuple, Fields: []table.Arg{{Name: f.Name, Value: f.Value}}}
	if f.Kind == execution.FieldIncr {
		op.Code = table.Incr
		op.Fields[0].Value, err = value.AppendNegated(nil, f.Value)
		inv.ops = append(inv.ops, op)
		return err
	}

	if value.IsLong(was) {
		was, err = value.Whole(u.ctx, u.ledger.Objects, was)
		if err != nil {
			return fmt.Errorf("table %s: field %s: %w", row.Table, f.Name, err)
		}
	}
	if value.Contains(was, f.Value) == (f.Kind == execution.FieldAdd) {
		return nil // the edit had no effect
	}
	op.Code = table.Remove
	if f.Kind == execution.FieldRemove {
		op.Code = table.Append
	}
	inv.ops = append(inv.ops, op)
	return nil
}

// wroteOnlyResults reports whether an applied transaction did nothing but write formula results to the cells
// of one row.
func wroteOnlyResults(records *derived.Records, t *branch.TxTrace) bool {
	if len(t.Effects) != 1 || t.Effects[0].Kind != execution.EffectFields || t.Before[0] == nil {
		return false
	}
	e := &t.Effects[0]
	return !slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return !records.IsResult(e.Key, f.Name, f.Value) })
}
