package table

import "aergo/table/value"

// ColumnGuess finds the type of a column from its cells.
type ColumnGuess = value.ColumnGuess

// NewColumnGuess returns a guess without cells.
func NewColumnGuess(null string, hasNull bool) ColumnGuess {
	return value.NewColumnGuess(null, hasNull)
}

// Infer returns the type of a column of sample cells none of which says null.
func Infer(cells ...[]byte) value.Type { return value.Infer(cells...) }
