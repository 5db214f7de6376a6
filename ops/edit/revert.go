package edit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/keytext"
	"aergo/table/value"
)

// RevertResult describes the outcome of RevertUnchanged.
type RevertResult struct {
	Committed
	Kept []SkippedTx // transactions that were not reverted, newest first
}

// SkippedTx is a transaction that a revert has skipped.
type SkippedTx struct {
	Transaction exchange.TxID
	Why         string // a message for the user
	// Table, Key and Field identify the cell or row that has changed since the transaction wrote it. They are
	// empty if the transaction was skipped for another reason.
	Table string
	Key   []rowkey.Component
	Field string
}

// Revert commits the inverse of earlier transactions on the checked-out branch. name selects a transaction, a
// batch or a block; see explain.Select. The inverse subtracts numbers that were added, removes list elements
// that were appended, and restores fields and rows. If such a field or row has changed since, Revert fails
// with ErrConflict and changes nothing.
func Revert(ctx context.Context, r *plumbing.Repository, name, message string) (CommitResult, error) {
	out, err := revert(ctx, r, name, message, false)
	return out.Committed, err
}

// RevertUnchanged is like Revert, but skips a whole transaction if one of its rows or fields has changed
// since, or if its inverse would break a rule.
func RevertUnchanged(ctx context.Context, r *plumbing.Repository, name, message string) (RevertResult, error) {
	return revert(ctx, r, name, message, true)
}

func revert(ctx context.Context, r *plumbing.Repository, name, message string, skipChanged bool) (out RevertResult, err error) {
	err = r.Update(ctx, "revert", func(c *plumbing.Change) error {
		b, head, err := c.OnCurrentBranch(ctx)
		if err != nil {
			return err
		}
		l, w := c.Ledger, c.Writer
		items, err := explain.Select(ctx, r, l, name)
		if err != nil {
			return err
		}
		if message == "" && strings.Contains(name, "..") {
			message = "Revert " + name
		}
		if message == "" {
			message, err = revertMessage(ctx, l, items[0].Batch)
			if err != nil {
				return err
			}
		}

		u, applied, err := newReverter(ctx, l, head, items)
		if err != nil {
			return err
		}
		p, records := u.pending, derived.NewRecords(ctx, l.State(head))
		for i := len(applied) - 1; i >= 0; i-- {
			err := u.revert(&applied[i])
			if errors.Is(err, ErrConflict) && wroteOnlyResults(records, &applied[i]) {
				continue
			}
			if skipChanged && (errors.Is(err, ErrConflict) || errors.Is(err, ErrRefused)) {
				out.Kept = append(out.Kept, newSkippedTx(&applied[i], err))
				continue
			}
			if err != nil {
				return fmt.Errorf("revert %s.%d: %w", applied[i].Batch.ID.Short(), applied[i].Index, err)
			}
			if err := p.CloseChunk(w, false); err != nil {
				return err
			}
		}
		switch {
		case p.Count() == 0 && len(out.Kept) > 0:
			return hint.With(fmt.Errorf("revert: %w: later commits have overwritten all of its changes", plumbing.ErrNothing),
				"nothing was reverted; to set an old value anyway, find it with aergo show COMMIT and write it with aergo put")
		case p.Count() == 0:
			return fmt.Errorf("revert: %w: its changes have already been undone", plumbing.ErrNothing)
		}

		block, batch, err := commit(ctx, c, Current{Branch: b, Head: head, Pending: p}, CommitRequest{Message: message})
		if err != nil {
			return err
		}
		out.Committed = CommittedAs(b.Name, block, batch)
		return Advance(ctx, c, b, block.ID)
	})
	return out, err
}

func newSkippedTx(t *branch.TxTrace, why error) SkippedTx {
	out := SkippedTx{Transaction: exchange.TxID{Batch: t.Batch.ID, Index: t.Index}, Why: why.Error()}
	if changed := new(ChangedError); errors.As(why, &changed) {
		out.Why = "changed since"
		out.Table = changed.Table
		out.Key = changed.Key
		out.Field = changed.Field
	}
	return out
}

// revertMessage returns the default commit message, which quotes the first line of the reverted batch's
// message.
func revertMessage(ctx context.Context, l *branch.Ledger, id object.Hash) (string, error) {
	batch, err := l.Batch(ctx, id)
	if err != nil {
		return "", err
	}
	line, _, _ := strings.Cut(batch.Message, "\n")
	line = strings.TrimSpace(line)
	if line == "" || len(line) > object.MaxMessageBytes/2 {
		return "Revert batch " + id.Short(), nil
	}
	return fmt.Sprintf("Revert \"%s\"\n\nThis takes back batch %s.", line, id.Short()), nil
}

