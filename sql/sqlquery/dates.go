package sqlquery

import (
	"bytes"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// compareDates is the collation for dates. A date counts as its midnight, and a value without a zone is in
// UTC. A text that is not a date, such as 2024-03, is compared with the dates as text.
func compareDates(a, b []byte) int {
	var bufA, bufB [columnar.MaxDateBytes]byte
	return bytes.Compare(columnar.SortableDate(bufA[:0], a), columnar.SortableDate(bufB[:0], b))
}

// dateComponent converts a text to a key component for searching a date column, and returns false if it
// cannot. Precision that the column's type lacks is truncated, so a range of keys may be too wide.
func (c *column) dateComponent(text []byte) (key.Component, bool) {
	at, t, ok := value.ParseDate(text)
	if !ok {
		return key.Text(string(text)), len(text) <= len("2024-03-01")
	}
	at = at.UTC()
	if (t == value.TypeTime) != (c.Type == value.TypeTime) || at.Year() < 1 || at.Year() > 9999 {
		return key.Component{}, false
	}
	return key.Text(string(value.AppendDate(nil, c.Type, at))), true
}

// isCanonical reports whether text is a date in the canonical form for the column's type.
func (c *column) isCanonical(text string) bool {
	var buf [columnar.MaxDateBytes]byte
	canonical, ok := value.CanonicalDate(buf[:0], c.Type, []byte(text))
	return ok && string(canonical) == text
}

// setDateResult passes a value of a date column to SQLite. In a timestamp column, a plain date is expanded so
// that all values have the same form.
func (c *column) setDateResult(to sqlite3.Context, text []byte, scratch *[]byte) {
	if c.Type == value.TypeTimestamp && len(text) == len("2024-03-01") {
		*scratch, _ = value.CanonicalDate((*scratch)[:0], c.Type, text)
		text = *scratch
	}
	to.ResultRawText(text)
}

// timestamp implements CAST(x AS TIMESTAMP). If x has a time zone, the result keeps it. The result is NULL
// unless x is a date or a timestamp.
func timestamp(to sqlite3.Context, args ...sqlite3.Value) {
	if args[0].Type() != sqlite3.TEXT {
		return
	}
	if at, t, ok := value.ParseDate(args[0].RawText()); ok && t != value.TypeTime {
		to.ResultRawText(value.AppendDate(nil, max(t, value.TypeTimestamp), at))
	}
}
