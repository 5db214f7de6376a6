package dialect

import (
	"sort"
	"strings"

	"aergo/internal/lists"
)

// Query is a statement as SQLite runs it.
type Query struct {
	Text    string
	Columns []Column // the result columns

	source string
	marks  []offsetMapping
	tables []*source
}

// HasSeveralTables reports whether the statement has more than one table reference.
func (q *Query) HasSeveralTables() bool { return len(q.tables) > 1 }

// Help returns a hint for a column that does not exist, which usually lists the existing columns.
func (q *Query) Help(name string) string {
	if text, ok := strings.CutPrefix(name, `"`); ok {
		text, _, _ = strings.Cut(text, `"`)
		return "double quotes are for names; put text in single quotes: '" + text + "'"
	}
	for _, s := range q.tables {
		if of, _, ok := strings.Cut(name, "."); ok && !strings.EqualFold(of, s.visibleName()) {
			continue
		}
		names := lists.Map(s.columns[:min(len(s.columns), maxHelpColumns)], func(c Column) string { return c.Name })
		if len(s.columns) > len(names) {
			names = append(names, "...")
		}
		return "the columns of " + s.visibleName() + " are " + strings.Join(names, ", ")
	}
	return ""
}

const maxHelpColumns = 20

// offsetMapping maps an offset in Query.Text to an offset in the source.
type offsetMapping struct{ text, source int }

// ErrorAt returns an error at the position in the source that corresponds to a byte offset in Text.
func (q *Query) ErrorAt(offset int, help, format string, args ...any) *Error {
	i := sort.Search(len(q.marks), func(i int) bool { return q.marks[i].text > offset })
	return ErrorAt(q.source, q.marks[max(i-1, 0)].source, help, format, args...)
}

// Write translates the statement into the SQL that SQLite runs, looking up its tables in c. If wide is set,
// integer results may have more than 64 bits. Otherwise the functions named int_* fail on overflow.
func (s *Statement) Write(c Catalogue, wide bool) (_ *Query, err error) {
	defer catch(&err)

	r := &resolver{sourceText: sourceText{source: s.source}, catalogue: c, wide: wide}
	r.resolveQuery(s.query, nil, nil)
	w := &writer{marks: []offsetMapping{{0, s.query.at}}}
	w.writeQuery(s.query)

	return &Query{Text: w.text.String(), Columns: s.query.columns, source: s.source, marks: w.marks, tables: r.tables}, nil
}
