package resolver

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"unicode/utf8"

	"github.com/ncruces/go-sqlite3"

	"aergo/table/value"
)

// datum is an SQLite value: NULL, INTEGER, TEXT or BLOB. Floats are not supported.
type datum struct {
	typ     sqlite3.Datatype
	integer int64
	bytes   []byte
	// decimal is set if the text holds the digits of a number that SQLite cannot compute with exactly.
	decimal bool
}

// datumOf converts an encoded value to the form that a rule sees. The result's bytes alias enc or are
// appended to *scratch.
func datumOf(enc []byte, scratch *[]byte) datum {
	if n, ok := value.AsUint(enc); ok && n <= 1<<63-1 {
		return datum{typ: sqlite3.INTEGER, integer: int64(n)}
	}
	switch value.KindOf(enc) {
	case value.KindBool:
		if v, _ := value.AsBool(enc); v {
			return datum{typ: sqlite3.INTEGER, integer: 1}
		}
		return datum{typ: sqlite3.INTEGER}
	case value.KindInteger, value.KindDecimal:
		if n, ok := value.AsNumber(enc); ok && n.Scale == 0 && n.Coefficient.IsInt64() {
			return datum{typ: sqlite3.INTEGER, integer: n.Coefficient.Int64()}
		}
		return datum{typ: sqlite3.TEXT, bytes: plain(enc, scratch), decimal: true}
	case value.KindText:
		text, _ := value.AsText(enc)
		return datum{typ: sqlite3.TEXT, bytes: text}
	case value.KindBytes:
		b, _ := value.AsBytes(enc)
		return datum{typ: sqlite3.BLOB, bytes: b}
	case value.KindList, value.KindRecord:
		return datum{typ: sqlite3.TEXT, bytes: plain(enc, scratch)}
	case value.KindLong, value.KindFile: // a rule sees only a reference, since a node need not have the contents
		start := len(*scratch)
		*scratch = value.AppendJSON(*scratch, enc)
		return datum{typ: sqlite3.TEXT, bytes: (*scratch)[start:]}
	}
	return datum{typ: sqlite3.NULL}
}

func plain(enc []byte, scratch *[]byte) []byte {
	start := len(*scratch)
	*scratch = value.AppendPlain(*scratch, enc)
	return (*scratch)[start:]
}

func (d datum) equal(other datum) bool {
	return d.typ == other.typ && d.integer == other.integer && bytes.Equal(d.bytes, other.bytes)
}

// answerOf converts a rule's result d to the cell's encoded value. sides holds ours, theirs and base, in that
// order. If d equals a side in the form in which the rule saw it, the original value of the first such side
// is returned. Otherwise d is converted to the kind of the first side for which the conversion succeeds. The
// error explains why d is not a valid answer.
func answerOf(d datum, sides [3][]byte, scratch *[]byte) ([]byte, error) {
	if d.typ == sqlite3.NULL {
		return nullAnswer(sides)
	}
	for _, side := range sides {
		if d.equal(datumOf(side, scratch)) {
			return bytes.Clone(side), nil
		}
	}
	var first error
	for _, side := range sides {
		if absentOrNull(side) {
			continue
		}
		enc, err := convertDatum(d, value.NatureOf(side), sides)
		if err == nil {
			return enc, nil
		}
		if first == nil {
			first = err
		}
	}
	if first != nil {
		return nil, first
	}
	return convertDatum(d, value.KindNull, sides)
}

// nullAnswer returns the value that a conflicting cell gets when the resolver's rule returns NULL: our side's
// value if that is null or missing, or else their side's value if that is null or missing. Otherwise it
// fails.
func nullAnswer(sides [3][]byte) ([]byte, error) {
	for _, side := range sides[:2] {
		if absentOrNull(side) {
			return bytes.Clone(orAbsent(side)), nil
		}
	}
	return nil, fmt.Errorf("NULL, although neither side is null or missing; if base is null, use coalesce(base, 0); to clear the cell, use set_null() or unset()")
}

func absentOrNull(enc []byte) bool { return value.Absent(enc) || value.KindOf(enc) == value.KindNull }

