// Package statements writes random SQL that means the same to aergo and to a plain SQLite, for tests that
// compare the two.
//
// There are two tables, t and u, of the columns id, a, b, c (integers), d (quarters, which floats have
// exactly) and s (texts). What is known to differ is left out: the division of integers, remainders of
// decimals, and rows in no order with a limit.
package statements

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// Columns are those of both tables, as CREATE TABLE has them.
const Columns = "id INTEGER PRIMARY KEY, a INTEGER, b INTEGER, c INTEGER, d DECIMAL, s TEXT"

// Writer writes statements.
type Writer struct {
	*rand.Rand
	tables []string // by which names columns can be called
	flat   bool     // there are no queries in expressions
}

// Row returns the values of a random row behind its id.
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
	return fmt.Sprintf("%d.%s", w.IntN(9), w.one("00", "25", "5", "75"))
}
func (w *Writer) word() string {
	return "'" + w.one("", "a", "A", "ab", "b", "ba", "é", "x y", "%", "10", "9") + "'"
}

func (w *Writer) one(of ...string) string { return of[w.IntN(len(of))] }

func (w *Writer) column(names ...string) string { return w.one(w.tables...) + "." + w.one(names...) }

// integer writes an expression of integers; depth bounds it.
func (w *Writer) integer(depth int) string {
	if depth == 0 || w.IntN(3) == 0 {
		if w.IntN(4) == 0 {
			return strconv.Itoa(w.IntN(20) - 5)
		}
		return w.column("id", "a", "b", "c")
	}
	a, b := w.integer(depth-1), w.integer(depth-1)
	do := w.IntN(12)
	if w.flat && do == 5 {
		do = 0
	}
	switch do {
	case 0:
		return "coalesce(" + a + ", " + b + ")"
	case 1:
		return "CASE WHEN " + w.condition(depth-1) + " THEN " + a + " ELSE " + b + " END"
	case 2:
		return "abs(" + a + ")"
	case 3:
		return w.one("max(", "min(") + a + ", " + b + ")"
	case 4:
		return "-" + w.column("a", "b")
	case 5:
		return "(SELECT " + w.one("max", "min", "count", "sum") + "(q.a) FROM u q WHERE q.b = " + a + ")"
	case 6:
		return "length(" + w.text(depth-1) + ")"
	case 7:
		return "nullif(" + a + ", " + b + ")"
	}
	return "(" + a + " " + w.one("+", "-", "*", "%", "+", "-", "&", "|") + " " + b + ")"
}

// decimal writes an expression of quarters and what they are multiplied to.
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
		return w.one("max(", "min(") + a + ", " + b + ")"
	case 3:
		return "abs(" + a + ")"
	case 4:
		return "(" + a + w.one(" + ", " - ", " * ") + w.integer(0) + ")"
	default:
		return "(" + a + w.one(" + ", " - ", " * ") + b + ")"
	}
}

// text writes an expression of texts.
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
		return w.one("upper(", "lower(", "trim(") + a + ")"
	case 2:
		return "substr(" + a + ", " + w.one("1", "2", "-1") + ", 1)"
	case 3:
		return "replace(" + a + ", 'a', " + b + ")"
	case 4:
		return "CASE " + a + " WHEN " + b + " THEN 'same' ELSE " + b + " END"
	default:
		return "(" + a + " || " + b + ")"
	}
}

// value writes an expression of any kind.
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
		return "(" + w.condition(depth-1) + w.one(" AND ", " OR ", " AND NOT ") + w.condition(depth-1) + ")"
	}
	a := w.integer(depth)
	do := w.IntN(13)
	if w.flat && (do == 3 || do == 10) {
		do = 0
	}
	switch do {
	case 0:
		return w.value(depth) + w.one(" IS NULL", " IS NOT NULL", " NOTNULL")
	case 1:
		return a + w.one(" IN (", " NOT IN (") + w.integer(0) + ", 3, " + w.integer(0) + ")"
	case 2:
		return a + " BETWEEN " + w.integer(0) + " AND " + w.integer(0)
	case 3:
		return a + w.one(" IN ", " NOT IN ") + "(SELECT q.c FROM u q WHERE q.id < " + w.integer(0) + ")"
	case 4, 5:
		return w.column("id") + w.one(" = ", " < ", " > ", " <= ", " >= ") + w.integer(0)
	case 6:
		return w.text(depth) + w.one(" = ", " <> ", " < ", " >= ", " IS ", " IS NOT ") + w.text(0)
	case 7:
		return w.text(0) + w.one(" LIKE ", " NOT LIKE ", " GLOB ") + w.one("'a%'", "'%b'", "'_'", "'*a*'", "'A'")
	case 8:
		return w.decimal(depth) + w.one(" = ", " <> ", " < ", " >= ", " IS ") + w.one(w.decimal(0), w.integer(0))
	case 9:
		return w.decimal(0) + " IN (" + w.quarter() + ", 2, " + w.decimal(0) + ")"
	case 10:
		return "EXISTS (SELECT 1 FROM u q WHERE q.a = " + a + w.one("", " AND q.id > 3") + ")"
	}
	return a + w.one(" = ", " <> ", " < ", " >= ", " IS ") + w.integer(depth)
}

