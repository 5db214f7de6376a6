package table

// retypedColumns returns the definitions of the columns that a part has given another type, by ID.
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

// onceAccepted reports whether a field may hold v from before its column was dropped or got another type.
func (s *Schema) onceAccepted(field string, v []byte) bool {
	if s == nil || s.byID[field].inKey {
		return false
	}
	definition, isRetyped := s.retyped[field]
	return s.byID[field].dropped || isRetyped && definition.Accepts(v)
}
