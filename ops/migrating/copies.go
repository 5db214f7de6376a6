package migrating

import (
	"context"
	"strconv"

	"aergo/format"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// Without a record, INSERT ... SELECT and INSERT ... VALUES leave the same writes. New rows count as a copy
// if one of their columns has several values, and a column of another table has all of them. Small numbers
// are in many columns by chance, so unless the values are texts, that column must have no others.

// A valueSet has the values of a column as plain text.
type valueSet struct {
	values map[string]bool
	isText bool
}

// findSources returns the tables from which the rows of added may be copied. before is the block before the
// migration.
func (s Site) findSources(ctx context.Context, before object.Hash, added map[string][]*operation.Op) (map[string]bool, error) {
	sets := map[string][]*valueSet{}
	for into, ops := range added {
		if columns := listValueSets(ops); columns != nil {
			sets[into] = columns
		}
	}
	if len(sets) == 0 {
		return nil, nil
	}
	block, err := s.Ledger.Block(ctx, before)
	if err != nil {
		return nil, err
	}
	tree := s.Ledger.State(block)
	schemas, err := migration.ReadSchemas(ctx, tree)
	if err != nil {
		return nil, err
	}

	sources := map[string]bool{}
	for id := range schemas {
		var wanted []*valueSet
		for into, columns := range sets {
			if into != id {
				wanted = append(wanted, columns...)
			}
		}
		isSource, err := hasValuesOfAny(ctx, tree, id, wanted)
		if plumbing.IsLacking(err) { // a table that this clone lacks may be one
			isSource, err = true, nil
		}
		if err != nil {
			return nil, err
		}
		if isSource {
			sources[id] = true
		}
	}
	return sources, nil
}

// listValueSets returns the columns in which some new rows have several values.
func listValueSets(ops []*operation.Op) (sets []*valueSet) {
	byColumn := map[string]*valueSet{}
	for _, op := range ops {
		fields := append(listKeyParts(op.Tuple), op.Values()...)
		eachComparable(fields, func(f value.Field, text []byte) {
			if byColumn[f.Name] == nil {
				byColumn[f.Name] = &valueSet{values: map[string]bool{}, isText: value.KindOf(f.Enc) == value.KindText}
			}
			byColumn[f.Name].values[string(text)] = true
		})
	}
	for _, set := range byColumn {
		if len(set.values) > 1 {
			sets = append(sets, set)
		}
	}
	return sets
}

// hasValuesOfAny reports whether one of some sets may be copied from a column of a table.
func hasValuesOfAny(ctx context.Context, tree state.Tree, tableID string, sets []*valueSet) (bool, error) {
	if len(sets) == 0 {
		return false, nil
	}
	type overlap struct {
		shared    map[string]bool
		hasOthers bool
	}
	overlaps, span := map[string][]overlap{}, migration.RowSpan(tableID) // by column, one for each set
	err := tree.Range(ctx, span.From, span.To, func(k, row []byte) error {
		eachComparable(append(listKeyParts(k[len(span.From):]), table.FieldList(row)...), func(f value.Field, text []byte) {
			for len(overlaps[f.Name]) < len(sets) {
				overlaps[f.Name] = append(overlaps[f.Name], overlap{shared: map[string]bool{}})
			}
			for i, set := range sets {
				if o := &overlaps[f.Name][i]; set.values[string(text)] {
					o.shared[string(text)] = true
				} else {
					o.hasOthers = true
				}
			}
		})
		return nil
	})
	if err != nil {
		return false, err
	}

	for _, all := range overlaps {
		for i, o := range all {
			if len(o.shared) == len(sets[i].values) && (sets[i].isText || !o.hasOthers) {
				return true, nil
			}
		}
	}
	return false, nil
}

// listKeyParts returns the parts of a key as fields, under names that no column has.
func listKeyParts(tuple []byte) (fields []value.Field) {
	parts, _ := key.Decode(tuple) // the key is from a state or a valid operation
	for i, part := range parts {
		if enc, err := format.ValueOf(nil, part); err == nil {
			fields = append(fields, value.Field{Name: "\x00" + strconv.Itoa(i), Enc: enc})
		}
	}
	return fields
}

// eachComparable calls fn with the plain text of each value that says something about its origin.
func eachComparable(fields []value.Field, fn func(f value.Field, text []byte)) {
	for _, f := range fields {
		if !value.Absent(f.Enc) && !value.IsLong(f.Enc) && value.KindOf(f.Enc) != value.KindNull && value.KindOf(f.Enc) != value.KindBool {
			fn(f, value.AppendPlain(nil, f.Enc))
		}
	}
}