// convertDatum encodes d as a value of the given kind. If kind is value.KindNull, it uses the kind that is
// closest to d's type.
func convertDatum(d datum, kind value.Kind, sides [3][]byte) ([]byte, error) {
	switch {
	case d.typ == sqlite3.TEXT && !utf8.Valid(d.bytes):
		return nil, fmt.Errorf("a text that is not valid UTF-8")
	case len(d.bytes) > value.MaxBytes-8: // leave room for the encoding's header
		return nil, fmt.Errorf("%d bytes exceed the size limit of a value", len(d.bytes))
	}
	switch kind {
	case value.KindBool:
		if d.typ == sqlite3.INTEGER && (d.integer == 0 || d.integer == 1) {
			return value.AppendBool(nil, d.integer == 1), nil
		}
	case value.KindInteger, value.KindDecimal:
		return convertNumber(d, kind, sides)
	case value.KindText, value.KindNull:
		if d.typ == sqlite3.TEXT {
			return value.AppendText(nil, string(d.bytes)), nil
		}
		if kind == value.KindNull && d.typ == sqlite3.INTEGER {
			return value.AppendInt(nil, d.integer), nil
		}
		if kind == value.KindNull && d.typ == sqlite3.BLOB {
			return value.AppendBytes(nil, d.bytes), nil
		}
		if d.typ == sqlite3.INTEGER {
			return nil, fmt.Errorf("got the integer %d, but need text: use CAST(... AS TEXT)", d.integer)
		}
	case value.KindBytes:
		if d.typ == sqlite3.BLOB {
			return value.AppendBytes(nil, d.bytes), nil
		}
	case value.KindList:
		if d.typ == sqlite3.TEXT {
			return convertList(d, sides)
		}
	}
	return nil, fmt.Errorf("got %v, but need a value of kind %v", d, kind)
}

func (d datum) String() string {
	switch d.typ {
	case sqlite3.INTEGER:
		return fmt.Sprintf("integer %d", d.integer)
	case sqlite3.TEXT:
		return fmt.Sprintf("text %.40q", d.bytes)
	case sqlite3.BLOB:
		return fmt.Sprintf("bytes %.20x", d.bytes)
	}
	return "NULL"
}

func convertNumber(d datum, kind value.Kind, sides [3][]byte) ([]byte, error) {
	if d.typ == sqlite3.INTEGER {
		return value.AppendInt(nil, d.integer), nil
	}
	enc, err := value.ParsePlain(nil, value.TypeDecimal, d.bytes)
	if d.typ != sqlite3.TEXT || err != nil {
		return nil, fmt.Errorf("got %v, but need a value of kind %v", d, kind)
	}
	isDecimal := func(enc []byte) bool { return value.KindOf(enc) == value.KindDecimal }
	if isDecimal(enc) && !slices.ContainsFunc(sides[:], isDecimal) {
		return nil, fmt.Errorf("got the decimal %s, but need an integer", d.bytes)
	}
	return enc, nil
}

// convertList parses a list from JSON. SQLite's JSON functions treat numbers with a decimal point as floats,
// which may change their digits. So such a number is accepted only if it occurs in one of sides, the three
// versions of the list that are being merged.
func convertList(d datum, sides [3][]byte) ([]byte, error) {
	enc, err := value.ParseJSON(d.bytes)
	if err != nil || value.KindOf(enc) != value.KindList {
		return nil, fmt.Errorf("got %v, but need a list, written as a JSON array", d)
	}
	had := map[string]bool{}
	for _, side := range sides {
		eachDecimal(side, func(e []byte) { had[string(e)] = true })
	}
	eachDecimal(enc, func(e []byte) {
		if !had[string(e)] {
			err = fmt.Errorf("a list with the number %s, which was rounded to floating point", value.AppendPlain(nil, e))
		}
	})
	return enc, err
}

// eachDecimal calls fn for every number in a list that SQLite does not hold exactly.
func eachDecimal(enc []byte, fn func(e []byte)) {
	switch value.KindOf(enc) {
	case value.KindList:
		for e := range value.Elements(enc) {
			eachDecimal(e, fn)
		}
	case value.KindRecord:
		for _, e := range value.Members(enc) {
			eachDecimal(e, fn)
		}
	case value.KindInteger, value.KindDecimal:
		if n, ok := value.AsNumber(enc); !ok || n.Scale > 0 || !n.Coefficient.IsInt64() {
			fn(enc)
		}
	}
}

// numberOf converts d to a number, and reports whether d is an integer or the text of a decimal.
func numberOf(d datum) (value.Number, bool) {
	switch d.typ {
	case sqlite3.INTEGER:
		return value.Number{Coefficient: big.NewInt(d.integer)}, true
	case sqlite3.TEXT:
		if enc, err := value.ParsePlain(nil, value.TypeDecimal, d.bytes); err == nil {
			return value.AsNumber(enc)
		}
	}
	return value.Number{}, false
}
