package table

// retypedColumns returns, by column ID, the original definitions of the columns whose type has been
// overridden by a TypePart field of the schema row.
func retypedColumns(row []byte) map[string]Column {
	if !HasParts(row) {
		return nil
	}
	s := ReadStoredSchema(row)
	retyped := map[string]Column{}
	for _, id := range s.ColumnIDs() {
		if s[TypePart.Field(id)] != nil {
			retyped[id], _ = s.Definition(id)
		}
	}
	return retyped
}

// onceAccepted reports whether v could have been written to a field before its column was dropped or its type
// changed.
func (s *Schema) onceAccepted(field string, v []byte) bool {
	if s == nil || s.byID[field].inKey {
		return false
	}
	definition, isRetyped := s.retyped[field]
	return s.byID[field].dropped || isRetyped && definition.Accepts(v)
}