// traceItems returns the changes that the selected transactions made to rows, oldest first. Blocks do not
// store these changes, so it re-executes the blocks that applied the transactions.
func traceItems(ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection) ([]branch.TxTrace, error) {
	open := runset.ByBatch(items)
	var blocks [][]branch.TxTrace
	for b := head; len(open) > 0; {
		body, err := l.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		chosen := map[object.Hash][]object.Run{}
		var inOrder []object.Selection
		for i := range body.Entries {
			e := &body.Entries[i]
			for _, run := range e.Runs {
				applied := runset.Intersect(open[e.Batch], run)
				chosen[e.Batch] = append(chosen[e.Batch], applied...)
				for _, part := range applied {
					inOrder = append(inOrder, object.Selection{Batch: e.Batch, First: part.First, Count: part.Count})
				}
				open[e.Batch] = runset.Subtract(open[e.Batch], applied)
				if len(open[e.Batch]) == 0 {
					delete(open, e.Batch)
				}
			}
		}
		var traced []branch.TxTrace
		if inOrder != nil {
			err = l.Trace(ctx, b, func(t branch.TxTrace) error {
				if runset.Has(chosen[t.Batch.ID], t.Index) && !t.Batch.IsSystem() {
					traced = append(traced, t)
				}
				return nil
			})
			if err == nil && !b.Absorbed.IsZero() {
				traced, err = retraceReverts(ctx, l, traced, inOrder)
			}
			if err != nil {
				return nil, err
			}
		}
		blocks = append(blocks, traced)
		if b.Parent.IsZero() {
			break
		}
		b, err = l.Block(ctx, b.Parent)
		if err != nil {
			return nil, err
		}
	}
	for batch := range open {
		return nil, hint.With(fmt.Errorf("changes %s: %w: they are not on this branch", batch.Short(), plumbing.ErrNoRevision),
			"check out a branch that has these changes, and revert them there; aergo branch lists the branches")
	}
	slices.Reverse(blocks)
	return slices.Concat(blocks...), nil
}

// reverter builds inverse transactions, each on top of the previous inverses.
type reverter struct {
	ctx     context.Context
	ledger  *branch.Ledger
	overlay *branch.Overlay
	pending *branch.PendingBatch
	log     revertLog // nil if the edition does not mark reverts
}

// newReverter returns a reverter on head, and the changes that the selected transactions have made to rows,
// oldest first.
func newReverter(ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection) (*reverter, []branch.TxTrace, error) {
	applied, err := traceItems(ctx, l, head, items)
	if err != nil {
		return nil, nil, err
	}
	u := &reverter{ctx: ctx, ledger: l, overlay: branch.NewOverlay(ctx, l.Runtime, l.State(head)), pending: branch.NewPendingBatch(head)}
	u.log, err = readLogFor(ctx, l, head, applied)
	return u, applied, err
}

// revert adds the inverse of t to the pending batch, unless t is undone already.
func (u *reverter) revert(t *branch.TxTrace) error {
	mark, adds := markOfInverse(t)
	isMarked := adds && u.log != nil
	if isMarked && u.log.isDone(mark) {
		return nil
	}

	// A number may have its old value by chance. So a transaction's additions count as already undone only if
	// all its rows have the values that they had before the transaction.
	isUndone, err := u.isUndone(t)
	if err != nil || isUndone {
		return err
	}

	builder, cells, overwrites := table.NewBuilder(u.pending.Open), 0, false
	for i := len(t.Effects) - 1; i >= 0; i-- {
		if rowkey.Kind(t.Effects[i].Key[0]) == rowkey.KindSystem {
			continue // the rules maintain their own records from the rows
		}
		ops, err := u.invertEffect(&t.Effects[i], t.Before[i], t.After[i], isMarked)
		if err != nil {
			return err
		}
		for j := range ops {
			if err := builder.Add(&ops[j]); err != nil {
				return err
			}
			cells += max(1, len(ops[j].Fields))
			overwrites = overwrites || !ops[j].Code.IsDelta()
		}
	}
	if builder.Count() == 0 {
		return nil
	}
	tx := object.Transaction{Payload: builder.AppendPayload(nil)}
	if isMarked {
		tx.Extensions = []object.Extension{mark.Extension()}
	}
	// Mark the transaction as the revert of a contract call only if it overwrites values and touches several
	// cells. A revert that only adds to numbers preserves a contract's sums in any merge, and a single cell
	// cannot be partly restored.
	if t.IsOfContract && overwrites && cells > 1 && editions.Of(u.ledger.Edition).WritesAfterCalls {
		tx.Extensions = append(tx.Extensions, object.CallRevertExtension(t.Batch.ID, t.Index))
	}
	_, excluded, err := u.overlay.Try(&tx, u.ledger.Runtime.Prepare(u.pending.Open.Names()))
	if err != nil {
		return err
	}
	if excluded != nil {
		if excluded.Reason.HasWords() {
			return refusedError{Exclusion: excluded}
		}
		return fmt.Errorf("%w: %s", ErrConflict, excluded.Reason)
	}
	u.pending.Open.Add(&tx)
	if isMarked {
		u.log.add(markedTx{Revert: mark})
	}
	return nil
}

// isUndone reports whether all rows of t are as they were before it.
func (u *reverter) isUndone(t *branch.TxTrace) (bool, error) {
	for i := range t.Effects {
		if rowkey.Kind(t.Effects[i].Key[0]) == rowkey.KindSystem {
			continue
		}
		current, exists, err := u.overlay.Row(t.Effects[i].Key)
		if err != nil || exists != (t.Before[i] != nil) || exists && !bytes.Equal(current, t.Before[i]) {
			return false, err
		}
	}
	return true, nil
}

