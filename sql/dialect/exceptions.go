package dialect

import (
	"slices"
	"strconv"
	"strings"

	"aergo/table/decimal"
	"aergo/table/value"
)

// An exception is a text in a column of another type, such as n/a among prices. It travels through SQLite as
// a text with a marker that no ordinary value has. It keeps the marker while it is only passed through, to a
// result or to another query. Wherever it is used as an operand, it is wrapped in one of two SQL functions,
// guardText or guardValue. Statements about columns without exceptions need no guards.

// guard is the name of the SQL function that wraps an operand whose value may not fit its column's type (an
// exception).
type guard string

const (
	guardValue guard = "known" // replaces an exception by NULL, and counts it
	guardText  guard = "shown" // replaces an exception by its text
)

// guardOperands chooses a wrapping SQL function ([guard]) for each operand of e whose value may not fit its
// column's type. It also determines whether e itself may yield such a value.
func (e *expr) guardOperands() {
	if e.op == opQuery && len(e.query.columns) == 1 {
		e.odd = e.query.columns[0].Odd
	}
	for i, a := range e.args {
		switch {
		case a == nil || !a.odd:
		case e.passesThrough(i):
			e.odd = true
		case e.readsText():
			a.guard = guardText
		case e.comparesWithText(a):
			a.guardBy(guardText)
		default:
			a.guardBy(guardValue)
		}
	}
}

// guardBy wraps e in the SQL function g if the value of e may not fit its column's type. It preserves e's
// collation.
func (e *expr) guardBy(g guard) {
	if e == nil || !e.odd {
		return
	}
	e.guard = g
	if e.wrap == nil {
		e.setResultKind(e.kind)
	}
}

// passesThrough reports whether an expression may return an operand unchanged.
func (e *expr) passesThrough(operand int) bool {
	last := len(e.args) - 1
	switch e.op {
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
	switch e.op {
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
		return resultKinds[e.word] == Text
	}
	return false
}

// comparesWithText reports whether e compares operand for equality with a text that is not a valid value of
// the operand's kind, as price = 'n/a' does. IS counts too, since it is defined for every pair of values.
func (e *expr) comparesWithText(operand *expr) bool {
	switch {
	case e.op == opInfix && strings.HasPrefix(e.word, "is"):
		return e.args[1].op != opLiteral || e.args[1].kind != Bool || e.args[1].isString()
	case e.op == opInfix && !slices.Contains([]string{"=", "==", "!=", "<>"}, e.word):
		return false
	case e.op == opCase && operand != e.args[0]:
		return false
	case e.op != opInfix && e.op != opIn && e.op != opCase && (e.op != opCall || e.word != "nullif"):
		return false
	}
	return slices.ContainsFunc(e.args, func(other *expr) bool {
		if !other.isString() || operand.kind == Bool && other.isQuotedTruth() {
			return false
		}
		text := []byte(other.token.Unquoted())
		_, isNumber := decimal.Parse(text)
		_, _, isDate := value.ParseDate(text)
		return operand.kind.isDate() && !isDate || !operand.kind.isDate() && !isNumber
	})
}

// sortLast gives a term of ORDER BY the collation that sorts exceptions, the values that do not fit their
// column's type, after all other values in either direction. Unlike a function, a collation also works for
// terms that are the name or number of a result column.
func (t *term) sortLast(results []Column) {
	by := Column{Kind: t.value.kind, Odd: t.value.odd}
	if i := t.resultIndex(results); i >= 0 {
		by = results[i]
	}
	t.collation = ""
	if !by.Odd {
		return
	}
	t.collation = "exact"
	if by.Kind.isDate() {
		t.collation = DateCollation
	}
	if strings.Contains(strings.ToUpper(t.words), "DESC") {
		t.collation += "_desc"
	} else {
		t.collation += "_asc"
	}
}

// resultIndex returns the index of the result column that the ORDER BY term t refers to by name or number, or
// -1.
func (t *term) resultIndex(results []Column) int {
	switch e := t.value; {
	case e.op == opLiteral && e.kind == Integer:
		if n, err := strconv.Atoi(e.token.Text); err == nil && n >= 1 && n <= len(results) {
			return n - 1
		}
	case e.op == opColumn && len(e.names) == 1:
		return slices.IndexFunc(results, func(c Column) bool { return strings.EqualFold(c.Name, e.names[0].Unquoted()) })
	}
	return -1
}

// findBools sets t.bools to the expression by which the ORDER BY term t of a simple SELECT sorts. It does so
// only if that expression is of boolean type but may yield a value that is not a boolean (an exception).
func (t *term) findBools(p *selectCore, results []Column) {
	by := t.value
	if i := t.resultIndex(results); i >= 0 && len(p.items) == len(results) && !p.items[i].star {
		by = p.items[i].value
	}
	t.bools = nil
	if by.odd && by.kind == Bool {
		t.bools = by
	}
}
