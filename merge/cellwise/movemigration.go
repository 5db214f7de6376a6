package cellwise

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/migration"
	"aergo/table/value"
)

// ReviewMigration returns a *MoveError if a row would miss a fill or a conversion, or keep one that is
// reverted. k is the key of a schema.
func (m Move) ReviewMigration(ctx context.Context, k []byte) error {
	schemas, err := m.readVersions(ctx, k)
	if err != nil {
		return err
	}
	_, name, _, err := key.Split(k)
	if err != nil {
		return err
	}
	from, to, result := schemas[0], schemas[1], schemas[2]
	if len(from) == 0 {
		return nil
	}
	met := missed{name: name, schema: to, conversions: migration.NewConversions(to, from)}
	met.conversions = slices.DeleteFunc(met.conversions, func(c migration.Conversion) bool { return result[c.Field] == nil })
	brought := missed{name: name, schema: result, conversions: migration.NewConversions(result, to)}
	if m.IsRevert {
		isFill := func(c migration.Conversion) bool { return c.IsFill }
		brought.conversions = append(brought.conversions, slices.DeleteFunc(migration.NewConversions(to, result), isFill)...)
	} else {
		met.fills, brought.fills = migration.NewFills(to, from), migration.NewFills(result, to)
	}
	if err := met.review(ctx, m.To, m.Result, m.Result); err != nil {
		return err
	}
	if m.IsCompleted {
		return nil
	}
	return brought.review(ctx, m.From, m.To, m.Result)
}

// ReviewUnits returns a *MoveError if a value would be in other units than its column: the changes write it,
// and only one of From and To has a conversion, or they revert a conversion and leave it. Plain casts keep
// the units, and are left to the column's type.
func (m Move) ReviewUnits(ctx context.Context) error {
	return state.DiffWithin(ctx, m.From, m.Result, migration.SchemaSpan(), func(k, _, _ []byte) error {
		versions, err := m.readVersions(ctx, k)
		if err != nil {
			return err
		}
		_, name, _, err := key.Split(k)
		if err != nil {
			return err
		}
		from, to, result := versions[0], versions[1], versions[2]

		unshared, reverted := missed{name: name, schema: from}, missed{name: name, schema: from}
		for _, c := range slices.Concat(migration.NewConversions(from, result), migration.NewConversions(result, from)) {
			switch {
			case c.IsCast() || len(from) == 0:
			case (to[c.Field] == nil) == (result[c.Field] == nil):
				unshared.conversions = append(unshared.conversions, c)
			case to[c.Field] != nil:
				reverted.conversions = append(reverted.conversions, c)
			}
		}
		if err := unshared.review(ctx, m.To, m.Result, m.Result); err != nil {
			return err
		}
		return reverted.review(ctx, m.From, m.To, m.Result)
	})
}

// missed is a migration of a table that some changes of rows know nothing of, or that only they know.
type missed struct {
	name        string
	schema      table.StoredSchema
	fills       []value.Field
	conversions []migration.Conversion
}

// review examines the changes between two states, as far as result has them.
func (x missed) review(ctx context.Context, from, to, result state.Tree) error {
	if len(x.fills)+len(x.conversions) == 0 {
		return nil
	}
	prefix := key.TablePrefix(x.name)
	return state.DiffWithin(ctx, from, to, state.Span{From: prefix, To: key.PrefixEnd(prefix)}, func(k, before, after []byte) error {
		left, exists, err := result.Get(ctx, k)
		if err != nil {
			return err
		}
		field := x.findField(before, after, left)
		if field == "" || !exists || after == nil {
			return nil
		}
		column, _ := x.schema.Column(field)
		components, err := key.Decode(k[len(prefix):])
		if err != nil {
			return err
		}
		return &MoveError{
			Exclusion: object.Exclusion{Reason: object.ReasonFieldChanged, Key: bytes.Clone(k), Field: field}, Table: x.name,
			problem: fmt.Sprintf("row %s of table %s was written for another definition of column %s",
				keytext.Format(components), cmp.Or(x.schema.Name(), x.name), column.Name),
		}
	})
}

// findField returns a field in which a change has left its row unmigrated, or "".
func (x missed) findField(before, after, left []byte) string {
	for _, f := range x.fills {
		if _, has := table.Lookup(left, f.Name); before == nil && !has {
			return f.Name
		}
	}
	for _, c := range x.conversions {
		was, _ := table.Lookup(before, c.To.ID)
		is, _ := table.Lookup(after, c.To.ID)
		stays, _ := table.Lookup(left, c.To.ID)
		if !c.IsFill && is != nil && value.KindOf(is) != value.KindNull && !value.Equal(was, is) && value.Equal(is, stays) {
			return c.To.ID
		}
	}
	return ""
}
