package sqlquery

import (
	"aergo/format"
	"aergo/ops/query"
)

// This file lets an engine other than SQLite read what a Session knows. None of it starts SQLite.

// Builtin is one of aergo's own tables, such as aergo_log.
type Builtin struct {
	Columns   []Column
	Arguments []string // their names
	Needs     int      // arguments that must be given
	// Rows takes an argument for each name, empty if it is not given. A cell is nil, a string, an int, a
	// uint64, a bool, a time.Time, or an encoded value as a []byte. Missing cells at the end are NULL.
	Rows func(arguments []string, yield func(cells ...any) error) error
}

// Builtin returns the table of a name, or nil.
func (s *Session) Builtin(name string) *Builtin {
	for _, h := range s.allHistories() {
		if h.name != name {
			continue
		}
		b := &Builtin{Arguments: h.arguments, Needs: h.needs, Rows: h.rows}
		for _, c := range h.columns {
			b.Columns = append(b.Columns, Column{Name: c.Name, Type: TypeOf(c.Kind)})
		}
		return b
	}
	return nil
}

// View returns the stored name and the query of a view, or empty strings if there is none.
func (s *Session) View(name, revision string) (stored, definition string, err error) {
	v, err := s.viewAt(name, revision)
	return v.name, v.definition, err
}

// InferColumns returns the columns, key first, that the rows of a table have. It reads all of them.
func (s *Session) InferColumns(t *query.TableReader) ([]format.Column, error) {
	return s.inferColumns(t)
}
