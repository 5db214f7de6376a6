// Package statements generates random SQL that means the same to aergo and to plain SQLite, for tests that
// compare the two.
//
// There are two tables, t and u, with the columns id, a, b and c (integers), d (multiples of 0.25, which
// floats represent exactly) and s (text). Known differences are avoided: integer division, remainders of
// decimals, and LIMIT on unordered rows.
package statements

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// Columns is the column list of both tables, for CREATE TABLE.
const Columns = "id INTEGER PRIMARY KEY, a INTEGER, b INTEGER, c INTEGER, d DECIMAL, s TEXT"

// Writer generates random statements.
type Writer struct {
	*rand.Rand
	tables []string // the table names and aliases in scope
}

// Row returns the comma-separated values of a random row with the given id.
func (w *Writer) Row(id int) string {
	cells := []string{strconv.Itoa(id)}
	for range 3 {
		cells = append(cells, w.orNull(strconv.Itoa(w.IntN(12)-4)))
	}
	return strings.Join(append(cells, w.orNull(w.quarter()), w.orNull(w.word())), ", ")
}

func (w *Writer) orNull(value string) string {
	if w.IntN(8) == 0 {
		return "NULL"
	}
	return value
}

func (w *Writer) quarter() string {
	return fmt.Sprintf("%d.%s", w.IntN(9), w.oneOf("00", "25", "5", "75"))
}
func (w *Writer) word() string {
	return "'" + w.oneOf("", "a", "A", "ab", "b", "ba", "é", "x y", "%", "10", "9") + "'"
}

func (w *Writer) oneOf(of ...string) string { return of[w.IntN(len(of))] }

func (w *Writer) column(names ...string) string {
	return w.oneOf(w.tables...) + "." + w.oneOf(names...)
}

// integer returns an integer expression, nested at most depth deep.
func (w *Writer) integer(depth int) string {
	if depth == 0 || w.IntN(3) == 0 {
		if w.IntN(4) == 0 {
			return strconv.Itoa(w.IntN(20) - 5)
		}
		return w.column("id", "a", "b", "c")
	}
	a, b := w.integer(depth-1), w.integer(depth-1)
	do := w.IntN(12)
	switch do {
	case 0:
		return "coalesce(" + a + ", " + b + ")"
	case 1:
		return "CASE WHEN " + w.condition(depth-1) + " THEN " + a + " ELSE " + b + " END"
	case 2:
		return "abs(" + a + ")"
	case 3:
		return w.oneOf("max(", "min(") + a + ", " + b + ")"
	case 4:
		return "-" + w.column("a", "b")
	case 5:
		return "(SELECT " + w.oneOf("max", "min", "count", "sum") + "(q.a) FROM u q WHERE q.b = " + a + ")"
	case 6:
		return "length(" + w.text(depth-1) + ")"
	case 7:
		return "nullif(" + a + ", " + b + ")"
	}
	return "(" + a + " " + w.oneOf("+", "-", "*", "%", "+", "-", "&", "|") + " " + b + ")"
}

// decimal returns a decimal expression whose value floats represent exactly.
func (w *Writer) decimal(depth int) string {
	if depth == 0 || w.IntN(3) == 0 {
		if w.IntN(4) == 0 {
			return w.quarter()
		}
		return w.column("d")
	}
	switch a, b := w.decimal(depth-1), w.decimal(depth-1); w.IntN(7) {
	case 0:
		return "coalesce(" + a + ", " + w.integer(0) + ")"
	case 1:
		return "CASE WHEN " + w.condition(depth-1) + " THEN " + a + " ELSE " + b + " END"
	case 2:
		return w.oneOf("max(", "min(") + a + ", " + b + ")"
	case 3:
		return "abs(" + a + ")"
	case 4:
		return "(" + a + w.oneOf(" + ", " - ", " * ") + w.integer(0) + ")"
	default:
		return "(" + a + w.oneOf(" + ", " - ", " * ") + b + ")"
	}
}

// text returns a text expression.
func (w *Writer) text(depth int) string {
	if depth == 0 || w.IntN(2) == 0 {
		if w.IntN(4) == 0 {
			return w.word()
		}
		return w.column("s")
	}
	switch a, b := w.text(depth-1), w.text(depth-1); w.IntN(6) {
	case 0:
		return "coalesce(" + a + ", " + b + ")"
	case 1:
		return w.oneOf("upper(", "lower(", "trim(") + a + ")"
	case 2:
		return "substr(" + a + ", " + w.oneOf("1", "2", "-1") + ", 1)"
	case 3:
		return "replace(" + a + ", 'a', " + b + ")"
	case 4:
		return "CASE " + a + " WHEN " + b + " THEN 'same' ELSE " + b + " END"
	default:
		return "(" + a + " || " + b + ")"
	}
}

// value returns an expression of any type.
func (w *Writer) value(depth int) string {
	switch w.IntN(6) {
	case 0:
		return w.text(depth)
	case 1, 2:
		return w.decimal(depth)
	}
	return w.integer(depth)
}

