package lang

// Place calls ColumnIndex.
//
// Deprecated: use ColumnIndex.
func (t *Table) Place(name string) int {
	return t.ColumnIndex(name)
}
