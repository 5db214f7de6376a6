package resolve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/value"
)

// From edition 3 on, one conflict of schemas may consist of several open cells. A user decides the main cell
// (left), and this file adds the writes that the decision implies (right):
//
//	a table's existence     its rows, and the rules of other tables that refer to it
//	a table's name          the other tables that were given the same name
//	a column's name         the other column that was given the same name
//	a column's type         the values that have to be converted
//	a column's definition   a later name that would hide the chosen name

// choiceCompleter collects the operations that carry out the choices which a user has made to resolve
// conflicts. It groups the operations into stages, which are applied in order.
type choiceCompleter struct {
	*decisionBuilder
	tree    state.Tree
	schemas *query.Schemas
	stages  [table.AddsRule + 1][]table.Spec
	written map[[2]string]bool // cells that have an operation, by state key and field
}

// completeChoices returns the operations that write the choices and the changes that they imply, in an order
// that the tables' rules allow. Each is meant to become a transaction of its own.
func (d *decisionBuilder) completeChoices(ctx context.Context, choices []choice) ([]table.Spec, error) {
	c := &choiceCompleter{decisionBuilder: d, tree: d.ledger.State(d.head), schemas: d.schemas(ctx), written: map[[2]string]bool{}}
	d.impliedRules = map[[2]string]bool{}
	if err := c.add(choices); err != nil {
		return nil, err
	}
	for _, chosen := range choices {
		if !isSchemaKey(chosen.cell.Row) {
			continue
		}
		if err := c.follow(ctx, chosen); err != nil {
			return nil, err
		}
	}
	return slices.Concat(c.stages[:]...), cmp.Or(c.checkTableNames(ctx), c.checkParents(ctx), c.checkRestoredRows(choices))
}

// checkRestoredRows refuses to bring a hidden row back into a table that stays dropped.
func (c *choiceCompleter) checkRestoredRows(choices []choice) error {
	for _, x := range choices {
		if !x.cell.IsHidden || x.deletes() {
			continue
		}
		_, tableID, _, _ := rowkey.Split([]byte(x.cell.Row))
		schema, err := c.schemas.Of(tableID)
		if err != nil {
			return err
		}
		k, _ := rowkey.Schema(tableID) // the ID is from a key
		if schema != nil && schema.IsDropped && !c.written[[2]string{string(k), table.DroppedField}] {
			return hint.With(fmt.Errorf("table %s is dropped: %w: it cannot take a row", tableID, edit.ErrRefused),
				"if aergo conflicts lists the drop, choose the side that has the table with aergo resolve "+tableID+
					" --schema --keep-local or --take-other; otherwise undo the drop with aergo revert")
		}
	}
	return nil
}

func isSchemaKey(row string) bool { return rowkey.Kind(row[0]) == rowkey.KindSchema }

// add adds the operations that write the values chosen to resolve conflicts. It skips the cells for which an
// operation has already been added.
func (c *choiceCompleter) add(choices []choice) error {
	choices = slices.DeleteFunc(slices.Clone(choices), func(x choice) bool { return c.written[[2]string{x.cell.Row, x.cell.Field}] })
	for i, x := range choices {
		c.written[[2]string{x.cell.Row, x.cell.Field}] = true
		choices[i].Value = c.convertChoice(x)
	}

	specs, err := choiceSpecs(choices)
	if err != nil {
		return err
	}
	return lists.Each(specs, c.addSpec)
}

// convertChoice returns the chosen value, converted to its column's current type if that is necessary and
// possible.
func (c *choiceCompleter) convertChoice(x choice) []byte {
	kind, tableID, _, _ := rowkey.Split([]byte(x.cell.Row))
	schema, err := c.schemas.Of(tableID)
	if err != nil || kind != rowkey.KindRow || x.Value == nil { // addSpec reports the error
		return x.Value
	}
	column, isDeclared := schema.Column(schema.NameOf(x.cell.Field))
	if !isDeclared || column.Field() != x.cell.Field || column.Accepts(x.Value) {
		return x.Value
	}
	if converted, fits := edit.ConvertValue(column, x.Value); fits && converted != nil {
		return converted
	}
	return x.Value
}

func (c *choiceCompleter) addSpec(s table.Spec) error {
	if s.Code == table.Define && len(s.Fields)+len(s.Unset) > 0 {
		for _, f := range s.Fields {
			c.define(s.Table, f.Name, f.Enc)
		}
		for _, field := range s.Unset {
			c.define(s.Table, field, nil)
		}
		return nil
	}

	schema, err := c.schemas.Of(s.Table)
	if edit.HasMisfits(schema, s.Fields) {
		s.Flags = table.Force
	}
	c.stages[table.ChangesRow] = append(c.stages[table.ChangesRow], s)
	return err
}

