package dialect

import (
	"cmp"
	"strings"

	"aergo/sql/lexer"
)

// writer builds the text for SQLite from words separated by spaces.
type writer struct {
	text  strings.Builder
	marks []offsetMapping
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

// writeToken writes a word, and records which token of the source it comes from.
func (w *writer) writeToken(t token, word string) {
	w.marks = append(w.marks, offsetMapping{w.text.Len(), t.At})
	w.put(word)
}

func (w *writer) writeQuery(q *query) {
	for i, c := range q.common {
		if i == 0 {
			w.put("WITH RECURSIVE")
		} else {
			w.put(",")
		}
		w.writeToken(c.name, lexer.Quote(c.name.Unquoted()))
		w.writeNames(c.columns)
		w.put("AS", c.hint, "(")
		w.writeQuery(c.query)
		w.put(")")
	}
	for i, p := range q.parts {
		if i > 0 {
			w.put(q.joins[i-1])
		}
		w.writeCore(p)
	}
	w.writeOrderBy(q.order)
	for i, e := range q.limit {
		w.put([]string{"LIMIT", "OFFSET"}[i])
		w.writeExpr(e)
	}
}

func (w *writer) writeNames(names []token) {
	for i, t := range names {
		w.put([]string{"(", ","}[min(i, 1)])
		w.writeToken(t, lexer.Quote(t.Unquoted()))
	}
	if len(names) > 0 {
		w.put(")")
	}
}

func (w *writer) writeCore(p *selectCore) {
	for i, row := range p.values {
		w.put([]string{"VALUES", ","}[min(i, 1)], "(")
		w.writeList(row)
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
		w.writeItem(it)
	}
	if p.from != nil {
		w.put("FROM")
		w.writeSources(p.from)
	}
	w.writeClause("WHERE", p.where)
	if p.group != nil {
		w.put("GROUP BY")
		w.writeList(p.group)
	}
	w.writeClause("HAVING", p.having)
	for i, win := range p.windows {
		w.put([]string{"WINDOW", ","}[min(i, 1)], lexer.Quote(win.name.Unquoted()), "AS")
		w.writeWindow(win)
	}
}

func (w *writer) writeClause(word string, e *expr) {
	if e != nil {
		w.put(word)
		w.writeExpr(e)
	}
}

func (w *writer) writeItem(i *item) {
	switch {
	case i.of != nil:
		w.writeToken(*i.of, lexer.Quote(i.of.Unquoted())+".*")
		return
	case i.star:
		w.put("*")
		return
	}
	w.writeExpr(i.value)
	if i.alias != nil || i.value.op != opColumn || i.value.wrap != nil || i.value.conversion != "" {
		w.put("AS", lexer.Quote(i.name()))
	}
}

func (w *writer) writeSources(all []*source) {
	for _, s := range all {
		w.put(s.join)
		switch {
		case s.inner != nil:
			w.put("(")
			w.writeSources(s.inner)
			w.put(")")
		case s.query != nil:
			w.put("(")
			w.writeQuery(s.query)
			w.put(")")
		case s.view != nil:
			w.writeView(s)
		case s.table == nil:
			w.writeToken(s.name, lexer.Quote(s.name.Unquoted()))
		default:
			w.writeToken(s.name, lexer.Quote(s.table.Name))
			if arguments := s.givenArguments(); s.table.Takes && arguments != nil {
				w.put("(")
				w.writeList(arguments)
				w.put(")")
			}
		}
		if s.alias != nil || s.table != nil || s.view != nil {
			w.put("AS", lexer.Quote(s.visibleName()))
		}
		w.writeClause("ON", s.on)
		if s.using != nil {
			w.put("USING")
			w.writeNames(s.using)
		}
	}
}

func (w *writer) writeList(all []*expr) {
	for i, e := range all {
		if i > 0 {
			w.put(",")
		}
		w.writeExpr(e)
	}
}

func (w *writer) writeOrderBy(terms []*term) {
	for i, t := range terms {
		w.put([]string{"ORDER BY", ","}[min(i, 1)])
		if t.bools != nil {
			w.put(string(guardValue), "(")
			w.writeExpr(t.bools)
			w.put(") IS NOT (")
			w.writeExpr(t.bools)
			w.put("),")
		}
		w.writeExpr(t.value)
		if t.collation != "" {
			w.put("COLLATE", t.collation)
		}
		w.put(t.words)
	}
}

func (w *writer) writeWindow(win *window) {
	isScaled := win.scaled != nil
	if isScaled {
		win = win.scaled
	}

	w.put("(")
	if win.base != nil {
		w.put(lexer.Quote(win.base.Unquoted()))
	}
	if win.partition != nil {
		w.put("PARTITION BY")
		w.writeList(win.partition)
	}
	if isScaled {
		w.put("ORDER BY", RangeFunction, "(", string(guardValue), "(")
		w.writeExpr(win.order[0].value)
		w.put(") )", win.order[0].words)
	} else {
		w.writeOrderBy(win.order)
	}
	for _, t := range win.frame {
		w.writeToken(t, t.Text)
	}
	w.put(")")
}

// writeExpr writes an expression inside its conversion, its [wrapper] and its [guard].
func (w *writer) writeExpr(e *expr) {
	if e.conversion != "" {
		w.put(string(e.conversion), "(")
	}
	if e.wrap != nil {
		w.put(e.wrap.before)
	}
	if e.guard != "" {
		w.put(string(e.guard), "(")
	}
	w.writeBare(e)
	if e.guard != "" {
		w.put(")")
	}
	if e.wrap != nil {
		w.put(e.wrap.after)
	}
	if e.conversion != "" {
		w.put(")")
	}
}

// writeBare writes an expression without the SQL that may surround it.
func (w *writer) writeBare(e *expr) {
	switch e.op {
	case opLiteral:
		w.writeToken(e.token, cmp.Or(e.as, e.token.Text))
	case opColumn:
		w.writeColumn(e)
	case opCall:
		w.writeCall(e)
	case opPostfix:
		w.writeExpr(e.args[0])
		w.writeToken(e.token, e.word)
	case opExists:
		w.writeToken(e.token, "EXISTS (")
		w.writeQuery(e.query)
		w.put(")")
	case opQuery:
		w.writeToken(e.token, "(")
		w.writeConverted(e.query)
		w.put(")")
	case opList:
		w.writeToken(e.token, "(")
		w.writeList(e.args)
		w.put(")")
	case opCollate:
		w.writeExpr(e.args[0])
		w.writeToken(e.token, "COLLATE "+lexer.Quote(e.word))
	case opCase:
		w.writeCase(e)
	default:
		w.writeOperation(e)
	}
}

// writeColumn writes a column, qualified by its source where the bare name would be ambiguous.
func (w *writer) writeColumn(e *expr) {
	if e.source == nil {
		for i, t := range e.names {
			if i > 0 {
				w.put(".")
			}
			w.writeToken(t, t.Text)
		}
		return
	}
	name := lexer.Quote(e.as)
	if len(e.names) > 1 {
		name = lexer.Quote(e.source.visibleName()) + "." + name
	}
	w.writeToken(e.names[0], name)
}

// writeOperation writes an operator, or a call of the function that replaces it.
func (w *writer) writeOperation(e *expr) {
	switch {
	case e.as != "":
		w.writeToken(e.token, e.as+" (")
		w.writeList(e.args)
		w.put(")")
	case e.op == opCast:
		w.writeToken(e.token, "CAST (")
		w.writeExpr(e.args[0])
		w.put("AS", lexer.Quote(e.word), ")")
		if k := e.args[0].kind; k.isExact() || k.isCollated() {
			w.put("COLLATE BINARY")
		}
	case e.op == opPrefix:
		w.writeToken(e.token, e.word)
		w.writeExpr(e.args[0])
	case e.op == opBetween:
		w.writeExpr(e.args[0])
		w.writeToken(e.token, e.word)
		w.writeExpr(e.args[1])
		w.put("AND")
		w.writeExpr(e.args[2])
	case e.op == opIn:
		w.writeExpr(e.args[0])
		w.writeToken(e.token, e.word+" (")
		if e.query != nil {
			w.writeConverted(e.query)
		} else {
			w.writeList(e.args[1:])
		}
		w.put(")")
	default:
		w.writeExpr(e.args[0])
		w.writeToken(e.token, e.word)
		w.writeExpr(e.args[1])
		if len(e.args) > 2 {
			w.put("ESCAPE")
			w.writeExpr(e.args[2])
		}
	}
}

func (w *writer) writeCase(e *expr) {
	w.writeToken(e.token, "CASE")
	if e.args[0] != nil {
		w.writeExpr(e.args[0])
	}
	last := len(e.args) - 1
	for i := 1; i < last; i += 2 {
		w.put("WHEN")
		w.writeExpr(e.args[i])
		w.put("THEN")
		w.writeExpr(e.args[i+1])
	}
	w.writeClause("ELSE", e.args[last])
	w.put("END")
}

func (w *writer) writeCall(e *expr) {
	if e.names != nil {
		w.writeRoutine(e)
		return
	}
	w.writeToken(e.token, cmp.Or(e.as, e.token.Text)+" (")
	if e.call.distinct {
		w.put("DISTINCT")
	}
	if e.call.star {
		w.put("*")
	}
	w.writeList(e.args)
	w.writeOrderBy(e.call.order)
	w.put(")")
	if e.call.filter != nil {
		w.put("FILTER ( WHERE")
		w.writeExpr(e.call.filter)
		w.put(")")
	}
	if over := e.call.over; over != nil {
		w.put("OVER")
		if over.plain {
			w.put(lexer.Quote(over.name.Unquoted()))
		} else {
			w.writeWindow(over)
		}
	}
}
