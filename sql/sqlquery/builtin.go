package sqlquery

import "aergo/sql/dialect"

// This file lets an engine other than SQLite use a Session's built-in tables, views and inferred columns.
// Nothing here starts SQLite.

// BuiltinSchema qualifies a built-in table in both dialects, as in aergo.aergo_changes. No user's table hides
// that name.
const BuiltinSchema = "aergo"

// Builtin is one of aergo's own tables, such as aergo_log.
type Builtin struct {
	Columns   []Column
	Arguments []string // the names of the arguments
	// AnyColumns names the columns whose values can have any type, even if they are given as texts.
	AnyColumns []string
	Needs      int // the number of required arguments
	// Rows calls yield with each row. It takes one argument for each name in Arguments, empty if it is not
	// given. A cell is nil, a string, an int, a uint64, a bool, a time.Time, or an encoded value as a []byte.
	// Missing cells at the end are NULL.
	Rows func(arguments []string, yield func(cells ...any) error) error
}

// Builtin returns the named built-in table, or nil.
func (s *Session) Builtin(name string) *Builtin {
	for _, h := range s.historyTables() {
		if h.name != name {
			continue
		}
		b := &Builtin{Arguments: h.arguments, Needs: h.required, Rows: h.rows}
		for _, c := range h.columns {
			b.Columns = append(b.Columns, Column{Name: c.Name, Type: TypeOf(c.Kind)})
			if c.Kind == dialect.Any || c.Name == "key" {
				b.AnyColumns = append(b.AnyColumns, c.Name)
			}
		}
		return b
	}
	return nil
}