// define adds an operation that sets a field of a table's schema row, or removes it if v is nil.
func (c *choiceCompleter) define(tableID, field string, v []byte) {
	s := table.Spec{Code: table.Define, Table: tableID, Literal: true}
	s.SetField(field, v)
	stage := table.StageOfChoice(field, v)
	c.stages[stage] = append(c.stages[stage], s)
}

// follow adds the further operations that become necessary when a conflict in a table's schema is resolved as
// chosen, such as converting a column's values to the chosen type.
func (c *choiceCompleter) follow(ctx context.Context, chosen choice) error {
	_, tableID, _, err := rowkey.Split([]byte(chosen.cell.Row))
	if err != nil {
		return err
	}
	schema := table.ReadStoredSchema(chosen.cell.Fields)
	part, id, _ := table.SplitPartField(chosen.cell.Field)
	base, _ := schema.Definition(id)
	column := part.Apply(base, chosen.Value)

	switch {
	case chosen.cell.Field == table.DroppedField:
		return cmp.Or(c.followTable(ctx, tableID, chosen), c.followTableName(ctx, chosen))
	case chosen.cell.Field == table.NameField:
		return c.followTableName(ctx, chosen)
	case table.IsColumnField(chosen.cell.Field):
		return c.followDefinition(ctx, tableID, schema, chosen)
	case part == table.NamePart:
		return c.followName(ctx, schema, chosen)
	case part == table.TypePart:
		return c.convertValues(ctx, tableID, column)
	case part == table.DroppedPart && column.Dropped && slices.Contains(schema.Key(), id):
		return hint.With(
			fmt.Errorf("%s: %w: column %s has become part of the key", rowName(tableID, nil), edit.ErrRefused, id),
			"a key column cannot be dropped: resolve this conflict with the side that keeps it (--keep-local or --take-other); to drop it "+
				"later, run aergo schema TABLE --key OTHER --drop COLUMN",
		)
	}
	return nil
}

// followDefinition removes a column's separately stored name (table.NamePart) if it would override the name
// in the chosen definition.
//
// Edition 2 renames a column by rewriting its definition. Suppose that Ann renamed note to remark and Ben
// renamed it to comment in that way, and that Ann renamed remark to memo after the upgrade. The name memo is
// stored separately, and overrides either definition. It must be removed if Ben's definition is chosen. It
// stays if Ann's is chosen, since remark is among the column's former names.
func (c *choiceCompleter) followDefinition(ctx context.Context, tableID string, schema table.StoredSchema, chosen choice) error {
	defined, ok := table.ParseColumn(chosen.cell.Field, chosen.Value)
	id := defined.Field()
	field := table.NamePart.Field(id)
	if !ok || defined.Name == id || schema[field] == nil {
		return nil
	}
	former := table.WasPart.Apply(table.Column{}, schema[table.WasPart.Field(id)]).Was
	open, err := conflicts.Cells(ctx, c.tree, chosen.cell.Row)
	if err == nil && open[field] == nil && !slices.Contains(strings.Split(former, "\n"), defined.Name) {
		c.define(tableID, field, nil)
	}
	return err
}

// followName extends a choice for one column's name to the other columns that compete for the same name. For
// each of these columns, it chooses the value that the chosen transaction wrote.
func (c *choiceCompleter) followName(ctx context.Context, schema table.StoredSchema, chosen choice) error {
	namesOf := func(o *explain.OpenRecord) (names []string) {
		part, id, _ := table.SplitPartField(o.Field)
		base, _ := schema.Definition(id)
		for _, x := range append([]explain.Option{o.Shown}, o.Others...) {
			if part == table.NamePart && !x.Waits {
				names = append(names, part.Apply(base, x.Value).Name)
			}
		}
		return names
	}

	records, err := explain.RecordsOf(ctx, c.ledger, c.head, chosen.cell.Row)
	if err != nil {
		return err
	}
	names := namesOf(chosen.cell)
	var choices []choice
	for _, o := range records.Cells {
		if o.Row != chosen.cell.Row || !slices.ContainsFunc(namesOf(o), func(name string) bool { return slices.Contains(names, name) }) {
			continue
		}
		if x, ok := o.Of(chosen.Tx); ok && !x.Waits {
			choices = append(choices, choice{o, x})
		} else if o.Shown.Tx == chosen.Tx {
			choices = append(choices, choice{o, o.Shown})
		}
	}
	return c.add(choices)
}

