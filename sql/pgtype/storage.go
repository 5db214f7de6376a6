package pgtype

import (
	"encoding/json"
	"net/netip"
	"time"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
	"aergo/table/value"
)

// Of returns the Postgres type of a column that has the aergo type t and no declared Postgres type. Columns
// of files, and columns of the type "any", get the type text.
func Of(t value.Type) Type {
	for _, candidate := range [...]Type{Int8, Text, Numeric, Bool, Date, Time, Timestamp, TimestampZ, Bytea} {
		if candidate.Storage() == t {
			return candidate
		}
	}
	if t == value.TypeList {
		return JSON
	}
	return Text
}

// Storage returns the type of the column that stores values of t. Floats are stored as their shortest
// decimals and arrays as lists. Types that aergo lacks, such as uuid and jsonb, are stored as their texts.
func (t Type) Storage() value.Type {
	switch t {
	case Int2, Int4, Int8, OID:
		return value.TypeInteger
	case Numeric, Float4, Float8:
		return value.TypeDecimal
	case Bool:
		return value.TypeBool
	case Bytea:
		return value.TypeBytes
	case Date:
		return value.TypeDate
	case Time:
		return value.TypeTime
	case Timestamp:
		return value.TypeTimestamp
	case TimestampZ:
		return value.TypeTimestampZ
	}
	if t.Element() != 0 {
		return value.TypeList
	}
	return value.TypeText
}

// Decode decodes a stored value as type t, and reports whether it fits that type; an exception such as "n/a"
// among numbers does not. A long value must already have been loaded. Nanoseconds are truncated. Values of
// enum types must be decoded with Enum.Decode.
func Decode(t Type, enc []byte) (v Value, ok bool) {
	var err error
	defer pgparse.Catch(&err)
	kind := value.KindOf(enc)
	if kind == value.KindNull || value.Absent(enc) {
		return nil, true
	}
	v = decode(t, kind, enc)
	return v, v != nil
}

// decode returns nil, or panics, if the value does not fit.
func decode(t Type, kind value.Kind, enc []byte) Value {
	text, isText := value.AsText(enc)
	switch t {
	case Text, Varchar, BPChar:
		if isText {
			return string(text)
		}
		return string(value.AppendPlain(nil, enc))
	case JSON, JSONB:
		if !isText || !json.Valid(text) {
			text = value.AppendJSON(nil, enc)
		}
		return parse(nil, t, string(text))
	case Bytea:
		if data, ok := value.AsBytes(enc); ok {
			return append([]byte{}, data...)
		}
		return value.AppendPlain([]byte{}, enc)
	case Date, Time, Timestamp, TimestampZ:
		return decodeDate(t, text)
	case Bool:
		return orNull(value.AsBool(enc))
	}

	n, scale, isSmall := value.AsSmall(enc)
	switch {
	case t.IsEnum():
		return nil
	case isSmall && t == Numeric:
		return numeric.New(n, scale)
	case isSmall && scale == 0 && t.isInteger() && t.holds(n):
		return n
	case kind == value.KindList && t.Element() != 0:
		return decodeList(t.Element(), enc)
	case isText && t.Storage().IsNumber():
		return nil
	}
	return parse(nil, t, string(value.AppendPlain(nil, enc)))
}

func decodeList(element Type, enc []byte) Value {
	a := Array{Lower: 1}
	for item := range value.Elements(enc) {
		v, ok := Decode(element, item)
		if !ok {
			return nil
		}
		a.Elements = append(a.Elements, v)
	}
	return a
}

func decodeDate(t Type, text []byte) Value {
	at, stored, ok := value.ParseDate(text)
	if !ok || t.Storage().Join(stored) != t.Storage() {
		return nil
	}
	moment := datetime.FromGo(at)
	date, clock := moment.Split()
	switch t {
	case Date:
		return date
	case Time:
		return clock
	}
	return moment
}

// Encode appends v, a value of the Postgres type t, in the encoding that aergo uses for a column of the type
// t.Storage(). It refuses values that aergo cannot store: NaN, infinities, numbers of over 77 digits and
// years outside 1 to 9999.
func Encode(dst []byte, t Type, v Value) ([]byte, error) { return EncodeFor(dst, t.Storage(), t, v) }

// EncodeFor is like Encode, but for a column of the given storage type. It differs only for a list column,
// which accepts JSON values.
func EncodeFor(dst []byte, column value.Type, t Type, v Value) (out []byte, err error) {
	defer pgparse.Catch(&err)
	if v == nil || column != value.TypeList || t != JSON && t != JSONB {
		return encode(dst, t, v), nil
	}
	enc, err := value.ParseJSON([]byte(Show(nil, t, v)))
	if err != nil {
		return nil, t.cannotStore(v)
	}
	return append(dst, enc...), nil
}

func (t Type) cannotStore(v Value) error {
	return pgparse.Unsupported("storing the %s %.60s", t, Show(nil, t, v))
}

func encode(dst []byte, t Type, v Value) []byte {
	switch x := v.(type) {
	case nil:
		return value.AppendNull(dst)
	case string:
		return value.AppendText(dst, x)
	case int64:
		return value.AppendInt(dst, x)
	case bool:
		return value.AppendBool(dst, x)
	case []byte:
		return value.AppendBytes(dst, x)
	case float64:
		return encode(dst, Numeric, numeric.FromFloat(x, -1, t.floatBits()))
	case numeric.Number:
		out, err := value.AppendDecimal(dst, x.Coefficient(), x.Scale())
		if err == nil && x.IsFinite() && value.CheckOperand(out[len(dst):]) == nil {
			return out
		}
	case datetime.Date:
		return encodeDate(dst, t, v, x.Go())
	case datetime.Timestamp:
		return encodeDate(dst, t, v, x.Go())
	case datetime.Time:
		if x < datetime.Day {
			return encodeDate(dst, t, v, datetime.Timestamp(x).Go())
		}
	case datetime.Interval, *pgjson.Node, Label, netip.Prefix:
		return value.AppendText(dst, Show(nil, t, v))
	case Array:
		items := lists.Map(x.Elements, func(element Value) []byte { return encode(nil, t.Element(), element) })
		if x.Lower == 1 || len(items) == 0 {
			return value.AppendList(dst, items...)
		}
	}
	panic(t.cannotStore(v))
}

func encodeDate(dst []byte, t Type, v Value, at time.Time) []byte {
	if at.Year() < 1 || at.Year() > 9999 {
		panic(t.cannotStore(v))
	}
	return value.AppendText(dst, string(value.AppendDate(nil, t.Storage(), at)))
}

// OfName is like Of, for the name of a type in a contract.
func OfName(name string) Type {
	t, _ := value.ParseType(name) // an unknown name gives TypeAny
	return Of(t)
}
