package table

import (
	"slices"

	"aergo/table/value"
)

// Exceptions are cells of one column that hold a text which does not fit its type.
type Exceptions struct {
	Table, Column string
	Type          value.Type
	Count         uint64
	First         []Exception // up to MaxNamedExceptions of them
}

// Exception is one such cell.
type Exception struct {
	Tuple []byte // the encoded key of its row
	Text  string
}

// MaxNamedExceptions bounds the cells that Exceptions names.
const MaxNamedExceptions = 100

// AddException counts a cell among those of its column, and returns the list. It copies what it keeps.
func AddException(list []Exceptions, tableName string, c *Column, tuple, enc []byte) []Exceptions {
	at := slices.IndexFunc(list, func(e Exceptions) bool { return e.Table == tableName && e.Column == c.Name })
	if at < 0 {
		at, list = len(list), append(list, Exceptions{Table: tableName, Column: c.Name, Type: c.Type})
	}
	e := &list[at]
	if e.Count++; len(e.First) < MaxNamedExceptions {
		e.First = append(e.First, Exception{Tuple: slices.Clone(tuple), Text: string(value.AppendPlain(nil, enc))})
	}
	return list
}
