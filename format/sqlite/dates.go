package sqlite

import (
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/format/locale"
	"aergo/table/value"
)

// SQLite has no dates, and each program writes them in its own way: 2024-03-01 14:30:00, or 01.03.2024. The
// rows of "fresh" have the canonical form. Two functions for each column of dates translate, so that an equal
// date stays as it is stored, and a new one looks like the others.

// someDates bounds the cells that show how a column writes dates.
const someDates = 10_000

// learnDates defines the functions for the i-th field, by what its column holds.
func (t *table) learnDates(i int, f field) error {
	var dates locale.Dates
	name := sqlite3.QuoteIdentifier(f.Name)
	err := eachRow(t.db, fmt.Sprintf("SELECT %s FROM %s WHERE typeof(%[1]s) = 'text' LIMIT %[3]d", name, t.qualifiedName(), someDates),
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

// widenDate returns a value as "fresh" has it: a day among timestamps is its midnight.
func (f field) widenDate(enc []byte) []byte {
	if text, ok := value.AsText(enc); ok && f.isDated && f.Type == value.TypeTimestamp {
		if full, ok := value.CanonicalDate(nil, f.Type, text); ok {
			return value.AppendText(nil, string(full))
		}
	}
	return enc
}

// defineFunction defines a function of SQL that translates texts. What it cannot translate stays as it is.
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

// asFresh returns an expression for a stored cell of the i-th field, as "fresh" would have it.
func (f field) asFresh(i int, cell string) string {
	if !f.isDated {
		return cell
	}
	return fmt.Sprintf("fresh_%d(%s)", i, cell)
}

// asStored is the reverse of asFresh.
func (f field) asStored(i int, cell string) string {
	if !f.isDated {
		return cell
	}
	return fmt.Sprintf("stored_%d(%s)", i, cell)
}
