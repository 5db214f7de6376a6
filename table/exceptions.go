package table

import (
	"slices"

	"aergo/table/value"
)

// Exceptions summarizes the cells of one column that hold a text which does not fit the column's type.
type Exceptions struct {
	Table, Column string
	Type          value.Type
	Count         uint64
	First         []Exception // the first exceptions, at most MaxNamedExceptions
}

// Exception is a cell that holds a text which does not fit its column's type.
type Exception struct {
	Tuple []byte // the encoded key of the cell's row
	Text  string
}

// MaxNamedExceptions is the maximum length of Exceptions.First.
const MaxNamedExceptions = 100

// AddException records in list that a cell of column c holds a text which does not fit the column's type, and
// returns the updated list. tuple is the row's encoded key and enc the encoded text; neither is retained.
func AddException(list []Exceptions, tableName string, c *Column, tuple, enc []byte) []Exceptions {
	at := slices.IndexFunc(list, func(e Exceptions) bool { return e.Table == tableName && e.Column == c.Name })
	if at < 0 {
		at = len(list)
		list = append(list, Exceptions{Table: tableName, Column: c.Name, Type: c.Type})
	}
	e := &list[at]
	e.Count++
	if len(e.First) < MaxNamedExceptions {
		e.First = append(e.First, Exception{Tuple: slices.Clone(tuple), Text: string(value.AppendPlain(nil, enc))})
	}
	return list
}
