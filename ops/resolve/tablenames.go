package resolve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/explain"
	"aergo/table"
	"aergo/table/migration"
)

// followTableName is called after a conflict about a table's name is decided, and decides related conflicts
// about the names of other tables. In each such conflict it chooses the name, if any, that was written by a
// transaction that also wrote the chosen name. A merge creates such conflicts if two tables claim the same
// name.
func (c *choiceCompleter) followTableName(ctx context.Context, chosen choice) error {
	records, err := explain.RecordsAt(ctx, c.ledger, c.head)
	if err != nil {
		return err
	}
	optionsOf := func(o *explain.OpenRecord) []explain.Option { return append([]explain.Option{o.Shown}, o.Others...) }
	isChosen := func(x explain.Option) bool {
		isWriter := func(y explain.Option) bool { return y.Tx == x.Tx && chosen.cell.Same(y, chosen.Option) }
		return !x.Waits && slices.ContainsFunc(optionsOf(chosen.cell), isWriter)
	}

	var choices []choice
	for _, o := range records.Cells {
		options := optionsOf(o)
		at := slices.IndexFunc(options, isChosen)
		if at >= 0 && isSchemaKey(o.Row) && o.Field == table.NameField {
			choices = append(choices, choice{o, options[at]})
		}
	}
	return c.add(choices)
}

// checkTableNames fails if the decision would give a table the current or original name of another table.
func (c *choiceCompleter) checkTableNames(ctx context.Context) error {
	defines := slices.Concat(c.stages[table.ChangesSchema], c.stages[table.RevivesDropped])
	isRename := func(s table.Spec) bool { return len(s.Fields) > 0 && s.Fields[0].Name == table.NameField }
	if !slices.ContainsFunc(defines, isRename) {
		return nil
	}
	schemas, err := c.readSchemasAfter(ctx, defines)
	if err != nil {
		return err
	}

	for _, s := range defines {
		name := schemas[s.Table].Name()
		if !isRename(s) || name == "" {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(schemas)) {
			if id == s.Table || schemas[id].IsDropped() || id != name && schemas[id].Name() != name {
				continue
			}
			return hint.With(
				fmt.Errorf("table %s: %w: another table has the name %s", c.schemas.TableName(s.Table), edit.ErrRefused, name),
				fmt.Sprintf("resolve the conflict on table %s first, or choose another name with aergo schema TABLE --rename-to NAME",
					cmp.Or(schemas[id].Name(), id)),
			)
		}
	}
	return nil
}

// readSchemasAfter returns all schemas by table ID, as the given operations would leave them.
func (c *choiceCompleter) readSchemasAfter(ctx context.Context, defines []table.Spec) (map[string]table.StoredSchema, error) {
	schemas := map[string]table.StoredSchema{}
	err := migration.EachSchema(ctx, c.tree, func(id string, _, row []byte) error {
		schemas[id] = table.ReadStoredSchema(slices.Clone(row))
		return nil
	})
	for _, s := range defines {
		if schemas[s.Table] == nil {
			schemas[s.Table] = table.StoredSchema{}
		}
		for _, f := range s.Fields {
			schemas[s.Table][f.Name] = f.Enc
		}
		for _, field := range s.Unset {
			delete(schemas[s.Table], field)
		}
	}
	return schemas, err
}
