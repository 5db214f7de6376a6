package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/roweffect"
)

// No statement says how to take back the data step of a migration. Its inverse is right for the rows that it
// has met, and for any row if it has only filled new columns and tables, which the revert drops. If it has
// rewritten a table, later rows would stay in the new form.

// ErrMigration marks the refusal to revert a migration, whose hint is to migrate back.
var ErrMigration = problem.NewSubkind("revert.migration", "a migration is reverted whole")

const hintMigrateBack = "nothing was changed; undo it by a new migration that keeps the later rows, with aergo sql or your framework"

// listRewritten returns the IDs of the tables in which a data step has changed what was there before.
func listRewritten(ctx context.Context, before state.Tree, applied []branch.TxTrace) ([]string, error) {
	if !slices.ContainsFunc(applied, func(t branch.TxTrace) bool { return migration.ReadRecord(t.Statements).HasDataStep() }) {
		return nil, nil
	}
	schemas, err := migration.ReadSchemas(ctx, before)
	if err != nil {
		return nil, err
	}
	found, isDataStep := map[string]bool{}, false
	for _, t := range applied {
		isDataStep = migration.ReadRecord(t.Statements).HasDataStep() || isDataStep && t.IsTied
		for i := 0; i < len(t.Effects) && isDataStep; i++ {
			kind, id, _, err := rowkey.Split(t.Effects[i].Key)
			if err == nil && schemas[id] != nil && rewrites(schemas[id], kind, t.Before[i], t.After[i]) {
				found[id] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

// rewrites reports whether a change of a row or a schema touches a column that old has.
func rewrites(old table.StoredSchema, kind rowkey.Kind, before, after []byte) bool {
	if kind == rowkey.KindSchema {
		now := table.ReadStoredSchema(after)
		return slices.ContainsFunc(old.ColumnIDs(), func(id string) bool {
			was, _ := old.Column(id)
			is, _ := now.Column(id)
			return was.Dropped != is.Dropped || was.Type != is.Type
		})
	}
	return kind == rowkey.KindRow && before != nil && slices.ContainsFunc(roweffect.FieldNames(before, after), func(field string) bool {
		was, _ := table.Lookup(before, field)
		is, _ := table.Lookup(after, field)
		return old[table.ColumnField(field)] != nil && !bytes.Equal(was, is)
	})
}

// checkDataSteps sets u.rewritten, and refuses the revert if other changes have written one of these tables.
func (u *reverter) checkDataSteps(applied []branch.TxTrace) error {
	before, err := u.readStateBefore(u.ledger)
	if err != nil {
		return err
	}
	if u.rewritten, err = listRewritten(u.ctx, before, applied); err != nil {
		return err
	}
	if u.rewritten == nil {
		return nil
	}
	left := map[string][]byte{}
	for _, t := range applied {
		for i, e := range t.Effects {
			left[string(e.Key)] = t.After[i]
		}
	}
	for _, id := range u.rewritten {
		err := state.DiffWithin(u.ctx, before, u.ledger.State(u.tip), migration.RowSpan(id), func(k, _, now []byte) error {
			if now == nil || bytes.Equal(now, left[string(k)]) {
				return nil
			}
			return fmt.Errorf("revert: %w: the migration has rewritten the rows of %s, and later ones would stay in the new form",
				edit.ErrConflict, id)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// readStateBefore returns the state before the first block with a reverted transaction. That block may also
// hold work that is not reverted.
func (u *reverter) readStateBefore(l *branch.Ledger) (state.Tree, error) {
	oldest, err := l.Block(u.ctx, u.oldest)
	if err != nil {
		return state.Tree{}, err
	}
	before, err := l.Block(u.ctx, cmp.Or(oldest.Parent, oldest.ID))
	if err != nil {
		return state.Tree{}, err
	}
	return l.State(before), nil
}

// adviseOnMigration replaces the hint of a refusal if a migration is among the reverted transactions. The
// later changes are then an application's rows, which nobody wants to revert.
func adviseOnMigration(err error, applied []branch.TxTrace) error {
	isMigration := func(t branch.TxTrace) bool { return t.Statements != nil }
	if !slices.ContainsFunc(applied, isMigration) || !isRefusal(err) && !errors.Is(err, merge.ErrSchemaConflict) {
		return err
	}
	return hint.With(fmt.Errorf("%w%.0w", err, ErrMigration), hintMigrateBack)
}
