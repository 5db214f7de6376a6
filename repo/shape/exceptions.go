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
)

// Exceptions are cells of one column that hold a text which does not fit its type.
type Exceptions struct {
	Table  string      `json:"table"`
	Column string      `json:"column"`
	Type   string      `json:"type"`
	Count  uint64      `json:"count"`
	Cells  []Exception `json:"cells"` // the first table.MaxNamedExceptions
}

// Exception is one such cell.
type Exception struct {
	Key  json.RawMessage `json:"key"`
	Text string          `json:"text"`
}

// OfExceptions is the shape of exceptions; nil for none.
func OfExceptions(list []table.Exceptions) []Exceptions {
	var out []Exceptions
	for _, e := range list {
		one := Exceptions{Table: e.Table, Column: e.Column, Type: e.Type.String(), Count: e.Count, Cells: []Exception{}}
		for _, cell := range e.First {
			comps, _ := rowkey.Decode(cell.Tuple) // it is the key of a row
			one.Cells = append(one.Cells, Exception{Key(comps), cell.Text})
		}
		out = append(out, one)
	}
	return out
}

// FindExceptions returns the exceptions of a table at a revision. It reads all rows, unless no column can
// have any.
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

// ExceptionFinder collects the exceptions of the rows that it is shown.
type ExceptionFinder struct {
	Found []table.Exceptions

	table   string
	columns []table.Column // that can have any, ascending by name
	fields  table.Finder
}

// NewExceptionFinder returns a finder for a table, whose schema may be nil.
func NewExceptionFinder(tableName string, s *table.Schema) *ExceptionFinder {
	s = s.Copy()
	columns := slices.DeleteFunc(s.Columns, func(c table.Column) bool {
		return !c.Type.HasExceptions() || slices.Contains(s.Key, c.Name)
	})
	slices.SortFunc(columns, func(a, b table.Column) int { return strings.Compare(a.Name, b.Name) })
	return &ExceptionFinder{table: tableName, columns: columns}
}

// See looks at a row. It keeps no reference to it.
func (f *ExceptionFinder) See(row repo.Row) {
	for i := range f.columns {
		if enc, ok := f.fields.Lookup(row.Data, f.columns[i].Name); ok && f.columns[i].Type.IsException(enc) {
			f.Found = table.AddException(f.Found, f.table, &f.columns[i], row.Tuple, enc)
		}
	}
}

// ExceptionWords names the first few of some exceptions: "n/a" in row 3, "?" in row 7, and 12 more.
func ExceptionWords(e table.Exceptions, most int) string {
	var words []string
	for _, cell := range e.First[:min(most, len(e.First))] {
		comps, _ := rowkey.Decode(cell.Tuple) // it is the key of a row
		words = append(words, fmt.Sprintf("%.40q in row %s", cell.Text, keytext.Format(comps)))
	}
	if more := e.Count - uint64(len(words)); more > 0 {
		words = append(words, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(words, ", ")
}
