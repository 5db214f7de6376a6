package dialect

import (
	"slices"
	"strconv"
	"strings"

	"aergo/table/decimal"
	"aergo/table/value"
)

// An exception, such as n/a among prices, travels through SQLite as a text with a mark that no value has. It
// keeps the mark while it is only handed on, to a result or to another query. Wherever it is used, one of two
// functions stands around it. Statements about columns without exceptions are written without any of this.

// guard is the function around an expression that may be an exception.
type guard string

const (
	guardValue guard = "known" // NULL in its place, which is counted
	guardText  guard = "shown" // its text
)

// guardOperands decides how an expression treats exceptions among its operands, and whether it may be one
// itself.
func (e *expr) guardOperands() {
	if e.does == opQuery && len(e.query.columns) == 1 {
		e.odd = e.query.columns[0].Odd
	}
	for i, a := range e.args {
		switch {
		case a == nil || !a.odd:
		case e.passesThrough(i):
			e.odd = true
		case e.readsText():
			a.guard = guardText
		case e.looksForText(a):
			a.guardBy(guardText)
		default:
			a.guardBy(guardValue)
		}
	}
	if e.does == opKept && e.args[0].ignoresExceptions(e.args[1]) {
		e.as = "or_exception"
	}
}

// guardBy puts a function around an expression if it may be an exception, and keeps how its values compare.
func (e *expr) guardBy(g guard) {
	if e == nil || !e.odd {
		return
	}
	if e.guard = g; e.wrap == wrapNone {
		e.setResultKind(e.kind)
	}
}

// passesThrough reports whether an expression may return an operand unchanged.
func (e *expr) passesThrough(operand int) bool {
	last := len(e.args) - 1
	switch e.does {
	case opKept:
		return true
	case opList:
		return last == 0
	case opCase:
		return operand > 0 && (operand%2 == 0 || operand == last)
	case opCall:
		switch e.word {
		case "coalesce", "ifnull":
			return true
		case "iif", "if":
			return operand%2 == 1 || operand == last
		case "lag", "lead", "first_value", "last_value", "nth_value":
			return operand != 1
		}
	}
	return false
}

// readsText reports whether an expression treats its operands as texts.
func (e *expr) readsText() bool {
	switch e.does {
	case opPostfix:
		return true
	case opInfix:
		return e.word == "||" || strings.HasSuffix(e.word, "like") || strings.HasSuffix(e.word, "glob")
	case opCast:
		return e.as == "" && (e.kind == Text || e.kind == Bytes)
	case opCall:
		switch e.word {
		case "length", "octet_length", "instr", "unicode", "like", "glob", "typeof", "matches", "match_rank":
			return true
		case "date", "time", "datetime", "strftime", "timediff", "printf", "format":
			return false
		}
		return results[e.word] == Text
	}
	return false
}

// looksForText reports whether an expression compares an operand for equality with a text that is not a value
// of its kind, as price = 'n/a' does. IS counts too, since it has an answer for every pair.
func (e *expr) looksForText(operand *expr) bool {
	switch {
	case e.does == opInfix && strings.HasPrefix(e.word, "is"):
		return e.args[1].does != opLiteral || e.args[1].kind != Bool
	case e.does == opInfix && !slices.Contains([]string{"=", "==", "!=", "<>"}, e.word):
		return false
	case e.does == opCase && operand != e.args[0]:
		return false
	case e.does != opInfix && e.does != opIn && e.does != opCase && (e.does != opCall || e.word != "nullif"):
		return false
	}
	return slices.ContainsFunc(e.args, func(other *expr) bool {
		if !other.isString() {
			return false
		}
		text := []byte(other.token.Unquoted())
		_, isNumber := decimal.Parse(text)
		_, _, isDate := value.ParseDate(text)
		return operand.kind.isDate() && !isDate || !operand.kind.isDate() && !isNumber
	})
}

// ignoresExceptions reports whether an expression treats the exceptions of a column as NULL.
func (e *expr) ignoresExceptions(column *expr) bool {
	if e == nil {
		return false
	}
	if e.guard == guardValue && e.mentions(column) {
		return true
	}
	return slices.ContainsFunc(e.args, func(a *expr) bool { return a.ignoresExceptions(column) })
}

func (e *expr) mentions(column *expr) bool {
	if e == nil {
		return false
	}
	if e.does == opColumn {
		return e.source == column.source && e.as == column.as
	}
	return slices.ContainsFunc(e.args, func(a *expr) bool { return a.mentions(column) })
}

// sortLast gives a term the collation that sorts exceptions after all values, in either direction. Unlike a
// function, a collation also works for terms that are the name or number of a result column.
func (t *term) sortLast(results []Column) {
	by := Column{Kind: t.value.kind, Odd: t.value.odd}
	if i := t.resultIndex(results); i >= 0 {
		by = results[i]
	}
	if t.collation = ""; !by.Odd {
		return
	}
	if t.collation = "exact"; by.Kind.isDate() {
		t.collation = DateCollation
	}
	if strings.Contains(strings.ToUpper(t.words), "DESC") {
		t.collation += "_desc"
	} else {
		t.collation += "_asc"
	}
}

// resultIndex returns the result that a term means by its name or number, or -1.
func (t *term) resultIndex(results []Column) int {
	switch e := t.value; {
	case e.does == opLiteral && e.kind == Integer && e.parameter == nil:
		if n, err := strconv.Atoi(e.token.Text); err == nil && n >= 1 && n <= len(results) {
			return n - 1
		}
	case e.does == opColumn && len(e.names) == 1:
		return slices.IndexFunc(results, func(c Column) bool { return strings.EqualFold(c.Name, e.names[0].Unquoted()) })
	}
	return -1
}

// findBools finds the expression that a term of a single SELECT sorts by, if that is a bool with
// exceptions.
func (t *term) findBools(p *selectCore, results []Column) {
	by := t.value
	if i := t.resultIndex(results); i >= 0 && len(p.items) == len(results) && !p.items[i].star {
		by = p.items[i].value
	}
	if t.bools = nil; by.odd && by.kind == Bool {
		t.bools = by
	}
}

// writeGuarded writes an expression with the function around it that deals with exceptions.
func (w *writer) writeGuarded(e *expr) {
	if e.guard == "" {
		w.writeBare(e)
		return
	}
	w.put(string(e.guard), "(")
	w.writeBare(e)
	w.put(")")
}
