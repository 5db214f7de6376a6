package migrating

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// Both sides may have run the same migration. These twins leave one note, so the old side's rows count as
// converted. But if its twin waits, the rows that it has converted are back in their earlier units, under the
// other side's note:
//
//	old side:   add 2: 7, then double       2: 14
//	other side: double, then double again
//	merged:     the old side's twin waits   2: 7, which has missed both

// findAbsentTwins returns the conversions whose note both the old side and the merged state have, although
// the merge has taken back a transaction that wrote it. They are listed by the key of their schema.
func (s Site) findAbsentTwins(ctx context.Context, m Merge) (map[string][]migration.Conversion, error) {
	changed, err := conflicts.DifferingStatuses(ctx, m.Old, m.Merged, nil)
	if err != nil || len(changed) == 0 {
		return nil, err
	}
	twins, err := listKeptConversions(ctx, m)
	if err != nil || len(twins) == 0 {
		return nil, err
	}

	var absent []object.Selection
	for _, tx := range changed {
		was, errOld := conflicts.StatusOf(ctx, m.Old, tx)
		is, errMerged := conflicts.StatusOf(ctx, m.Merged, tx)
		if err := cmp.Or(errOld, errMerged); err != nil {
			return nil, err
		}
		if is.IsAbsent && !was.IsAbsent {
			absent = append(absent, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
		}
	}
	isWritten := map[[2]string]bool{}
	err = s.eachOperation(ctx, absent, func(op *operation.Op) {
		for i := 0; i < len(op.Fields) && op.Code == operation.Define; i++ {
			isWritten[[2]string{string(op.Key), op.Fields[i].Name}] = true
		}
	})

	for k, kept := range twins {
		twins[k] = slices.DeleteFunc(kept, func(c migration.Conversion) bool { return !isWritten[[2]string{k, c.Field}] })
	}
	maps.DeleteFunc(twins, func(_ string, all []migration.Conversion) bool { return len(all) == 0 })
	return twins, err
}

// listKeptConversions returns the conversions of values that both the old side and the merged state have, by
// the key of their schema.
func listKeptConversions(ctx context.Context, m Merge) (map[string][]migration.Conversion, error) {
	kept, schemas := map[string][]migration.Conversion{}, schemaSpan()
	err := m.Old.Range(ctx, schemas.From, schemas.To, func(k, row []byte) error {
		own := migration.NewConversions(table.ReadStoredSchema(row), nil)
		if len(own) == 0 {
			return nil
		}
		merged, err := readSchema(ctx, m.Merged, k)
		kept[string(k)] = slices.DeleteFunc(own, func(c migration.Conversion) bool { return c.IsFill || merged[c.Field] == nil })
		return err
	})
	return kept, err
}

// lacksAny reports whether the merged row has another value than the old side, in a column that one of the
// conversions writes.
func (r versions) lacksAny(conversions []migration.Conversion) bool {
	return r.merged != nil && slices.ContainsFunc(conversions, func(c migration.Conversion) bool {
		return !value.Equal(r.merged[c.To.ID], r.old[c.To.ID])
	})
}

// completeAfterTwins converts a row that only the old side has added, and that has missed the last of the
// twins. Repeating these must give the old side's row, or else its units are unknown.
func (t *tableMerge) completeAfterTwins(r versions) ([]execution.Effect, error) {
	missed := *t.plan
	for first := 0; first < len(t.twins) && r.open == nil; first++ {
		missed.conversions = t.twins[first:]
		repeated, err := missed.migrate(r.key, r.merged, nil)
		if err != nil || (versions{merged: repeated, old: r.old}).lacksAny(t.twins) {
			continue
		}

		missed.conversions = slices.Concat(missed.conversions, t.conversions)
		now, err := missed.migrate(r.key, r.merged, nil)
		return write(r.key, now, slices.DeleteFunc(missed.listColumns(), func(f string) bool { return bytes.Equal(now[f], r.merged[f]) })), err
	}
	return nil, t.refuse(r.key, &t.twins[0], "has missed a migration that waits")
}
