package dialect

import (
	"cmp"
	"strings"

	"aergo/sql/lexer"
)

// writer writes words with spaces between them.
type writer struct {
	text   strings.Builder
	marks  []mark
	values []any           // of parameters
	places map[binding]int // their numbers

	named    map[string]bool // columns, in lower case
	namesAll bool            // by a star or a natural join
	counted  []string        // tables that are not read
}

func (w *writer) put(words ...string) {
	for _, word := range words {
		if word != "" {
			w.checkSize(len(word))
			w.text.WriteString(word)
			w.text.WriteByte(' ')
		}
	}
}

// copy writes a word, and records which token of the source it comes from.
func (w *writer) copy(t token, word string) {
	w.marks = append(w.marks, mark{w.text.Len(), t.At})
	w.put(word)
}

func (w *writer) query(q *query) {
	for i, c := range q.common {
		if i == 0 {
			w.put("WITH RECURSIVE")
		} else {
			w.put(",")
		}
		w.copy(c.name, lexer.Quote(c.name.Unquoted()))
		w.names(c.columns)
		w.put("AS", c.hint, "(")
		w.query(c.query)
		w.put(")")
	}
	for i, p := range q.parts {
		if i > 0 {
			w.put(q.joins[i-1])
		}
		w.part(p)
	}
	w.order(q.order)
	for i, e := range q.limit {
		w.put([]string{"LIMIT", "OFFSET"}[i])
		w.expr(e)
	}
}

func (w *writer) names(names []token) {
	for i, t := range names {
		w.put([]string{"(", ","}[min(i, 1)])
		w.copy(t, lexer.Quote(t.Unquoted()))
		w.named[strings.ToLower(t.Unquoted())] = true
	}
	if len(names) > 0 {
		w.put(")")
	}
}

func (w *writer) part(p *part) {
	for i, row := range p.values {
		w.put([]string{"VALUES", ","}[min(i, 1)], "(")
		w.list(row)
		w.put(")")
	}
	if p.values != nil {
		return
	}
	w.put("SELECT", p.distinct)
	for i, it := range p.items {
		if i > 0 {
			w.put(",")
		}
		w.item(it, p.count)
	}
	if p.count != "" {
		w.counted = append(w.counted, p.from[0].name.Unquoted())
		return
	}
	if p.from != nil {
		w.put("FROM")
		w.sources(p.from)
	}
	w.clause("WHERE", p.where)
	if p.group != nil {
		w.put("GROUP BY")
		w.list(p.group)
	}
	w.clause("HAVING", p.having)
	for i, win := range p.windows {
		w.put([]string{"WINDOW", ","}[min(i, 1)], lexer.Quote(win.name.Unquoted()), "AS")
		w.window(win)
	}
}

func (w *writer) clause(word string, e *expr) {
	if e != nil {
		w.put(word)
		w.expr(e)
	}
}

func (w *writer) item(i *item, count string) {
	w.namesAll = w.namesAll || i.star
	switch {
	case i.of != nil:
		w.copy(*i.of, lexer.Quote(i.of.Unquoted())+".*")
		return
	case i.star:
		w.put("*")
		return
	case count != "":
		w.copy(i.value.token, count)
	default:
		w.expr(i.value)
	}
	if i.alias != nil || i.value.does != opColumn || i.value.wrap != wrapNone {
		w.put("AS", lexer.Quote(i.name()))
	}
}

func (w *writer) sources(all []*source) {
	for _, s := range all {
		w.put(s.join)
		w.namesAll = w.namesAll || strings.Contains(s.join, "NATURAL") || s.inner != nil
		switch {
		case s.inner != nil:
			w.put("(")
			w.sources(s.inner)
			w.put(")")
		case s.query != nil:
			w.put("(")
			w.query(s.query)
			w.put(")")
		case s.view != nil:
			w.view(s)
		case s.table == nil:
			w.copy(s.name, lexer.Quote(s.name.Unquoted()))
		default:
			w.copy(s.name, lexer.Quote(s.table.Name))
			if arguments := s.passed(); arguments != nil {
				w.put("(")
				w.list(arguments)
				w.put(")")
			}
		}
		if s.alias != nil || s.table != nil || s.view != nil {
			w.put("AS", lexer.Quote(s.calledName()))
		}
		w.clause("ON", s.on)
		if s.using != nil {
			w.put("USING")
			w.names(s.using)
		}
	}
}

// passed returns the arguments that SQLite has to pass to a table.
func (s *source) passed() []*expr {
	switch {
	case !s.table.Takes:
		return nil
	case s.revision != nil:
		return []*expr{s.revision}
	}
	return s.arguments
}

func (w *writer) list(all []*expr) {
	for i, e := range all {
		if i > 0 {
			w.put(",")
		}
		w.expr(e)
	}
}

func (w *writer) order(terms []*term) {
	for i, t := range terms {
		w.put([]string{"ORDER BY", ","}[min(i, 1)])
		if t.bools != nil {
			w.put(string(guardValue), "(")
			w.expr(t.bools)
			w.put(") IS NOT (")
			w.expr(t.bools)
			w.put("),")
		}
		w.expr(t.value)
		if t.collation != "" {
			w.put("COLLATE", t.collation)
		}
		w.put(t.words)
	}
}

