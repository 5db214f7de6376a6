package importer

import (
	"bytes"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// schemaExtension is a table's schema after it has been extended by the columns of a file.
type schemaExtension struct {
	schema *table.Schema
	fresh  []string             // columns that are new
	grown  []edit.WidenedColumn // columns that have outgrown their types
}

// extendSchema returns the table's schema extended by the given columns of a file. A type that a user has
// declared, as opposed to an inferred type, is kept. The types in statedTypes count as declared from now on.
func (t *Table) extendSchema(columns []format.Column, statedTypes map[string]value.Type) schemaExtension {
	g, next := schemaExtension{schema: t.Schema.Copy()}, t.Schema.Next()
	if !HasKey(t.Schema) {
		g.schema.Key = format.KeyNames(columns)
		if t.Schema == nil && slices.ContainsFunc(columns, func(c format.Column) bool { return c.Key && c.Position >= len(g.schema.Key) }) {
			g.schema.SetNote(table.FileOrderNote, "true")
		}
	}
	for _, c := range columns {
		_, isStated := statedTypes[c.Name]
		if c.Position < 0 { // a key that the file does not show
			c.Position, isStated = len(columns)-1, true
		}
		if at := slices.IndexFunc(g.schema.Columns, func(k table.Column) bool { return k.Name == c.Name }); at >= 0 {
			column := &g.schema.Columns[at]
			if column.Found && column.Type != c.Type {
				g.grown = append(g.grown, edit.WidenedColumn{Table: t.Name, Column: c.Name, From: column.Type, To: c.Type})
			}
			if column.Found || column.Open {
				column.Type, column.Found, column.Open = c.Type, !isStated, false
				column.Counter = column.Counter && column.CanCount()
			}
			continue
		}

		column := table.Column{Name: c.Name, Type: c.Type, Position: uint64(c.Position)}
		if t.Schema != nil {
			column.Position = next + uint64(len(g.fresh))
		}
		column.ID, column.Found, column.Digits = t.Schema.NewID(c.Name), !isStated, uint64(c.Digits)
		g.schema.Columns, g.fresh = append(g.schema.Columns, column), append(g.fresh, c.Name)
	}
	return g
}

// schemaTransaction returns the transaction that changes the table's schema to the given one, or nil if they
// are equal.
func (t *Table) schemaTransaction(schema *table.Schema) [][]table.Spec {
	had := map[string][]byte{}
	for _, f := range t.Schema.Copy().Fields() {
		had[f.Name] = f.Enc
	}
	fields := slices.DeleteFunc(schema.Fields(), func(f value.Field) bool { return bytes.Equal(had[f.Name], f.Enc) })
	if len(fields) == 0 {
		return nil
	}
	return [][]table.Spec{{{Code: table.Define, Table: t.Name, Fields: fields}}}
}

// specOf returns the operation for a change of a row. If the argument add lists a counter column, an edit of
// that column becomes an increment; any other edit sets the value.
func (t *Table) specOf(c *format.Change, add change.Counters) (spec table.Spec, err error) {
	spec = table.Spec{Code: table.Put, Table: t.Name, Literal: add.Columns == nil, KeepsUnits: true}
	if spec.Key, err = key.Decode(c.Tuple); c.Removed {
		spec.Code = table.Del
		return spec, err
	}
	spec.Fields = make([]value.Field, 0, len(c.Fields))
	for _, f := range c.Fields {
		if add.Columns[f.Name] && f.Before != nil {
			spec.Saw = append(spec.Saw, value.Field{Name: f.Name, Enc: f.Before})
		}
		spec.SetField(f.Name, f.After)
	}
	return spec, err
}

// importedSpecOf is like specOf, for an import.
func (t *Table) importedSpecOf(c *format.Change) (table.Spec, error) {
	spec, err := t.specOf(c, change.Counters{})
	spec.IsCopied = slices.ContainsFunc(c.Fields, func(f format.FieldChange) bool { return value.IsNumber(f.Before) && f.After != nil })
	return spec, err
}

// removesFirst reports whether rows are removed before others change, since these may take their unique
// values. If the table refers to itself, a change may instead have to release the row that is removed.
func (t *Table) removesFirst() bool {
	set := rule.Of(t.Name, t.Schema)
	isUnique := func(r *rule.Rule) bool { return r.Kind == lang.RuleUnique }
	refersToItself := func(r *rule.Rule) bool { return r.Kind == lang.RuleReferences && r.Table == t.Name }
	return set != nil && slices.ContainsFunc(set.Rules, isUnique) && !slices.ContainsFunc(set.Rules, refersToItself)
}

// Transactions returns the transactions that rename and add columns to match the file, change rows, and drop
// columns.
// grown lists the key columns whose type is widened; other columns are widened when they get their values.
func (e *Edits) Transactions(rows change.List, add change.Counters) (all [][]table.Spec, grown []edit.WidenedColumn, err error) {
	t := e.Table
	for _, r := range e.Renamed {
		column, _ := t.Schema.Column(r.From)
		column.Rename(r.To)
		all = append(all, t.schemaTransaction(t.Schema.With(column))...)
	}

	var columns []format.Column
	for i, c := range e.File.Rows.Columns() {
		if c.Key {
			c.Name = t.Schema.Key[i]
		}
		if had, _ := t.Schema.Column(c.Name); c.Key && had.Found || slices.Contains(e.Fresh, c.Name) {
			columns = append(columns, c)
		}
	}
	g := t.extendSchema(columns, nil)
	all = append(all, t.schemaTransaction(g.schema)...)

	partners, at, firstRow := e.findNewKeys(rows), map[string]int{}, len(all)
	for _, c := range e.UnderNewNames(rows) {
		spec, err := t.specOf(&c, add)
		if err != nil {
			return nil, nil, err
		}
		spec.IsSaved = true
		partner, hasPartner := partners[string(c.Tuple)]
		if i, ok := at[partner]; ok {
			all[i] = append(all[i], spec)
			continue
		}
		if hasPartner {
			at[string(c.Tuple)] = len(all)
		}
		all = append(all, []table.Spec{spec})
	}
	if t.removesFirst() {
		onlyRemoves := func(tx []table.Spec) bool { return len(tx) == 1 && tx[0].Code == table.Del }
		removals := slices.DeleteFunc(slices.Clone(all[firstRow:]), func(tx []table.Spec) bool { return !onlyRemoves(tx) })
		all = slices.Concat(all[:firstRow], removals, slices.DeleteFunc(all[firstRow:], onlyRemoves))
	}
	if len(e.Lacking) == 0 {
		return all, g.grown, nil
	}
	drop, err := edit.DropTransaction(t.Name, t.Schema, e.Lacking)
	if _, hasHeader := e.File.Rows.FieldNames(); !hasHeader { // the user has only deleted members, which a merge may keep
		for i := range drop {
			drop[i].IsSaved = true
		}
	}
	return append(all, drop), g.grown, err
}
