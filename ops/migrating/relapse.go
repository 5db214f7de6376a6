package migrating

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
)

// The notes of a schema say which conversions its rows have had. That fails if a merge takes back the
// transaction that has converted a row, while the note stays: the other side has run the same migration, or
// the row was converted by an earlier merge. The row is then back in earlier units, which is a relapse:
//
//	old side:   add 2: 7, then double                 2: 14
//	other side: double, then double again
//	merged:     the old side's migration waits        2: 7, which has missed both

// A relapse describes the rows of a table that may be back in earlier units.
type relapse struct {
	conversions []migration.Conversion // all that the old side has had, in order
	isWhole     bool                   // any row may be
	rows        map[string]bool
}

// affects reports whether r may have relapsed. x may be nil.
func (x *relapse) affects(r versions) bool {
	return x != nil && (x.isWhole || x.rows[r.key]) && r.merged != nil && differ(x.conversions, r.merged, r.old)
}

// findRelapses returns the relapses of the old side's rows, by the key of their schema.
func (s Site) findRelapses(ctx context.Context, m Merge) (map[string]*relapse, error) {
	takenBack, err := listTakenBack(ctx, m)
	if err != nil || len(takenBack) == 0 {
		return nil, err
	}
	all, schemas := map[string]*relapse{}, migration.SchemaSpan()
	staying := map[[2]string]bool{} // the notes that the merged schemas have too
	err = m.Old.Range(ctx, schemas.From, schemas.To, func(k, row []byte) error {
		own := migration.NewConversions(table.ReadStoredSchema(row), nil)
		own = slices.DeleteFunc(own, func(c migration.Conversion) bool { return c.IsFill })
		if len(own) == 0 {
			return nil
		}
		all[string(k)] = &relapse{conversions: own, rows: map[string]bool{}}
		merged, err := readSchema(ctx, m.Merged, k)
		for _, c := range own {
			staying[[2]string{string(k), c.Field}] = merged[c.Field] != nil
		}
		return err
	})
	if err != nil || len(all) == 0 {
		return nil, err
	}

	var byMerge []object.Selection
	for _, item := range takenBack {
		batch, err := s.Ledger.Batch(ctx, item.Batch)
		if err != nil {
			return nil, err
		}
		if batch.ByMerge() {
			byMerge = append(byMerge, item)
		}
	}
	errNotes := s.eachOperation(ctx, takenBack, func(_ *object.Transaction, op *operation.Op) {
		if slices.ContainsFunc(op.Fields, func(f operation.Arg) bool { return staying[[2]string{string(op.Key), f.Name}] }) {
			all[string(op.Key)].isWhole = true
		}
	})
	errRows := s.eachOperation(ctx, byMerge, func(_ *object.Transaction, op *operation.Op) {
		if k, err := key.Schema(op.Table); err == nil && all[string(k)] != nil {
			all[string(k)].rows[string(op.Key)] = true
		}
	})
	maps.DeleteFunc(all, func(_ string, x *relapse) bool { return !x.isWhole && len(x.rows) == 0 })
	return all, cmp.Or(errNotes, errRows)
}

// listTakenBack returns the transactions that are out of effect after the merge, and not on the old side.
func listTakenBack(ctx context.Context, m Merge) (items []object.Selection, _ error) {
	changed, err := conflicts.DifferingStatuses(ctx, m.Old, m.Merged, nil)
	if err != nil {
		return nil, err
	}
	old, merged := conflicts.Cached(m.Old), conflicts.Cached(m.Merged)
	for _, tx := range changed {
		was, errOld := conflicts.StatusOf(ctx, old, tx)
		is, errMerged := conflicts.StatusOf(ctx, merged, tx)
		if err := cmp.Or(errOld, errMerged); err != nil {
			return nil, err
		}
		if !was.IsAbsent && is.IsAbsent {
			items = runset.Extend(items, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
		}
	}
	return items, nil
}

// isTakenBack reports whether the merge takes back a transaction that has noted c.
func (t *tableMerge) isTakenBack(ctx context.Context, c *migration.Conversion) (found bool, _ error) {
	items, err := listTakenBack(ctx, t.Merge)
	if err != nil {
		return false, err
	}
	err = t.eachOperation(ctx, items, func(_ *object.Transaction, op *operation.Op) {
		found = found || string(op.Key) == t.key && op.Writes(c.Field)
	})
	return found, err
}

// completeRelapsed converts a row that only the old side has added. Repeating the conversions that it has
// missed must give the old side's row, or else its units are unknown.
func (t *tableMerge) completeRelapsed(r versions) ([]execution.Effect, error) {
	all, missed := t.relapse.conversions, *t.plan
	for first := len(all) - 1; first >= 0 && r.open == nil; first-- {
		missed.conversions = slices.Clone(all[first:])
		repeated, err := missed.migrate(r.key, r.merged, nil)
		if err != nil || differ(all, repeated, r.old) {
			continue
		}

		staying := slices.DeleteFunc(missed.conversions, func(c migration.Conversion) bool { return t.schema[c.Field] == nil })
		missed.conversions = append(staying, t.conversions...)
		return missed.convertRow(r.key, r.merged)
	}
	return nil, t.refuse(r.key, &all[len(all)-1], "has missed a migration that waits")
}