// convertValues converts the values that do not fit a column's chosen type. A value that cannot be converted,
// or whose cell is open, stays as it is.
func (c *choiceCompleter) convertValues(ctx context.Context, tableID string, column table.Column) error {
	return c.eachRow(ctx, tableID, func(k, row []byte) error {
		v, has := table.Lookup(row, column.Field())
		if !has || column.Accepts(v) {
			return nil
		}
		open, err := conflicts.Cells(ctx, c.tree, string(k))
		converted, fits := edit.ConvertValue(column, v)
		if err != nil || open[column.Field()] != nil || open[cellmerge.Existence] != nil || !fits || converted == nil {
			return err
		}

		s, err := newPut(k)
		if err != nil {
			return err
		}
		s.Fields = []value.Field{{Name: column.Field(), Enc: converted}}
		return c.addSpec(s)
	})
}

func (c *choiceCompleter) eachRow(ctx context.Context, tableID string, fn func(k, row []byte) error) error {
	prefix := rowkey.TablePrefix(tableID)
	return c.tree.Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(k, row []byte) error { return fn(slices.Clone(k), row) })
}

// followTable is called when a conflict about a table's existence has been resolved. It resolves the
// conflicts about the table's rows, and about the rules that refer to the table, in the same way: all are
// kept, or all are dropped.
func (c *choiceCompleter) followTable(ctx context.Context, tableID string, chosen choice) error {
	records, err := explain.RecordsAt(ctx, c.ledger, c.head)
	if err != nil {
		return err
	}
	isDropped := chosen.Value != nil

	var choices []choice
	for _, o := range records.Cells {
		if !explain.FollowsTable(o, tableID, chosen.cell) && !(isDropped && explain.IsExistenceIn(o, tableID)) {
			continue
		}
		options := append([]explain.Option{o.Shown}, o.Others...)
		at := slices.IndexFunc(options, func(x explain.Option) bool { return !x.Waits && (x.Value == nil) == isDropped })
		if at < 0 {
			continue
		}
		choices = append(choices, choice{o, options[at]})
		if isSchemaKey(o.Row) && !c.written[[2]string{o.Row, o.Field}] {
			_, referrer, _, _ := rowkey.Split([]byte(o.Row)) // keys from a state are well-formed
			c.impliedRules[[2]string{referrer, o.Field}] = true
		}
	}
	if err := c.add(choices); err != nil || !isDropped {
		return err
	}
	return c.dropRemainder(ctx, tableID)
}

// checkParents fails if the decision would restore a table that refers to a dropped table.
func (c *choiceCompleter) checkParents(ctx context.Context) error {
	if len(c.stages[table.RevivesDropped]) == 0 {
		return nil
	}
	isRow := func(s table.Spec) bool { return s.Code != table.Define }
	schemas, err := c.readSchemasAfter(ctx, slices.DeleteFunc(slices.Concat(c.stages[:]...), isRow))
	if err != nil {
		return err
	}

	for _, s := range c.stages[table.RevivesDropped] {
		if !slices.Contains(s.Unset, table.DroppedField) {
			continue
		}
		for _, field := range slices.Sorted(maps.Keys(schemas[s.Table])) {
			parent := table.ReferencedTable(field, schemas[s.Table][field])
			if parent != "" && schemas[parent].IsDropped() {
				return hint.With(fmt.Errorf("table %s: %w: it refers to %s, which was dropped", s.Table, edit.ErrRefused, parent),
					"restore "+parent+" first: with aergo resolve if aergo conflicts lists it, or else with aergo revert of the commit that dropped it")
			}
		}
	}
	return nil
}

// dropRemainder deletes the remaining rows of a dropped table, and the remaining references to that table.
// These are the rows and references that the conflict resolution has not written yet: they are not part of
// the conflict, because they were added or edited after the conflict arose.
func (c *choiceCompleter) dropRemainder(ctx context.Context, tableID string) error {
	err := migration.EachSchema(ctx, c.tree, func(from string, k, row []byte) error {
		for _, f := range table.FieldList(row) {
			if from != tableID && table.ReferencedTable(f.Name, f.Enc) == tableID && !c.written[[2]string{string(k), f.Name}] {
				c.define(from, f.Name, nil)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	return c.eachRow(ctx, tableID, func(k, _ []byte) error {
		s, err := newPut(k)
		if err != nil || c.written[[2]string{string(k), cellmerge.Existence}] {
			return err
		}
		s.Code = table.Del
		return c.addSpec(s)
	})
}

// findTableID returns the ID of the table that a request names. A dropped table has lost its name, perhaps to
// another table, but it can still be named by its ID while the drop is in conflict.
func (d *decisionBuilder) findTableID(ctx context.Context, name string) (string, error) {
	k, err := rowkey.Schema(name)
	if err != nil {
		return "", err
	}
	open, err := conflicts.Cells(ctx, d.ledger.State(d.head), string(k))
	if err != nil || open[table.DroppedField] != nil {
		return name, err
	}
	return d.schemas(ctx).TableID(name)
}
