package merge

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// CheckPendingDrops returns a *branch.ExcludedError if dropping a column or a table would silently discard a
// change, after a branch with pending transactions has moved from one state to another. That happens if the
// pending transactions drop something that the move changes, or if the move drops something that they change.
// result is the state that the pending transactions give after the move.
//
// Dropping only sets a flag, so it has no precondition on values or names. A merge finds the conflict once
// both changes are committed. A pending change is committed after the move, though, and would then count as
// made with knowledge of the other change.
func CheckPendingDrops(ctx context.Context, from, to, result state.Tree) error {
	schemas := state.Span{From: []byte{byte(rowkey.KindSchema)}, To: []byte{byte(rowkey.KindSchema) + 1}}
	return state.DiffWithin(ctx, to, result, schemas, func(key, before, after []byte) error {
		if after == nil {
			return nil
		}
		original, _, err := from.Get(ctx, key)
		if err != nil {
			return err
		}
		var versions [3]*table.Schema
		for i, row := range [...][]byte{original, before, after} {
			if row == nil { // the table has no declared columns
				versions[i] = &table.Schema{}
				continue
			}
			if versions[i], err = table.ParseRepairedSchema(row); err != nil {
				return err
			}
		}
		arrived, pending := schemaStep{versions[0], versions[1]}, schemaStep{versions[1], versions[2]}
		if arrived.dropsChangeOf(pending) || pending.dropsChangeOf(arrived) {
			return &branch.ExcludedError{Exclusions: []object.Exclusion{{Reason: object.ReasonRowChanged, Key: bytes.Clone(key)}}}
		}

		fields := pending.droppedFields()
		_, name, _, err := rowkey.Split(key)
		if err != nil || len(fields) == 0 {
			return err
		}
		return checkFieldsUnwritten(ctx, from, to, name, fields)
	})
}

// schemaStep is a change of a table's schema.
type schemaStep struct{ before, after *table.Schema }

// droppedFields returns the field names of the columns that the schema change s drops.
func (s schemaStep) droppedFields() []string {
	var fields []string
	for _, dropped := range s.after.Dropped {
		if c, _ := findColumn(s.before, dropped.Field()); !c.Dropped {
			fields = append(fields, dropped.Field())
		}
	}
	return fields
}

// dropsChangeOf reports whether s drops a table that other renames, or a column that other renames or
// retypes.
func (s schemaStep) dropsChangeOf(other schemaStep) bool {
	if s.after.IsDropped && !s.before.IsDropped && other.before.Name != other.after.Name {
		return true
	}
	return slices.ContainsFunc(s.droppedFields(), func(field string) bool {
		was, existed := findColumn(other.before, field)
		now, exists := findColumn(other.after, field)
		return existed && exists && (was.Name != now.Name || was.Type != now.Type || was.Counter != now.Counter)
	})
}

// findColumn returns the column of a field, even if it is dropped.
func findColumn(s *table.Schema, field string) (table.Column, bool) {
	for _, c := range slices.Concat(s.Columns, s.Dropped) {
		if c.Field() == field {
			return c, true
		}
	}
	return table.Column{}, false
}

// checkFieldsUnwritten returns a *branch.ExcludedError for the first row of a table that has a new value in
// one of the fields.
func checkFieldsUnwritten(ctx context.Context, from, to state.Tree, tableName string, fields []string) error {
	prefix := rowkey.TablePrefix(tableName)
	rows := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
	return state.DiffWithin(ctx, from, to, rows, func(key, before, after []byte) error {
		for _, field := range fields {
			old, _ := table.Lookup(before, field)
			if now, has := table.Lookup(after, field); has && !bytes.Equal(old, now) {
				changed := object.Exclusion{Reason: object.ReasonFieldChanged, Key: bytes.Clone(key), Field: field}
				return &branch.ExcludedError{Exclusions: []object.Exclusion{changed}}
			}
		}
		return nil
	})
}
