package dialect

import (
	"slices"
	"strings"
	"unicode"

	"aergo/table/value"
)

// DateCollation is the collation that compares ISO 8601 texts as points in time.
const DateCollation = "dates"

// isDate reports whether values of a kind are compared as dates.
func (k Kind) isDate() bool { return k >= Date && k <= Dated }

// isCollated reports whether dates of kind k need their SQLite collation even when they are compared with
// other dates of that kind.
func (k Kind) isCollated() bool { return k == TimestampZ || k == Dated }

// makeDatesComparable makes values compare as dates if one of them is a date.
func makeDatesComparable(all ...*expr) {
	if !slices.ContainsFunc(all, func(e *expr) bool { return e != nil && e.kind.isDate() }) {
		return
	}
	for i, e := range all {
		if e != nil && (i == 0 || e.kind.isDate()) { // SQLite's IN uses only the collation of its left side
			e.collateAsDate()
		}
	}
}

// collateAsDate gives an expression the date collation, unless it already has a COLLATE clause or e.wrap is
// already set.
func (e *expr) collateAsDate() {
	if e.wrap == nil && e.op != opCollate {
		e.wrap = &wrapDates
	}
}

// checkDates refuses a comparison of a date with a text such as '01.03.2024', since the result
// would be meaningless. A prefix such as '2024-03' is allowed, and sorts before all dates that begin with it.
// A test for equality may name an exception, if the column has any or the text is a word.
func (r *resolver) checkDates(e *expr) {
	isOrdering := e.op == opBetween || e.op == opInfix && levelOf(e.word) == levelCompare
	if !isOrdering && e.op != opIn && (e.op != opInfix || !slices.Contains([]string{"=", "==", "!=", "<>"}, e.word)) {
		return
	}
	at := slices.IndexFunc(e.args, func(a *expr) bool { return a.kind.isDate() && a.kind != Dated })
	if at < 0 {
		return
	}
	shape, example := "0001-01-01 00:00:00", "'2026-01-31' or '2026-01-31 14:30'"
	if e.args[at].kind == Time {
		shape, example = "00:00:00", "'09:30'"
	}
	for _, a := range e.args {
		if !a.isString() {
			continue
		}
		text := a.token.Unquoted()
		isMeantAsDate := isOrdering || !e.args[at].odd && strings.IndexFunc(text, unicode.IsDigit) == 0
		if _, _, isDate := value.ParseDate([]byte(text)); isMeantAsDate && !isDate && !beginsLike(text, shape) {
			check(ErrorAt(r.source, a.token.At, "write it in ISO 8601: "+example, "%.40s is not a date or time", a.token.Text).Because(BadDate))
		}
	}
}

// beginsLike reports whether text has digits and separators where the example has, as far as both go, and
// does not end within a number.
func beginsLike(text, example string) bool {
	isDigit := func(c byte) bool { return '0' <= c && c <= '9' }
	for i := range min(len(text), len(example)) {
		c, want := text[i], example[i]
		fits := c == want || isDigit(c) && isDigit(want) || c == 'T' && want == ' '
		if !fits {
			return false
		}
	}
	n := len(text)
	return n == 0 || n >= len(example) || !isDigit(example[n-1]) || !isDigit(example[n])
}

// kindOfCalendar returns the result kind of a function that computes with dates as Postgres does.
func (e *expr) kindOfCalendar() Kind {
	switch e.word {
	case "as_date":
		return Date
	case "as_time":
		return Time
	case "as_timestamp":
		return Timestamp
	case "as_timestamptz", "to_timestamp":
		return TimestampZ
	case "to_char":
		return Text
	case "date_part":
		return Number
	}

	at := slices.IndexFunc(e.args, func(a *expr) bool { return a.kind.isDate() })
	if at < 0 {
		return Dated
	}
	switch kind := e.args[at].kind; {
	case e.word == "timezone" && kind == Timestamp:
		return TimestampZ
	case kind == Date, e.word == "timezone" && kind != Dated:
		return Timestamp
	default:
		return kind
	}
}
