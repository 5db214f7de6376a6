package sqlquery

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table"
	"aergo/table/decimal"
	"aergo/table/value"
)

// An attempt at an answer assumes that there are no exceptions. The first one in a column ends the attempt,
// and for the next one package dialect writes SQL that handles them. SQLite gets an exception as the number
// of its column between two marks, followed by its text.

// mark is a byte that no text has.
const mark = "\xff"

// exceptionColumn is a column in which an exception was met.
type exceptionColumn struct {
	table  string
	column table.Column
	prefix string // of its exceptions

	// Of the statement at hand:
	read    map[string]string // the texts of its exceptions, by the encoded keys of their rows
	leftOut map[string]bool   // the texts that were not taken for values
}

// exceptionColumnOf returns what is known of the exceptions of a column, nil if none was met.
func (s *Session) exceptionColumnOf(tableName, name string) *exceptionColumn {
	for _, o := range s.odd {
		if o.table == tableName && o.column.Name == name {
			return o
		}
	}
	return nil
}

// setExceptionResult gives SQLite an exception, or ends the attempt if it is the first of its column.
func (c *rowsCursor) setExceptionResult(to sqlite3.Context, col *column, enc []byte) error {
	s, name := c.table.session, c.table.ref.name
	if col.odd == nil {
		s.odd = append(s.odd, &exceptionColumn{
			table: name, column: table.Column{Name: col.field, Type: col.stated}, prefix: mark + strconv.Itoa(len(s.odd)) + mark,
			read: map[string]string{}, leftOut: map[string]bool{},
		})
		s.again = true
		clear(s.tables)
		return errAgain
	}
	text := string(value.AppendPlain(nil, enc))
	col.odd.read[string(c.tuple())] = text
	to.ResultText(col.odd.prefix + text)
	return nil
}

// parseException returns the text of an exception and the digits of its column's number, and false for other
// texts.
func parseException(marked []byte) (text, column []byte, ok bool) {
	if rest, ok := bytes.CutPrefix(marked, []byte(mark)); ok {
		column, text, ok = bytes.Cut(rest, []byte(mark))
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
	if n, err := strconv.Atoi(string(column)); err == nil && n >= 0 && n < len(s.odd) && !s.odd[n].leftOut[string(text)] {
		s.odd[n].leftOut[string(text)] = true
	}
	return true
}

// ReportLeftOut calls fn with the exceptions that were left out since the last call, and the stale
// results and unproven quotes that were read, if there are any.
func (s *Session) ReportLeftOut(fn func(Row) error) error {
	var out []table.Exceptions
	for _, o := range s.odd {
		for _, tuple := range slices.Sorted(maps.Keys(o.read)) {
			if text := o.read[tuple]; o.leftOut[text] {
				out = table.AddException(out, o.table, &o.column, []byte(tuple), value.AppendText(nil, text))
			}
		}
		clear(o.read)
		clear(o.leftOut)
	}
	stale, err := s.findStale()
	last := Row{LeftOut: out, Stale: stale}
	if unproven := s.quotes.Take(); s.ReportsStale {
		last.Unproven = unproven
	}
	if err != nil || !last.HasWarnings() {
		return err
	}
	return fn(last)
}

// RefuseUnproven fails if the statement at hand has read quotes that a function could not read.
func (s *Session) RefuseUnproven() error { return s.quotes.Refuse() }

// registerExceptions gives SQLite the functions and collations that package dialect writes around exceptions.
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
		s.conn.CreateFunction("or_exception", 2, pure, func(to sqlite3.Context, args ...sqlite3.Value) {
			if _, _, ok := parseException(textOf(args[1])); ok && args[0].Type() == sqlite3.NULL {
				to.ResultValue(args[1])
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

// exceptionsLastCollation returns a collation by which exceptions are larger than all values, or with a
// negative sign smaller.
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
