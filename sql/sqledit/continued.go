package sqledit

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// A script without BEGIN runs each statement of a migration as a transaction of its own:
//
//	ALTER TABLE items ADD gross integer
//	UPDATE items SET gross = net WHERE net > 500
//
// The UPDATE is a data step because it fills what the definitions before it have made. These are the
// uncommitted ones. Where each transaction is a commit, they are those of the branch's last commits, back to
// the first that is no migration. The UPDATE is recorded even if it matches no row, since it may match the
// rows of another branch.

// maxMigrationBlocks is how many commits before a transaction may have the definitions that it continues.
const maxMigrationBlocks = 64

// continuesMigration reports whether the transaction reads older tables, and only fills what the definitions
// before it have made: new tables, new columns, all rows of a table that they have changed, or a column
// with a new type in rows that it does not name by key. No other branch can have written the first two, and
// the others are no edits of single rows.
func (t *Transaction) continuesMigration(ctx context.Context) (bool, error) {
	if listData(t.history.footprint.Reads) == nil || len(t.history.steps) == 0 {
		return false, nil
	}
	now := t.opts.Base
	if !t.opts.IsCommit {
		return t.fillsSince(ctx, now.Ledger, now.Head)
	}

	isBulk, err := t.isBulk() // an application's edits by key must not pay for reading blocks
	if err != nil {
		return false, err
	}
	if !isBulk {
		return false, nil
	}
	own, err := t.opts.Repo.CurrentBranch(ctx)
	if err != nil {
		return false, err
	}
	for b, n := now.Head, 0; b.Branch == own.ID && n < maxMigrationBlocks; n++ {
		migrates, err := hasOnlyMigrations(ctx, now.Ledger, b)
		if err != nil {
			return false, plumbing.IgnoreLacking(err)
		}
		if !migrates {
			break
		}
		if b, err = now.Ledger.Block(ctx, b.Parent); err != nil {
			return false, plumbing.IgnoreLacking(err)
		}
		fills, err := t.fillsSince(ctx, now.Ledger, b)
		if err != nil {
			return false, plumbing.IgnoreLacking(err)
		}
		if fills {
			return true, nil
		}
	}
	return false, nil
}

// isPlainDrop reports whether the transaction only drops tables, and is no part of a longer migration. A
// merge then weighs the drop against the other side's rows, and offers both as choices.
func (t *Transaction) isPlainDrop(ctx context.Context) (bool, error) {
	isOther := func(e *historyEntry) bool { return e.changes && !e.step.Drops }
	if t.opts.Trail != nil || t.history.isLost || slices.ContainsFunc(t.history.steps, isOther) {
		return false, nil
	}
	isPlain, base := true, t.opts.Base
	err := state.DiffWithin(ctx, base.Ledger.State(base.Head), t.initial.Tree, migration.SchemaSpan(), func(_, old, _ []byte) error {
		isPlain = isPlain && old != nil // a new table may be the copy that replaces the dropped one
		return nil
	})
	return isPlain, err
}

// hasOnlyMigrations reports whether a block is no merge, and each of its batches begins with a migration.
func hasOnlyMigrations(ctx context.Context, l *branch.Ledger, b branch.Block) (bool, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return false, err
	}
	migrates := len(body.Entries) > 0 && len(body.Orders) == 0
	for i := 0; i < len(body.Entries) && migrates; i++ {
		batch, err := l.Batch(ctx, body.Entries[i].Batch)
		if err != nil {
			return false, err
		}
		migrates = false
		err = l.Chain.Transactions(ctx, batch, 0, min(batch.Count, 1), func(_ uint64, tx *object.Transaction, _ *object.Chunk) error {
			migrates = migration.ReadRecord(tx.Extensions) != nil
			return nil
		})
		if err != nil {
			return false, err
		}
	}
	return migrates, nil
}

// isBulk reports whether each change of the transaction depends on rows, and does not name them by key.
func (t *Transaction) isBulk() (bool, error) {
	schemas, err := t.draft.Schemas()
	if err != nil {
		return false, err
	}
	for _, entry := range t.history.steps {
		isFree := func(column string) bool { return !slices.Contains(entry.step.Pins, column) }
		for _, name := range entry.step.Writes {
			schema, err := schemas.Named(name)
			if err != nil {
				return false, err
			}
			if schema == nil || entry.step.Reads == nil || !slices.ContainsFunc(schema.Key, isFree) {
				return false, nil
			}
		}
	}
	return true, nil
}

// noteIdleStep sets t.isIdleStep after a statement that may write.
func (t *Transaction) noteIdleStep(ctx context.Context) (err error) {
	t.isIdleStep = false
	if !t.draft.IsEmpty() {
		return nil
	}
	isBulk, err := t.isBulk()
	if err != nil {
		return err
	}
	if isBulk {
		t.isIdleStep, err = t.continuesMigration(ctx)
	}
	return err
}

// fillsSince is continuesMigration for the definitions that have followed a block.
func (t *Transaction) fillsSince(ctx context.Context, l *branch.Ledger, b branch.Block) (bool, error) {
	committed := query.Snapshot{Ledger: l, Tree: l.State(b)}.Schemas(ctx).SharedIn(t.opts.Repo)
	current, err := t.draft.Schemas()
	if err != nil {
		return false, err
	}
	for _, entry := range t.history.steps {
		if entry.changes && entry.step.Writes == nil {
			return false, nil
		}
		for _, name := range entry.step.Writes {
			was, errWas := committed.Named(name)
			is, errIs := current.Named(name)
			if err := cmp.Or(errWas, errIs); err != nil {
				return false, err
			}
			if !entry.step.fills(was, is) {
				return false, nil
			}
		}
	}
	for _, name := range listData(t.history.footprint.Reads) {
		was, err := committed.Named(name)
		if err != nil {
			return false, err
		}
		if was != nil {
			return true, nil
		}
	}
	return false, nil
}

// fills reports whether a statement only fills what is new in a table's schema. was may be nil.
func (f Footprint) fills(was, is *table.Schema) bool {
	if was == nil || is == nil {
		return is != nil
	}
	isOld := func(name string) bool {
		now, _ := is.Called(name)
		return slices.ContainsFunc(was.Columns, func(c table.Column) bool { return c.Field() == now.Field() })
	}
	isSame := func(a, b value.Field) bool { return a.Name == b.Name && bytes.Equal(a.Enc, b.Enc) }
	isRetyped := func(name string) bool {
		now, _ := is.Called(name)
		return isOld(name) && was.Note("type."+now.Field()) != is.Note("type."+now.Field())
	}
	isFree := func(name string) bool { return !slices.Contains(f.Pins, name) }
	return f.Sets != nil && !slices.ContainsFunc(f.Sets, isOld) || f.IsAll && !slices.EqualFunc(was.Fields(), is.Fields(), isSame) ||
		slices.ContainsFunc(f.Sets, isRetyped) && slices.ContainsFunc(is.Key, isFree)
}