func (w *writer) window(win *window) {
	w.put("(")
	if win.base != nil {
		w.put(lexer.Quote(win.base.Unquoted()))
	}
	if win.partition != nil {
		w.put("PARTITION BY")
		w.list(win.partition)
	}
	w.order(win.order)
	for _, t := range win.frame {
		w.copy(t, t.Text)
	}
	w.put(")")
}

// wrappers are the texts before and after an expression, for each wrapping.
var wrappers = [...][2]string{
	wrapExact:   {"( CAST (", "AS TEXT ) COLLATE exact )"},
	wrapJSON:    {"json (", ")"},
	wrapInteger: {"int_whole (", ")"},
	wrapDates:   {"( (", ") COLLATE " + DateCollation + " )"},
}

func (w *writer) expr(e *expr) {
	w.put(wrappers[e.wrap][0])
	w.guarded(e)
	w.put(wrappers[e.wrap][1])
}

// bare writes an expression without its wrapping and guard.
func (w *writer) bare(e *expr) {
	if e.instead != nil {
		e.instead(w)
		return
	}
	switch e.does {
	case opLiteral:
		w.literal(e)
	case opColumn:
		w.column(e)
	case opCall:
		w.call(e)
	case opPostfix:
		w.expr(e.args[0])
		w.copy(e.token, e.word)
	case opExists:
		w.copy(e.token, "EXISTS (")
		w.query(e.query)
		w.put(")")
	case opQuery:
		w.copy(e.token, "(")
		w.query(e.query)
		w.put(")")
	case opList:
		w.copy(e.token, "(")
		w.list(e.args)
		w.put(")")
	case opCollate:
		w.expr(e.args[0])
		w.copy(e.token, "COLLATE "+lexer.Quote(e.word))
	case opCase:
		w.choice(e)
	case opKey:
		w.copy(e.token, lexer.Quote(e.keyOf.calledName())+"."+lexer.Quote(KeyColumn))
	default:
		w.operation(e)
	}
}

// column writes a column, qualified by its source where the bare name would be ambiguous.
func (w *writer) column(e *expr) {
	if e.source == nil {
		for i, t := range e.names {
			if i > 0 {
				w.put(".")
			}
			w.copy(t, t.Text)
			w.named[strings.ToLower(t.Unquoted())] = true
		}
		return
	}
	w.named[strings.ToLower(e.as)] = true
	name := lexer.Quote(e.as)
	if len(e.names) > 1 || e.source.isMain {
		name = lexer.Quote(e.source.calledName()) + "." + name
	}
	w.copy(e.names[0], name)
}

// operation writes operators, as calls of functions where these do the work.
func (w *writer) operation(e *expr) {
	switch {
	case e.as != "":
		w.copy(e.token, e.as+" (")
		w.list(e.args)
		w.put(")")
	case e.does == opKept:
		w.expr(e.args[0])
	case e.does == opCast:
		w.copy(e.token, "CAST (")
		w.expr(e.args[0])
		w.put("AS", lexer.Quote(e.word), ")")
		if k := e.args[0].kind; k.isExact() || k.isCollated() {
			w.put("COLLATE BINARY")
		}
	case e.does == opPrefix:
		w.copy(e.token, e.word)
		w.expr(e.args[0])
	case e.does == opBetween:
		w.expr(e.args[0])
		w.copy(e.token, e.word)
		w.expr(e.args[1])
		w.put("AND")
		w.expr(e.args[2])
	case e.does == opIn:
		w.expr(e.args[0])
		w.copy(e.token, e.word+" (")
		if e.query != nil {
			w.query(e.query)
		} else {
			w.list(e.args[1:])
		}
		w.put(")")
	default:
		w.expr(e.args[0])
		w.copy(e.token, e.word)
		w.expr(e.args[1])
		if len(e.args) > 2 {
			w.put("ESCAPE")
			w.expr(e.args[2])
		}
	}
}

func (w *writer) choice(e *expr) {
	w.copy(e.token, "CASE")
	if e.args[0] != nil {
		w.expr(e.args[0])
	}
	last := len(e.args) - 1
	for i := 1; i < last; i += 2 {
		w.put("WHEN")
		w.expr(e.args[i])
		w.put("THEN")
		w.expr(e.args[i+1])
	}
	w.clause("ELSE", e.args[last])
	w.put("END")
}

func (w *writer) call(e *expr) {
	w.copy(e.token, cmp.Or(e.as, e.token.Text)+" (")
	if e.call.distinct {
		w.put("DISTINCT")
	}
	if e.call.star {
		w.put("*")
	}
	w.list(e.args)
	w.order(e.call.order)
	w.put(")")
	w.filter(e.call.filter)
	if over := e.call.over; over != nil {
		if w.put("OVER"); over.plain {
			w.put(lexer.Quote(over.name.Unquoted()))
		} else {
			w.window(over)
		}
	}
}

func (w *writer) filter(condition *expr) {
	if condition != nil {
		w.put("FILTER ( WHERE")
		w.expr(condition)
		w.put(")")
	}
}
