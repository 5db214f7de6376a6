package merge

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// The checks in this file run when a block is made, never during validation: blocks of earlier releases
// that fail them are valid. They read only the schemas that the merge changes.

// eachChangedSchema calls fn for each table whose schema row is new or different in the second state.
func eachChangedSchema(ctx context.Context, from, to state.Tree, fn func(name string, before, after []byte) error) error {
	return state.DiffWithin(ctx, from, to, migration.SchemaSpan(), func(k, before, after []byte) error {
		_, name, _, err := key.Split(k)
		if err != nil || after == nil {
			return err
		}
		return fn(name, bytes.Clone(before), bytes.Clone(after))
	})
}

// newDefects returns the defects of a schema row in fields that had none before.
func newDefects(before, after []byte) []table.SchemaDefect {
	known := table.FindSchemaDefects(before)
	return slices.DeleteFunc(table.FindSchemaDefects(after), func(d table.SchemaDefect) bool {
		return slices.ContainsFunc(known, func(k table.SchemaDefect) bool { return k.Field == d.Field })
	})
}

// defectConflicts returns a conflict for each schema defect that result has and target does not.
func defectConflicts(ctx context.Context, target, result state.Tree) ([]SchemaConflict, error) {
	var conflicts []SchemaConflict
	err := eachChangedSchema(ctx, target, result, func(name string, before, after []byte) error {
		for _, d := range newDefects(before, after) {
			conflicts = append(conflicts, defectConflict(name, after, d))
		}
		return nil
	})
	return conflicts, err
}

// defectConflict returns the conflict for a defect in the schema row that a merge leaves.
func defectConflict(name string, row []byte, d table.SchemaDefect) SchemaConflict {
	c := SchemaConflict{SchemaField: SchemaField{name, d.Field}, Problem: "after the merge, " + d.Problem}
	cell, _ := table.Lookup(row, d.Field)
	column, _ := table.ParseColumn(d.Field, cell)
	repaired := []value.Field{{Name: d.Field, Enc: d.Repaired}}
	switch {
	case d.IsUnreadable:
		c.Advice = "give it the same definition on both sides with aergo schema " + hint.Quote(name) + ", commit, and merge again"
	case column.Dropped: // rows cannot be found without their key, so the column stays whichever side is chosen
		c.Ours, c.Theirs = repaired, repaired
		c.Advice = "give the table another key first; or, to keep the column, " + chooseSide
	default: // a column that no longer holds numbers stops being a counter, as it would without a merge
		c.Merged = repaired
	}
	return c
}

// checkResult fails if the block would add a defect to a schema, or drop a column together with an edit that
// the drop's author has not seen. p is nil unless the block is a merge. Conflicts in Request.Settled are
// ignored.
func (m *orderBuilder) checkResult(ctx context.Context) error {
	target, result := state.New(m.writer, m.target.Header.State), m.draft.Run.State()
	conflicts, err := defectConflicts(ctx, target, result)
	if err != nil {
		return err
	}
	if err := m.checkTablesRestored(ctx, result); err != nil {
		return err
	}
	return newConflictError(slices.DeleteFunc(conflicts, func(c SchemaConflict) bool { return m.Settled[c.SchemaField] }))
}

// blameSource returns a more helpful error than cause if the merge failed because a table is already
// unreadable on the source.
func blameSource(ctx context.Context, l *branch.Ledger, p *Plan, cause error) error {
	var unreadable *table.SchemaError
	var refused *SchemaConflictError
	if !errors.As(cause, &unreadable) && !errors.As(cause, &refused) {
		return cause
	}

	var conflicts []SchemaConflict
	err := eachChangedSchema(ctx, l.State(p.Target), l.State(p.Source), func(name string, before, after []byte) error {
		for _, d := range newDefects(before, after) {
			field := SchemaField{name, d.Field}
			isCause := unreadable != nil && unreadable.Field == d.Field ||
				refused != nil && slices.ContainsFunc(refused.Conflicts, func(c SchemaConflict) bool { return c.SchemaField == field })
			if !d.IsUnreadable || !isCause {
				continue
			}
			conflicts = append(conflicts, SchemaConflict{
				SchemaField: field,
				IsFinal:     true,
				Problem:     "the source is damaged: " + d.Problem,
				Advice: "run aergo fsck --repair in the source's repository; or repair a copy here: " +
					"aergo branch repaired " + p.Source.ID.Short() + " && aergo fsck --repair && aergo merge repaired",
			})
		}
		return nil
	})
	if err != nil || len(conflicts) == 0 {
		return cmp.Or(err, cause)
	}
	return newConflictError(conflicts)
}
