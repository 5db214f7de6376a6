package table

import (
	"maps"
	"slices"
	"strings"

	"aergo/table/value"
)

// partWriter converts a Define operation that states whole columns into edits of only the attributes that
// change (see [Part]). So the code that writes operations need not know how edition 3 stores a schema.
type partWriter struct {
	stored StoredSchema
	keyIDs []string
	edits  map[string][]byte // new values by schema field; nil removes the field
}

// splitColumns converts spec, a Define operation that states whole columns, to the form for edition 3, which
// edits only the attributes that change. row is the table's schema row.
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

// replaceDroppedTable adds the edits that start a new table under the name of a dropped table. It marks the
// old columns as dropped and removes the table's other settings, which would otherwise come back into force.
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

// keepKeyColumns removes the drop markers of key columns. Such a marker has no effect while its column is in
// the key, but would take effect once the key changes.
func (w *partWriter) keepKeyColumns() {
	for _, id := range w.keyIDs {
		c, _ := w.stored.Column(id)
		if field := DroppedPart.Field(id); c.Dropped && w.stored[field] != nil {
			w.edits[field] = nil
		}
	}
}

// setColumn adds the edits that define the column as c, and reports whether it could. It cannot if the stored
// definition is damaged, or if the column's ID is too long to fit in the field name of a [Part].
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

	current, _ := w.stored.Column(id)
	current.Dropped = current.Dropped && !(w.stored[DroppedPart.Field(id)] != nil && slices.Contains(w.keyIDs, id))
	for _, p := range columnParts {
		field, v := p.Field(id), p.Value(base, c)
		if isDefined && p.Differs(current, c) || !isDefined && !value.Same(v, w.stored[field]) {
			w.edits[field] = v
		} else if w.stored.IsDropped() {
			delete(w.edits, field) // cancel replaceDroppedTable's drop of a column that is defined again
		}
	}
	return true
}
