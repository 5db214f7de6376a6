package merging

import (
	"context"
	"fmt"
	"slices"

	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
)

// A program may copy a table into a new one, and drop the old one. Without a data step, nothing records where
// the rows went. The other side's edits conflict with the drop, but its deletions agree with it, and the rows
// would live on in the copy.

// checkCopies blames a table that one side may have replaced by a copy, if the other has deleted rows of it.
func (m *job) checkCopies(ctx context.Context) error {
	l, p := m.ledger, m.plan
	if len(p.Bases) == 0 || m.Mode != object.ModeExclude {
		return nil
	}
	base, sides := l.State(p.Bases[0]), [...]state.Tree{l.State(p.Target), l.State(p.Source)}
	for i, side := range sides {
		ids, err := findReplaced(ctx, base, side, sides[1-i])
		if err != nil {
			return err
		}
		for _, id := range slices.DeleteFunc(ids, m.holdsTable) {
			hasLost, err := hasLostRows(ctx, id, base, sides[1-i])
			if err != nil {
				return err
			}
			if !hasLost {
				continue
			}
			isRecorded, err := m.hasDataStepOn(ctx, id)
			if err != nil {
				return err
			}
			if !isRecorded {
				const words = "one side has deleted rows, and the other may have copied them into a new table"
				fault := hold.Fault{Rows: []string{schemaRow(id)}, Scope: hold.WholeTable, Words: words}
				return hold.Blame(fmt.Errorf("merge: %w: table %s: %s", edit.ErrConflict, id, words), fault)
			}
		}
	}
	return nil
}

// hasDataStepOn reports whether a migration's data step reads or writes a table. It then runs again on the
// other side's rows, or waits.
func (m *job) hasDataStepOn(ctx context.Context, id string) (bool, error) {
	work, _, err := m.previewWork(ctx)
	if err != nil {
		return false, plumbing.IgnoreLacking(err)
	}
	return work != nil && work.Tables[id], nil
}

// findReplaced returns the tables of Postgres that only side has dropped or given another key, if it has also
// filled a new table.
func findReplaced(ctx context.Context, base, side, other state.Tree) (ids []string, _ error) {
	hasCopy := false
	err := state.DiffWithin(ctx, base, side, migration.SchemaSpan(), func(k, before, now []byte) error {
		_, id, _, err := key.Split(k)
		if err != nil {
			return err
		}
		was, is := table.ReadStoredSchema(before), table.ReadStoredSchema(now)
		if before == nil {
			hasRows, err := migration.RowsDiffer(ctx, id, base, side)
			hasCopy = hasCopy || hasRows || is.IsDropped() // taking the old name moves the rows once more
			return err
		}
		isKept := func(s table.StoredSchema) bool { return !s.IsDropped() && slices.Equal(was.Key(), s.Key()) }
		if isKept(is) || !slices.ContainsFunc(was.ColumnIDs(), func(c string) bool { return was[table.NoteField("type."+c)] != nil }) {
			return nil
		}
		others, _, err := other.Get(ctx, k)
		if isKept(table.ReadStoredSchema(others)) {
			ids = append(ids, id)
		}
		return err
	})
	if !hasCopy {
		return nil, err
	}
	return ids, err
}

func hasLostRows(ctx context.Context, id string, before, now state.Tree) (bool, error) {
	return state.Differs(ctx, before, now, migration.RowSpan(id), func(_, _, row []byte) bool { return row == nil })
}
