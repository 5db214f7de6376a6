package table

import (
	"maps"
	"slices"
	"strings"

	"aergo/table/value"
)

// partWriter converts a Define operation that states whole columns into the parts that change, so that no
// author has to know how edition 3 stores a schema (parts.go).
type partWriter struct {
	stored StoredSchema
	keyIDs []string
	edits  map[string][]byte // by field; nil removes it
}

// splitColumns returns the form of the Define operation spec for edition 3. row is the table's schema row.
func splitColumns(row []byte, spec Spec) Spec {
	w := partWriter{stored: ReadStoredSchema(row), edits: map[string][]byte{}}
	w.keyIDs = w.stored.Key()

	sets := func(field string) bool {
		return slices.ContainsFunc(spec.Fields, func(f value.Field) bool { return f.Name == field })
	}
	if w.stored.IsDropped() && !sets(DroppedField) && !slices.Contains(spec.Unset, DroppedField) {
		w.replaceDroppedTable()
	}
	if sets(schemaKeyField) {
		w.keepKeyColumns()
	}
	for _, field := range spec.Unset {
		w.edits[field] = nil
	}
	for _, f := range spec.Fields {
		c, isColumn := ParseColumn(f.Name, f.Enc)
		if !isColumn || !w.setColumn(c) {
			w.edits[f.Name] = f.Enc
		}
	}

	spec.Fields, spec.Unset = nil, nil
	for _, field := range slices.Sorted(maps.Keys(w.edits)) {
		if w.edits[field] == nil {
			spec.Unset = append(spec.Unset, field)
		} else {
			spec.Fields = append(spec.Fields, value.Field{Name: field, Enc: w.edits[field]})
		}
	}
	return spec
}

// replaceDroppedTable starts a new table in place of a dropped one, whose definitions must not come back.
func (w *partWriter) replaceDroppedTable() {
	w.keyIDs = nil
	for field := range w.stored {
		_, _, isPart := SplitPartField(field)
		id, isColumn := strings.CutPrefix(field, columnPrefix)
		if !isPart && !isColumn {
			w.edits[field] = nil
			continue
		}

		c, ok := w.stored.Column(id)
		c.Dropped = true
		if isColumn && ok && !w.setColumn(c) {
			w.edits[field] = c.Cell().Enc
		}
	}
}

// keepKeyColumns removes the drops that had no effect because their columns are in the key. They would take
// effect once the key changes.
func (w *partWriter) keepKeyColumns() {
	for _, id := range w.keyIDs {
		c, _ := w.stored.Column(id)
		if field := DroppedPart.Field(id); c.Dropped && w.stored[field] != nil {
			w.edits[field] = nil
		}
	}
}

// setColumn adds the edits that define the column as c, and reports whether it could. It cannot if the stored
// definition is damaged, or the ID is too long for the names of the parts.
func (w *partWriter) setColumn(c Column) bool {
	id := c.Field()
	base, isDefined := w.stored.Definition(id)
	if !isDefined && w.stored[ColumnField(id)] != nil || !HasRoomForParts(id) {
		return false
	}
	if !isDefined {
		base = c
		base.Name, base.ID, base.Was, base.Dropped = id, "", "", false
		w.edits[ColumnField(id)] = base.Cell().Enc
	}

	now, _ := w.stored.Column(id)
	now.Dropped = now.Dropped && !(w.stored[DroppedPart.Field(id)] != nil && slices.Contains(w.keyIDs, id))
	for _, p := range columnParts {
		field, v := p.Field(id), p.Value(base, c)
		if isDefined && p.Differs(now, c) || !isDefined && !value.Same(v, w.stored[field]) {
			w.edits[field] = v
		} else if w.stored.IsDropped() {
			delete(w.edits, field) // replaceDroppedTable has dropped a column that is stated again
		}
	}
	return true
}