func (w *Writer) condition(depth int) string {
	if depth > 0 && w.IntN(3) == 0 {
		return "(" + w.condition(depth-1) + w.oneOf(" AND ", " OR ", " AND NOT ") + w.condition(depth-1) + ")"
	}
	a := w.integer(depth)
	do := w.IntN(13)
	switch do {
	case 0:
		return w.value(depth) + w.oneOf(" IS NULL", " IS NOT NULL", " NOTNULL")
	case 1:
		return a + w.oneOf(" IN (", " NOT IN (") + w.integer(0) + ", 3, " + w.integer(0) + ")"
	case 2:
		return a + " BETWEEN " + w.integer(0) + " AND " + w.integer(0)
	case 3:
		return a + w.oneOf(" IN ", " NOT IN ") + "(SELECT q.c FROM u q WHERE q.id < " + w.integer(0) + ")"
	case 4, 5:
		return w.column("id") + w.oneOf(" = ", " < ", " > ", " <= ", " >= ") + w.integer(0)
	case 6:
		return w.text(depth) + w.oneOf(" = ", " <> ", " < ", " >= ", " IS ", " IS NOT ") + w.text(0)
	case 7:
		return w.text(0) + w.oneOf(" LIKE ", " NOT LIKE ", " GLOB ") + w.oneOf("'a%'", "'%b'", "'_'", "'*a*'", "'A'")
	case 8:
		return w.decimal(depth) + w.oneOf(" = ", " <> ", " < ", " >= ", " IS ") + w.oneOf(w.decimal(0), w.integer(0))
	case 9:
		return w.decimal(0) + " IN (" + w.quarter() + ", 2, " + w.decimal(0) + ")"
	case 10:
		return "EXISTS (SELECT 1 FROM u q WHERE q.a = " + a + w.oneOf("", " AND q.id > 3") + ")"
	}
	return a + w.oneOf(" = ", " <> ", " < ", " >= ", " IS ") + w.integer(depth)
}

// Query returns a SELECT statement, nested at most depth deep. Callers must not rely on the order of its
// rows.
func (w *Writer) Query(depth int) string {
	outer := w.tables
	defer func() { w.tables = outer }()
	from := w.from(depth)
	where := ""
	if w.IntN(4) > 0 {
		where = " WHERE " + w.condition(depth)
	}
	switch w.IntN(9) {
	case 0:
		return "SELECT count(*) FROM " + from + where
	case 1:
		by := w.oneOf(w.integer(1), w.text(1), w.column("d"))
		return "SELECT " + by + ", count(*), sum(" + w.integer(1) + "), min(" + w.value(0) +
			"), total(" + w.decimal(0) + ") FROM " + from + where + " GROUP BY " + by +
			w.oneOf("", " HAVING count(*) > 1")
	case 2:
		return "SELECT " + w.integer(1) + " FROM " + from + where + w.oneOf(" UNION ", " UNION ALL ", " EXCEPT ", " INTERSECT ") +
			"SELECT b FROM u"
	case 3:
		return "SELECT " + w.column("a", "s") + ", sum(" + w.column("a",
			"b", "d") + ") OVER (PARTITION BY " + w.column("a", "c", "s") + ") FROM " + from + where
	case 4:
		return "SELECT id, lag(a) OVER (ORDER BY id), rank() OVER (ORDER BY " + w.oneOf("a",
			"d", "s") + "), sum(d) OVER (ORDER BY id ROWS 2 PRECEDING) FROM " + w.oneOf("t", "u")
	case 5:
		return "WITH x AS (SELECT id, a, b, c, d, s FROM " + w.oneOf("t",
			"u") + " WHERE id < " + strconv.Itoa(w.IntN(40)) + ") SELECT count(*), max(x.d), count(DISTINCT x.s) FROM x JOIN t ON " +
			w.oneOf("t.id = x.a", "t.a = x.id", "t.s = x.s", "t.d = x.d")
	case 6:
		return "SELECT id, " + w.oneOf("a", "d", "s") + " AS v FROM " + w.oneOf("t", "u") + " ORDER BY " + w.oneOf("v",
			"v DESC", "-a", "d * 2") + ", id" + w.oneOf("", " DESC") + " LIMIT 7" + w.oneOf("", " OFFSET 3")
	}
	return "SELECT " + w.oneOf("", "DISTINCT ") + w.value(depth) + " AS v, " + w.value(1) + " FROM " + from + where + w.oneOf("",
		" ORDER BY 1, 2", " ORDER BY v DESC, 2 LIMIT 5")
}

// from returns the tables of a FROM clause, and brings their names into scope.
func (w *Writer) from(depth int) string {
	w.tables = []string{"t"}
	switch w.IntN(6) {
	case 0:
		w.tables = []string{"t", "u"}
		return "t" + w.oneOf(" JOIN ", " LEFT JOIN ") + "u ON " + w.oneOf("t.a = u.id",
			"t.id = u.id", "t.b = u.b AND u.id > 3", "t.d = u.d", "t.s = u.s")
	case 1:
		if depth > 0 {
			w.tables = []string{"x"}
			return "(SELECT id, a + 1 AS a, " + w.oneOf("b", "b * 2", "-b") + " AS b, c, d, s FROM " + w.oneOf("t", "u") + ") AS x"
		}
	case 2:
		w.tables = []string{"u"}
		return "u"
	}
	return "t"
}
