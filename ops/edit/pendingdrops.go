package edit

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

// checkPendingDrops returns a *branch.ExcludedError if pending transactions drop a column that gets a value
// as their branch moves from one block to another.
//
// Dropping a column only marks it, so the drop has no precondition on the values. A merge finds the conflict
// once the drop is committed. A pending drop is committed after the move, though, and would then count as
// made by a person who saw the value.
func checkPendingDrops(ctx context.Context, l *branch.Ledger, p *branch.PendingBatch, from object.Hash, to branch.Block) error {
	old, err := l.Block(ctx, from)
	if err != nil {
		return err
	}
	result, err := l.PendingState(ctx, p, to)
	if err != nil {
		return err
	}

	schemas := state.Span{From: []byte{byte(rowkey.KindSchema)}, To: []byte{byte(rowkey.KindSchema) + 1}}
	return state.DiffWithin(ctx, l.State(to), result, schemas, func(key, before, after []byte) error {
		if before == nil || after == nil {
			return nil
		}
		_, name, _, err := rowkey.Split(key)
		if err != nil {
			return err
		}
		fields, err := droppedFields(before, after)
		if err != nil || len(fields) == 0 {
			return err
		}
		return checkFieldsUnwritten(ctx, l.State(old), l.State(to), name, fields)
	})
}

// droppedFields returns the fields whose columns are dropped in the second of two schemas, but not in the
// first.
func droppedFields(before, after []byte) ([]string, error) {
	old, err := table.ParseRepairedSchema(before)
	if err != nil {
		return nil, err
	}
	now, err := table.ParseRepairedSchema(after)
	if err != nil {
		return nil, err
	}
	var fields []string
	for _, dropped := range now.Dropped {
		if slices.ContainsFunc(old.Columns, func(c table.Column) bool { return c.Field() == dropped.Field() }) {
			fields = append(fields, dropped.Field())
		}
	}
	return fields, nil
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
