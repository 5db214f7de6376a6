package shape

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Exceptions are the cells of one column that hold a text which does not fit the column's type.
type Exceptions struct {
	Table  string      `json:"table"`
	Column string      `json:"column"`
	Type   string      `json:"type"`
	Count  uint64      `json:"count"`
	Cells  []Exception `json:"cells"` // the first table.MaxNamedExceptions
}

// Exception is a cell whose text does not fit its column's type.
type Exception struct {
	Key  json.RawMessage `json:"key"`
	Text string          `json:"text"`
}

// OfExceptions returns the JSON form of exceptions, or nil if there are none.
func OfExceptions(list []table.Exceptions) []Exceptions {
	return mapOrNil(list, func(e table.Exceptions) Exceptions {
		cells := mapSlice(e.First, func(cell table.Exception) Exception { return Exception{storedKey(cell.Tuple), cell.Text} })
		return Exceptions{Table: e.Table, Column: e.Column, Type: e.Type.String(), Count: e.Count, Cells: cells}
	})
}

// FindExceptions returns the cells of a table, at a revision, whose text does not fit their column's type. It
// reads all rows, unless no column can hold such text.
func FindExceptions(ctx context.Context, r repo.Reader, tableName, at string, s *table.Schema) ([]table.Exceptions, error) {
	finder := NewExceptionFinder(tableName, s)
	if len(finder.columns) == 0 {
		return nil, nil
	}
	err := r.Rows(ctx, tableName, at, func(row repo.Row) error {
		finder.See(row)
		return nil
	})
	return finder.Found, err
}

// ExceptionFinder collects the cells whose text does not fit their column's type, from the rows that are
// passed to See.
type ExceptionFinder struct {
	Found []table.Exceptions

	table   string
	columns map[string]*table.Column // the columns that can have exceptions
}

// NewExceptionFinder returns a finder for a table, whose schema may be nil.
func NewExceptionFinder(tableName string, s *table.Schema) *ExceptionFinder {
	s = s.Copy()
	f := &ExceptionFinder{table: tableName, columns: map[string]*table.Column{}}
	for i, c := range s.Columns {
		if c.Type.HasExceptions() && !slices.Contains(s.Key, c.Name) {
			f.columns[c.Name] = &s.Columns[i]
		}
	}
	return f
}

// See records the exceptions in a row. It does not retain the row.
func (f *ExceptionFinder) See(row repo.Row) {
	for name, enc := range table.Fields(row.Data) {
		f.SeeField(row.Tuple, name, enc)
	}
}

// SeeField is like See, for one field of the row whose encoded key is tuple. It is for a caller that iterates
// over the fields anyway.
func (f *ExceptionFinder) SeeField(tuple, name, enc []byte) {
	if kind := value.KindOf(enc); kind != value.KindText && kind != value.KindLong {
		return
	}
	if c := f.columns[string(name)]; c != nil && c.Type.IsException(enc) {
		f.Found = table.AddException(f.Found, f.table, c, tuple, enc)
	}
}

// ExceptionWords describes values that do not fit their column's type. The parameter most limits how many are
// named, as in: "n/a" in row 3, "?" in row 7, and 12 more.
func ExceptionWords(e table.Exceptions, most int) string {
	var words []string
	for _, cell := range e.First[:min(most, len(e.First))] {
		comps, _ := rowkey.Decode(cell.Tuple) // cannot fail on the key of a stored row
		words = append(words, fmt.Sprintf("%.40q in row %s", cell.Text, keytext.Format(comps)))
	}
	if more := e.Count - uint64(len(words)); more > 0 {
		words = append(words, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(words, ", ")
}
