package dialect

import (
	"slices"
	"strings"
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
	if e.wrap == wrapNone && e.op != opCollate {
		e.wrap = wrapDates
	}
}

// checkDates refuses an ordering comparison of a date with a text such as '01.03.2024', since the result
// would be meaningless. A prefix such as '2024-03' is allowed, and sorts before all dates that begin with it.
func (r *resolver) checkDates(e *expr) {
	if e.op != opBetween && (e.op != opInfix || levelOf(e.word) != levelCompare) {
		return
	}
	at := slices.IndexFunc(e.args, func(a *expr) bool { return a.kind.isDate() && a.kind != Dated })
	if at < 0 {
		return
	}
	digits, next, example := 4, "-", "'2026-01-31' or '2026-01-31 14:30'"
	if e.args[at].kind == Time {
		digits, next, example = 2, ":", "'09:30'"
	}
	for _, a := range e.args {
		if !a.isString() {
			continue
		}
		text := a.token.Unquoted()
		rest := strings.TrimLeft(text, "0123456789")
		if text != "" && (len(text)-len(rest) != digits || rest != "" && !strings.HasPrefix(rest, next)) {
			r.refuse(a.token, "write it in ISO 8601: "+example, "%.40s is not a date or time", a.token.Text)
		}
	}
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
