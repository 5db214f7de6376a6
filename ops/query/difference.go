package query

import (
	"bytes"
	"slices"
	"strings"

	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/largevalue"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Difference is a row that differs between two states.
type Difference struct {
	Table  string
	Key    []rowkey.Component
	Schema bool // the table's schema differs, not a row
	Kind   DifferenceKind
	Fields []FieldDifference // sorted by name
	// IsBookkeeping is set in a comparison of all tables, if only a network's fees, rewards and terms have
	// changed this one.
	IsBookkeeping bool `json:",omitzero"`
}

// OnlyLinksLines reports whether d is merely the bookkeeping of a plain file.
func (d Difference) OnlyLinksLines() bool {
	return len(d.Fields) == 1 && d.Fields[0].Name == LineNextField
}

// FieldDifference has the old and the new value of a field.
type FieldDifference struct {
	Name     string
	Old, New []byte // encoded; nil if the field does not exist
}

// DifferenceKind says whether a row was added, removed or changed.
type DifferenceKind string

// The kinds of difference.
const (
	Added   DifferenceKind = "added"
	Removed DifferenceKind = "removed"
	Changed DifferenceKind = "changed"
)

// DifferenceOf describes the row with state key k, given its old and new encoding. The result's Kind is empty
// if the schema shows both versions alike.
func DifferenceOf(schemas *Schemas, k, old, new []byte) (Difference, error) {
	kind, name, tuple, err := rowkey.Split(k)
	if err != nil {
		return Difference{}, err
	}
	d := Difference{Table: name, Schema: kind == rowkey.KindSchema, Kind: Changed}
	var sc *table.Schema
	if d.Schema {
		old, new = table.ShowSchemaRow(old), table.ShowSchemaRow(new)
	} else {
		if d.Key, err = rowkey.Decode(tuple); err != nil {
			return Difference{}, err
		}
		if sc, err = schemas.Shown(name); err != nil {
			return Difference{}, err
		}
		old, new = sc.ShowWritten(old), sc.ShowWritten(new)
	}
	switch {
	case old == nil:
		d.Kind = Added
	case new == nil:
		d.Kind = Removed
	}
	d.Fields = rowDifferences(old, new)
	if d.Kind == Changed && !d.Schema {
		d.Fields = slices.DeleteFunc(d.Fields, func(f FieldDifference) bool { return staysEmpty(sc, f) })
		if len(d.Fields) == 0 {
			return Difference{}, nil
		}
	}
	nameFormerFields(sc, d.Fields)
	return d, nil
}

// staysEmpty reports whether a cell of a file has only gone from null to no field, or back.
func staysEmpty(sc *table.Schema, f FieldDifference) bool {
	if f.Old != nil && f.New != nil || !sc.HasCells() {
		return false
	}
	column, _ := sc.Column(f.Name)
	return sc.IsEmptyCell(column.Field(), f.Old) && sc.IsEmptyCell(column.Field(), f.New)
}

// nameFormerFields gives their plain names to the fields that a row had before they became its key.
// Schema.Show sets them apart from the key by a suffix.
func nameFormerFields(sc *table.Schema, fields []FieldDifference) {
	isRenamed := false
	for i, f := range fields {
		name, hasSuffix := strings.CutSuffix(f.Name, "~2")
		if !hasSuffix || f.New != nil || sc == nil || !slices.Contains(sc.Key, name) {
			continue
		}
		if _, isColumn := sc.Column(f.Name); !isColumn {
			fields[i].Name, isRenamed = name, true
		}
	}
	if isRenamed {
		slices.SortFunc(fields, func(a, b FieldDifference) int { return strings.Compare(a.Name, b.Name) })
	}
}

// rowDifferences is FieldDifferences for encoded rows. It allocates nothing for the fields that are equal.
func rowDifferences(old, new []byte) (out []FieldDifference) {
	a, b := rowcodec.CursorOf(old), rowcodec.CursorOf(new)
	hasA, hasB := a.Next(), b.Next()
	for hasA || hasB {
		switch {
		case hasA && hasB && bytes.Equal(a.Entry, b.Entry):
			hasA, hasB = a.Next(), b.Next()
		case !hasB || hasA && bytes.Compare(a.Name, b.Name) < 0:
			out = append(out, FieldDifference{Name: string(a.Name), Old: a.Value})
			hasA = a.Next()
		case !hasA || !bytes.Equal(a.Name, b.Name):
			out = append(out, FieldDifference{Name: string(b.Name), New: b.Value})
			hasB = b.Next()
		default:
			out = append(out, FieldDifference{Name: string(a.Name), Old: a.Value, New: b.Value})
			hasA, hasB = a.Next(), b.Next()
		}
	}
	return out
}

// FieldDifferences returns the fields that differ between two lists. Both are sorted by name, and so is the
// result.
func FieldDifferences(old, new []value.Field) []FieldDifference {
	return rowDifferences(largevalue.AppendInputRow(nil, old), largevalue.AppendInputRow(nil, new))
}
