package sqlquery

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/internal/lists"
	"aergo/sql/dialect"
	"aergo/table"
	"aergo/table/decimal"
	"aergo/table/value"
)

// An exception is a stored value that does not fit its column's type. The first attempt at a query assumes
// that there are none. The first exception in a column ends the attempt, and for the retry package dialect
// writes SQL that handles that column's exceptions. SQLite receives an exception as the number of its column
// between two exceptionMark bytes, followed by its text.

// exceptionMark is a byte that never occurs in valid UTF-8.
const exceptionMark = "\xff"

// exceptionColumn is a column in which an exception was found.
type exceptionColumn struct {
	table  string
	column table.Column
	prefix string // precedes each of the column's exceptions in SQLite

	// State for the current statement:
	read    map[string]string // the texts of the exceptions read, by encoded row key
	leftOut map[string]bool   // the texts that were skipped instead of being used as values
}

// exceptionColumnOf returns the record of a column's exceptions, or nil if none has been found.
func (s *Session) exceptionColumnOf(tableName, name string) *exceptionColumn {
	return lists.First(s.exceptionColumns, func(o *exceptionColumn) bool {
		return o.table == tableName && o.column.Name == name
	})
}

// setExceptionResult passes a cell that does not fit its column's type to SQLite. If this is the first such
// cell in the column, it instead registers the column and returns errRetry, so that the query runs again.
func (c *rowsCursor) setExceptionResult(to sqlite3.Context, col *column, enc []byte) error {
	s, name := c.table.session, c.table.ref.name
	if col.exceptions == nil {
		s.exceptionColumns = append(s.exceptionColumns, &exceptionColumn{
			table: name, column: table.Column{Name: col.Field, Type: col.Declared}, prefix: exceptionMark +
				strconv.Itoa(len(s.exceptionColumns)) + exceptionMark,
			read: map[string]string{}, leftOut: map[string]bool{},
		})
		s.needsRetry = true
		clear(s.tables)
		return errRetry
	}
	text := string(value.AppendPlain(nil, enc))
	col.exceptions.read[string(c.tuple())] = text
	to.ResultText(col.exceptions.prefix + text)
	return nil
}

// parseException splits the marked text in which an exception passes through SQLite. It returns the
// exception's own text, and the number of its column in decimal digits. It returns false for a text without
// the marker.
func parseException(marked []byte) (text, column []byte, ok bool) {
	if rest, ok := bytes.CutPrefix(marked, []byte(exceptionMark)); ok {
		column, text, ok = bytes.Cut(rest, []byte(exceptionMark))
		return text, column, ok
	}
	return nil, nil, false
}

// skipException reports whether a text is an exception, and records that it was left out.
func (s *Session) skipException(marked []byte) bool {
	text, column, ok := parseException(marked)
	if !ok {
		return false
	}
	n, err := strconv.Atoi(string(column))
	if err == nil && n >= 0 && n < len(s.exceptionColumns) && !s.exceptionColumns[n].leftOut[string(text)] {
		s.exceptionColumns[n].leftOut[string(text)] = true
	}
	return true
}

// reportLeftOut calls fn with one row of warnings, if there are any. The row lists the values that were
// skipped since the last call because they do not fit their column's type. It also lists the out-of-date
// formula results that were read, and the reads of another ledger's tables that lack a proof
// ([query.UnprovenRead]).
func (s *Session) reportLeftOut(fn func(Row) error) error {
	last, err := s.takeWarnings()
	if unproven := s.quotes.Take(); s.reportsStale {
		last.Unproven = unproven
	}
	if err != nil || !last.HasWarnings() {
		return err
	}
	return fn(last)
}

// takeWarnings returns the values that the current statement has left out, and the stale results that it has
// read.
func (s *Session) takeWarnings() (Row, error) {
	var out []table.Exceptions
	for _, o := range s.exceptionColumns {
		for _, tuple := range slices.Sorted(maps.Keys(o.read)) {
			if text := o.read[tuple]; o.leftOut[text] {
				out = table.AddException(out, o.table, &o.column, []byte(tuple), value.AppendText(nil, text))
			}
		}
		clear(o.read)
		clear(o.leftOut)
	}
	stale, err := s.findStale()
	last := Row{LeftOut: append(out, s.inViews.LeftOut...), Stale: stale}
	if s.reportsStale {
		last.Stale = append(last.Stale, s.inViews.Stale...)
	}
	s.inViews = Row{}
	return last, err
}

// registerExceptions registers the functions and collations with which package dialect handles exceptions.
func (s *Session) registerExceptions() error {
	textOf := func(v sqlite3.Value) []byte {
		if v.Type() != sqlite3.TEXT {
			return nil
		}
		return v.RawText()
	}
	return errors.Join(
		s.conn.CreateFunction("known", 1, pure, func(to sqlite3.Context, args ...sqlite3.Value) {
			if !s.skipException(textOf(args[0])) {
				to.ResultValue(args[0])
			}
		}),
		s.conn.CreateFunction("shown", 1, pure, func(to sqlite3.Context, args ...sqlite3.Value) {
			if text, _, ok := parseException(textOf(args[0])); ok {
				to.ResultText(string(text))
			} else {
				to.ResultValue(args[0])
			}
		}),
		s.conn.CreateCollation("exact_asc", s.exceptionsLastCollation(decimal.Compare, 1)),
		s.conn.CreateCollation("exact_desc", s.exceptionsLastCollation(decimal.Compare, -1)),
		s.conn.CreateCollation(dialect.DateCollation+"_asc", s.exceptionsLastCollation(compareDates, 1)),
		s.conn.CreateCollation(dialect.DateCollation+"_desc", s.exceptionsLastCollation(compareDates, -1)),
	)
}

// exceptionsLastCollation returns a collation in which exceptions sort after all values, or before them if
// sign is negative.
func (s *Session) exceptionsLastCollation(compare func(a, b []byte) int, sign int) func(a, b []byte) int {
	return func(a, b []byte) int {
		switch oddA, oddB := s.skipException(a), s.skipException(b); {
		case oddA && oddB:
			return bytes.Compare(a, b)
		case oddA:
			return sign
		case oddB:
			return -sign
		}
		return compare(a, b)
	}
}
