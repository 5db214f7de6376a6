package sqlite

import (
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/format/locale"
	"aergo/table/value"
)

// SQLite has no date type, and each program writes dates in its own way: 2024-03-01 14:30:00, or 01.03.2024.
// The temporary table "fresh" holds the canonical form. Two SQL functions per date column convert between the
// forms, so that an equal date stays as it is stored, and a new date looks like the others.

// sampleDates is the number of cells from which a column's date layout is inferred.
const sampleDates = 10_000

// learnDates infers the date layout of field i from the texts in its column, and defines two SQL functions
// that convert the column's dates to and from ISO 8601.
func (t *table) learnDates(i int, f field) error {
	var dates locale.Dates
	name := sqlite3.QuoteIdentifier(f.Name)
	err := eachRow(t.db, fmt.Sprintf("SELECT %s FROM %s WHERE typeof(%[1]s) = 'text' LIMIT %[3]d", name, t.qualifiedName(), sampleDates),
		func(st *sqlite3.Stmt) { dates.Observe(0, st.ColumnRawText(0)) })
	if err != nil {
		return err
	}
	reading := locale.DateParser{Type: f.Type}
	if order, agreed := dates.Order(); agreed {
		reading = dates.Parser(f.Type, order)
	}
	err = t.defineFunction(fmt.Sprint("fresh_", i), func(text []byte) ([]byte, bool) { return reading.AppendISO(nil, text) })
	if err != nil {
		return err
	}
	return t.defineFunction(fmt.Sprint("stored_", i), func(text []byte) ([]byte, bool) { return reading.Layout.Append(nil, text), true })
}

// widenDate converts a date in a timestamp column to the timestamp of that day's midnight. It returns other
// values unchanged.
func (f field) widenDate(enc []byte) []byte {
	if text, ok := value.AsText(enc); ok && f.isDated && f.Type == value.TypeTimestamp {
		if full, ok := value.CanonicalDate(nil, f.Type, text); ok {
			return value.AppendText(nil, string(full))
		}
	}
	return enc
}

// defineFunction defines an SQL function that translates texts. It returns other values, and texts that
// translate rejects, unchanged.
func (t *table) defineFunction(name string, translate func(text []byte) ([]byte, bool)) error {
	return t.db.CreateFunction(name, 1, sqlite3.DETERMINISTIC|sqlite3.DIRECTONLY, func(ctx sqlite3.Context, arg ...sqlite3.Value) {
		if arg[0].Type() == sqlite3.TEXT {
			if text, ok := translate(arg[0].RawText()); ok {
				ctx.ResultRawText(text)
				return
			}
		}
		ctx.ResultValue(arg[0])
	})
}

// asFresh returns an SQL expression that converts cell, a stored value of field i, to the form in which the
// SQL table named "fresh" stores that field. Only dates need converting.
func (f field) asFresh(i int, cell string) string {
	if !f.isDated {
		return cell
	}
	return fmt.Sprintf("fresh_%d(%s)", i, cell)
}

// asStored returns an SQL expression that converts a cell of field i from its form in the temporary table
// "fresh" to its form in the database's own table. It is the reverse of asFresh.
func (f field) asStored(i int, cell string) string {
	if !f.isDated {
		return cell
	}
	return fmt.Sprintf("stored_%d(%s)", i, cell)
}