// invertEffect returns the operations that undo e, a transaction's change to one row. before and after are
// the row as it was before and after e. If the row already equals before, invertEffect returns no operations,
// unless isCounted is set. isCounted means that, according to the branch's [revertLog], e has not been
// reverted yet.
func (u *reverter) invertEffect(e *execution.Effect, before, after []byte, isCounted bool) ([]table.Op, error) {
	kind, name, tuple, err := rowkey.Split(e.Key)
	if err != nil {
		return nil, err
	}
	current, exists, err := u.overlay.Row(e.Key)
	if err != nil {
		return nil, err
	}
	if !exists {
		current = nil
	}
	isInEffect := isCounted && e.Kind == execution.EffectFields && current != nil
	if bytes.Equal(current, before) && (current == nil) == (before == nil) && !isInEffect {
		return nil, nil
	}
	isWholeRow := kind == rowkey.KindRow && (e.Kind != execution.EffectFields || before == nil)
	if isWholeRow && bytes.Equal(current, after) && (current == nil) == (after == nil) {
		op, _ := table.DiffRows(name, tuple, current, before)
		if current == nil {
			err = u.keepMisfits(&op, before)
		}
		return []table.Op{op}, err
	}
	if e.Kind != execution.EffectFields || current == nil {
		return nil, newChangedError(name, tuple, "")
	}

	put := table.Op{Code: table.Put, Table: name, Tuple: tuple, SawRow: true}
	if kind == rowkey.KindSchema {
		put.Code = table.Define
	}
	return u.invertFields(e, put, current, before, after)
}

// keepMisfits sets the flag Force on op, which restores a deleted row, if the row has values in columns that
// have since been dropped or given another type. These values are then restored with the row.
func (u *reverter) keepMisfits(op *table.Op, row []byte) error {
	schema, err := query.NewSchemas(u.ctx, u.overlay).Of(op.Table)
	if HasMisfits(schema, table.FieldList(row)) {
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
	text := fmt.Sprintf("%v: row %s of table %s was changed by a later commit", ErrConflict, keytext.Format(e.Key), e.Table)
	if e.Field != "" {
		text = "field " + e.Field + ": " + text
	}
	return text
}

// Is makes errors.Is(err, ErrConflict) true.
func (e *ChangedError) Is(target error) bool { return target == ErrConflict }

func newChangedError(name string, tuple []byte, field string) error {
	comps, err := rowkey.Decode(tuple)
	if err != nil {
		return err
	}
	return &ChangedError{Table: name, Key: comps, Field: field}
}

// invertFields returns the operations that undo changes of single fields. Additions and list edits are
// inverted regardless of the field's current value. An overwritten value is restored only if the field has
// not changed since. put identifies the row, and collects the restored values.
func (u *reverter) invertFields(e *execution.Effect, put table.Op, current, before, after []byte) ([]table.Op, error) {
	name, tuple := put.Table, put.Tuple
	var ops []table.Op
	for i := range e.Fields {
		f := &e.Fields[i]
		delta := table.Op{Table: name, Tuple: tuple, Fields: []table.Arg{{Name: f.Name, Value: f.Value}}}
		switch f.Kind {
		case execution.FieldIncr:
			negated, err := value.AppendNegated(nil, f.Value)
			if err != nil {
				return nil, err
			}
			delta.Code = table.Incr
			delta.Fields[0].Value = negated
			ops = append(ops, delta)
			continue
		case execution.FieldAdd, execution.FieldRemove:
			was, _ := table.Lookup(before, f.Name)
			if value.IsLong(was) {
				var err error
				was, err = value.Whole(u.ctx, u.ledger.Objects, was)
				if err != nil {
					return nil, fmt.Errorf("table %s: field %s: %w", name, f.Name, err)
				}
			}
			if value.Contains(was, f.Value) == (f.Kind == execution.FieldAdd) {
				continue // the edit had no effect
			}
			delta.Code = table.Remove
			if f.Kind == execution.FieldRemove {
				delta.Code = table.Append
			}
			ops = append(ops, delta)
			continue
		}
		was, _ := table.Lookup(before, f.Name)
		made, _ := table.Lookup(after, f.Name)
		now, _ := table.Lookup(current, f.Name)
		switch {
		case value.Same(now, was):
			continue
		case !value.Same(now, made):
			return nil, newChangedError(name, tuple, f.Name)
		}
		arg := table.Arg{Name: f.Name, Value: was}
		if len(was) == 0 {
			arg.Value = value.AppendAbsent(nil)
		}
		if !value.Absent(now) {
			seen := value.Seen(now)
			arg.Seen = seen[:]
		}
		put.Fields = append(put.Fields, arg)
	}
	if len(put.Fields) > 0 {
		slices.SortFunc(put.Fields, func(a, b table.Arg) int { return strings.Compare(a.Name, b.Name) })
		ops = append(ops, put)
	}
	return ops, nil
}
