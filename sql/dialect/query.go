package dialect

import (
	"sort"
	"strings"
)

// Query is a statement as SQLite runs it.
type Query struct {
	Text    string
	Columns []Column // of the result
	Values  []any    // to bind to ?1, ?2 and so on: nil, bool, int64, string or []byte
	// MixesKinds says that an IN may compare by another collation than that of its left side, which SQLite
	// names no table.
	MixesKinds bool
	// Explains says that SQLite answers with its plan, which the caller rewords. Counted are the tables that
	// are not in it, since their rows are counted without being read.
	Explains bool
	Counted  []string
	// Join is nil unless the statement is a plain join.
	Join *Join

	names  map[string]bool // of the columns in the text, in lower case; nil if it may mean all
	source string
	marks  []offsetMapping
	met    []*source
}

// HasSeveralTables reports whether the statement reads tables at more than one place.
func (q *Query) HasSeveralTables() bool { return len(q.met) > 1 }

// MayName reports whether the text may refer to a column of this name.
func (q *Query) MayName(column string) bool {
	return q.names == nil || q.names[strings.ToLower(column)]
}

// Help returns a hint for a column that does not exist: which columns do.
func (q *Query) Help(name string) string {
	if text, ok := strings.CutPrefix(name, `"`); ok {
		text, _, _ = strings.Cut(text, `"`)
		return "double quotes are for names; put text in single quotes: '" + text + "'"
	}
	for _, s := range q.met {
		if of, _, ok := strings.Cut(name, "."); ok && !strings.EqualFold(of, s.visibleName()) {
			continue
		}
		var names []string
		for _, c := range s.columns[:min(len(s.columns), maxHelpColumns)] {
			names = append(names, c.Name)
		}
		if len(s.columns) > len(names) {
			names = append(names, "...")
		}
		return "the columns of " + s.visibleName() + " are " + strings.Join(names, ", ")
	}
	return ""
}

const maxHelpColumns = 20

// offsetMapping maps an offset in the text to one in the source.
type offsetMapping struct{ text, source int }

// ErrorAt returns an error at the position in the source that corresponds to a byte offset in Text.
func (q *Query) ErrorAt(offset int, help, format string, args ...any) *Error {
	i := sort.Search(len(q.marks), func(i int) bool { return q.marks[i].text > offset })
	return ErrorAt(q.source, q.marks[max(i-1, 0)].source, help, format, args...)
}

// Write returns the statement as SQLite runs it, with the tables of a catalogue. If wide, integer results
// may have more than 64 bits. Otherwise the functions named int_* fail on overflow.
func (s *Statement) Write(c Catalogue, wide bool) (_ *Query, err error) {
	defer catch(&err)

	r := &resolver{sourceText: sourceText{source: s.source}, catalogue: c, wide: wide, hasParameters: len(s.parameters) > 0}
	if s.view != "" {
		r.views = []string{s.view}
	}
	if err := r.resolve(s.query); err != nil {
		return nil, err
	}
	w := &writer{marks: []offsetMapping{{0, s.query.at}}, positions: map[binding]int{}, named: map[string]bool{}}
	if s.explain != "" {
		w.put("EXPLAIN QUERY PLAN")
	}
	w.writeQuery(s.query)

	q := &Query{
		Text: w.text.String(), Columns: s.query.columns, Values: w.values, MixesKinds: r.mixesKinds,
		Explains: s.explain == "EXPLAIN", Counted: w.counted, source: s.source, marks: w.marks, met: r.met,
	}
	if !w.namesAll {
		q.names = w.named
	}
	if s.explain != "" {
		q.Columns = nil
	} else {
		q.Join = s.query.asJoin()
	}
	return q, nil
}
