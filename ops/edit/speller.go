package edit

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// Speller normalises operations to their tables. An existing row keeps its key, however the author writes it;
// column names are mapped to stored field names; values are written like the others in their column. If a
// value does not fit an inferred type, the column is widened or takes it as an exception.
type Speller struct {
	edition uint64
	keys    *query.Keys
	schemas *query.Schemas
	view    *branch.Overlay
	defines []table.Spec // that have to come first

	grown      []Grown
	exceptions []table.Exceptions
	firstRow   bool // the operation at hand inserts a row into a table that has none
}

// NewSpeller returns a speller for operations on a view of a state, in a block of an edition. ctx bounds all
// reading.
func NewSpeller(ctx context.Context, edition uint64, tree state.Tree, view *branch.Overlay) *Speller {
	schemas := query.NewSchemas(ctx, view)
	return &Speller{edition: edition, keys: query.NewKeys(ctx, tree, view, schemas), schemas: schemas, view: view}
}

// Spell returns the normalised operations of a transaction, and the column changes that have to come before
// it. It leaves specs as they are.
func (s *Speller) Spell(specs []table.Spec) (before, out []table.Spec, err error) {
	s.defines = nil
	out = slices.Clone(specs)
	var met map[string]meeting
	if len(specs) > 1 {
		met = make(map[string]meeting, len(specs))
	}
	for i := range out {
		if out[i].Call != nil {
			continue
		}
		if out[i].Code == table.Define {
			if err := s.spellDefine(&out[i]); err != nil {
				return nil, nil, err
			}
			continue
		}
		if err := s.spell(&out[i], met); err != nil {
			return nil, nil, err
		}
	}
	return s.defines, out, nil
}

// meeting is what operations of a transaction have made of a row before the next one about it.
type meeting struct {
	key  []rowkey.Component // as they write it
	gone bool
}

// spellDefine states columns by the names that they have, without what aergo keeps of them besides.
func (s *Speller) spellDefine(spec *table.Spec) error {
	if rowkey.CheckTable(spec.Table) != nil {
		return nil // it is refused later
	}
	schema, err := s.schemas.Of(spec.Table)
	if err != nil {
		return err
	}
	s.schemas.Forget(spec.Table)
	if schema == nil || !editions.Of(s.edition).ColumnMetadata {
		return nil
	}
	spec.Fields = slices.Clone(spec.Fields)
	for i := range spec.Fields {
		spec.Fields[i] = schema.Restated(spec.Fields[i])
	}
	spec.Unset = slices.Clone(spec.Unset)
	for i := len(spec.Unset) - 1; i >= 0; i-- {
		if gone, ok := schema.Without(spec.Unset[i]); ok {
			spec.Unset = slices.Delete(spec.Unset, i, i+1)
			spec.Fields = append(spec.Fields, gone)
		}
	}
	return nil
}

// spell spells an operation of a transaction. met has the rows that those before it are about, and is nil if
// it is alone.
func (s *Speller) spell(spec *table.Spec, met map[string]meeting) error {
	if len(spec.Key) == 0 || rowkey.CheckTable(spec.Table) != nil {
		return nil // it is refused later
	}
	schema, err := s.schemas.Of(spec.Table)
	if err == nil {
		err = s.fitKey(spec, schema)
	}
	if s.firstRow = false; err == nil && spec.Code == table.Insert {
		var texts, integers bool
		texts, integers, err = s.keys.Kinds(spec.Table)
		s.firstRow = !texts && !integers
	}
	if err != nil {
		return err
	}

	key, exists, err := s.keys.Find(spec.Table, spec.Key)
	if err != nil {
		return err
	}
	isNew := !exists
	if met != nil {
		row := spec.Table + "\x00" + normalize.Common(key)
		if exists {
			row = spec.Table + "\x00" + string(rowkey.Append(nil, key...)) // there may be two that are spelled differently
		}
		if before, ok := met[row]; ok {
			key, isNew = before.key, before.gone
		}
		met[row] = meeting{key: key, gone: spec.Code == table.Del}
	}
	spec.Key = key
	if schema == nil && !exists {
		return nil
	}
	var current []byte
	if exists && (spec.Code == table.Put || spec.Code == table.Replace) {
		k, err := rowkey.Row(spec.Table, key...)
		if err != nil {
			return err
		}
		if current, _, err = s.view.Row(k); err != nil {
			return err
		}
	}
	err = s.spellFields(spec, current)
	if isNew && !spec.Whole && (spec.Code == table.Put || spec.Code == table.Insert || spec.Code == table.Replace) {
		fillIn(spec, schema)
	}
	return err
}

// spellFields names and writes the fields of an operation on a row, which is nil if nothing of it matters.
func (s *Speller) spellFields(spec *table.Spec, row []byte) error {
	fields := slices.Clone(spec.Fields)
	for i := range fields {
		f := &fields[i]
		column, stated, err := s.columnOf(spec.Table, f.Name)
		if err != nil {
			return err
		}
		if stated {
			f.Name = column.Field()
			if f.Enc, err = s.fit(spec, column, f.Enc); err != nil {
				return err
			}
		}
		if current, ok := table.Lookup(row, f.Name); ok && value.Equal(current, f.Enc) {
			f.Enc = current
		}
	}
	unset := slices.Clone(spec.Unset)
	for i, name := range unset {
		column, stated, err := s.columnOf(spec.Table, name)
		if err != nil {
			return err
		}
		if stated {
			unset[i] = column.Field()
		}
	}
	spec.Fields, spec.Unset = fields, unset
	return nil
}

// columnOf returns the column that a field of a name belongs to. A name that a column had before belongs to
// nobody; where rows may have any fields it gets a new column.
func (s *Speller) columnOf(tableName, name string) (table.Column, bool, error) {
	schema, err := s.schemas.Of(tableName)
	if err != nil {
		return table.Column{}, false, err
	}
	column, ok := schema.For(name)
	switch {
	case !ok || column.Name == name && !column.Dropped:
		return column, ok, nil
	case !column.Dropped:
		return column, false, fmt.Errorf("table %s: %w: column %s is called %s now", tableName, ErrColumns, name, column.Name)
	case !schema.IsOpen():
		return column, false, nil // a dropped column is none: the rules say so
	}
	column = table.Column{Name: name, ID: schema.NewID(name), Position: schema.Next(), Open: true}
	s.define(tableName, schema, column)
	return column, true, nil
}

func (s *Speller) define(tableName string, schema *table.Schema, column table.Column) {
	s.defines = append(s.defines, table.Spec{Code: table.Define, Table: tableName, Fields: []value.Field{column.Cell()}})
	s.schemas.Set(tableName, schema.With(column))
}

// fillIn adds to a new row what its table's columns hold that the author has not named.
func fillIn(spec *table.Spec, schema *table.Schema) {
	for _, f := range DefaultsOf(spec.Table, schema) {
		if !slices.ContainsFunc(spec.Fields, func(o value.Field) bool { return o.Name == f.Name }) {
			spec.Fields = append(spec.Fields, f)
		}
	}
}
