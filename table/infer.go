package table

import "aergo/table/value"

// ColumnGuess infers the type of a column from its cells.
type ColumnGuess = value.ColumnGuess

// NewColumnGuess returns a guess that has seen no cells. If hasNull is set, cells with the text null are
// nulls.
func NewColumnGuess(null string, hasNull bool) ColumnGuess {
	return value.NewColumnGuess(null, hasNull)
}

// Infer returns the type of a column from sample cells, without treating any text as null.
func Infer(cells ...[]byte) value.Type { return value.Infer(cells...) }