// Query writes a SELECT; depth bounds it. Its rows come in any order unless they are all told.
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
		by := w.one(w.integer(1), w.text(1), w.column("d"))
		return "SELECT " + by + ", count(*), sum(" + w.integer(1) + "), min(" + w.value(0) +
			"), total(" + w.decimal(0) + ") FROM " + from + where + " GROUP BY " + by +
			w.one("", " HAVING count(*) > 1")
	case 2:
		return "SELECT " + w.integer(1) + " FROM " + from + where + w.one(" UNION ", " UNION ALL ", " EXCEPT ", " INTERSECT ") + "SELECT b FROM u"
	case 3:
		return "SELECT " + w.column("a", "s") + ", sum(" + w.column("a",
			"b", "d") + ") OVER (PARTITION BY " + w.column("a", "c", "s") + ") FROM " + from + where
	case 4:
		return "SELECT id, lag(a) OVER (ORDER BY id), rank() OVER (ORDER BY " + w.one("a",
			"d", "s") + "), sum(d) OVER (ORDER BY id ROWS 2 PRECEDING) FROM " + w.one("t", "u")
	case 5:
		return "WITH x AS (SELECT id, a, b, c, d, s FROM " + w.one("t",
			"u") + " WHERE id < " + strconv.Itoa(w.IntN(40)) + ") SELECT count(*), max(x.d), count(DISTINCT x.s) FROM x JOIN t ON " +
			w.one("t.id = x.a", "t.a = x.id", "t.s = x.s", "t.d = x.d")
	case 6:
		return "SELECT id, " + w.one("a", "d", "s") + " AS v FROM " + w.one("t", "u") + " ORDER BY " + w.one("v",
			"v DESC", "-a", "d * 2") + ", id" + w.one("", " DESC") + " LIMIT 7" + w.one("", " OFFSET 3")
	}
	return "SELECT " + w.one("", "DISTINCT ") + w.value(depth) + " AS v, " + w.value(1) + " FROM " + from + where + w.one("",
		" ORDER BY 1, 2", " ORDER BY v DESC, 2 LIMIT 5")
}

// from writes what stands behind FROM, and settles by which names its columns can be called.
func (w *Writer) from(depth int) string {
	w.tables = []string{"t"}
	switch w.IntN(6) {
	case 0:
		w.tables = []string{"t", "u"}
		return "t" + w.one(" JOIN ", " LEFT JOIN ") + "u ON " + w.one("t.a = u.id",
			"t.id = u.id", "t.b = u.b AND u.id > 3", "t.d = u.d", "t.s = u.s")
	case 1:
		if depth > 0 {
			w.tables = []string{"x"}
			return "(SELECT id, a + 1 AS a, " + w.one("b", "b * 2", "-b") + " AS b, c, d, s FROM " + w.one("t", "u") + ") AS x"
		}
	case 2:
		w.tables = []string{"u"}
		return "u"
	}
	return "t"
}

// Change writes an INSERT, UPDATE or DELETE.
func (w *Writer) Change() string {
	name := w.one("t", "u")
	w.tables = []string{name}
	w.flat = name == "u" // queries are about u, and SQLite's see rows that the statement has changed already
	defer func() { w.flat = false }()
	where := " WHERE " + w.condition(1)
	switch w.IntN(9) {
	case 0:
		return "DELETE FROM " + name + " WHERE id = " + strconv.Itoa(w.IntN(80)) + w.one("", " OR "+w.column("a")+" = 7")
	case 1, 2:
		rows := "(" + w.Row(w.IntN(90)) + ")"
		return "INSERT" + w.one("", "", " OR IGNORE", " OR REPLACE") + " INTO " + name + " VALUES " + rows
	case 3:
		return "INSERT INTO " + name + " (id, a, d) VALUES (" + strconv.Itoa(w.IntN(90)) +
			", 2, 0.5) ON CONFLICT (id) DO UPDATE SET a = a + excluded.a, d = excluded.d" +
			w.one("", " WHERE "+name+".b > 0")
	case 4:
		return "INSERT OR IGNORE INTO t SELECT id + " + strconv.Itoa(w.IntN(60)) + ", b, a, c, d + 1, s FROM u WHERE id % 5 = 1"
	case 5:
		return "UPDATE t SET a = t.a + u.b, s = u.s FROM u WHERE u.id = t.id AND u.b > " + strconv.Itoa(w.IntN(6))
	case 6:
		return "UPDATE " + name + " SET " + w.one("a = a + 1",
			"a = 2 - a", "d = d + 0.25", "d = (0.5 + d) - 1", "a = b, b = a", "(b, c) = (c, 1)") + where
	}
	return "UPDATE " + name + " SET " + w.one("a",
		"b") + " = " + w.integer(1) + ", " + w.one("d = "+w.decimal(1), "s = "+w.text(1), "c = NULL") + where
}
