package pgtype

import (
	"encoding/binary"
	"math"
	"net/netip"
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
)

// jsonbVersion is the first byte of a jsonb in binary format. Its text follows.
const jsonbVersion = 1

// AppendBinary appends the binary format of a value that is not NULL.
func AppendBinary(dst []byte, env *Env, t Type, v Value) (out []byte, err error) {
	defer pgparse.Catch(&err)
	return appendBinary(dst, env, t, v), nil
}

func appendInt32[N int | int32 | int64 | Type](dst []byte, n N) []byte {
	return binary.BigEndian.AppendUint32(dst, uint32(n))
}

func appendBinary(dst []byte, env *Env, t Type, v Value) []byte {
	order := binary.BigEndian
	switch v := v.(type) {
	case string:
		if t == UUID {
			return append(dst, decodeHex(strings.ReplaceAll(v, "-", ""))...)
		} else if t == Char && v == "" {
			return append(dst, 0)
		}
		return append(dst, v...)
	case int64:
		switch t {
		case Int8:
			return order.AppendUint64(dst, uint64(v))
		case Int2:
			return order.AppendUint16(dst, uint16(v))
		}
		return appendInt32(dst, v)
	case bool:
		return append(dst, byte(boolToInt(v)))
	case float64:
		if math.IsNaN(v) {
			v = math.Float64frombits(0x7ff8 << 48) // Go's NaN has a different payload from Postgres'
		}
		if t == Float4 {
			return order.AppendUint32(dst, math.Float32bits(float32(v)))
		}
		return order.AppendUint64(dst, math.Float64bits(v))
	case numeric.Number:
		return numeric.AppendBinary(dst, v)
	case []byte:
		return append(dst, v...)
	case datetime.Date:
		return appendInt32(dst, int32(v))
	case datetime.Time:
		return order.AppendUint64(dst, uint64(v))
	case datetime.Timestamp:
		return order.AppendUint64(dst, uint64(v))
	case datetime.Interval:
		return appendInt32(appendInt32(order.AppendUint64(dst, uint64(v.Micros)), v.Days), v.Months)
	case Label:
		return append(dst, v.Text...)
	case netip.Prefix:
		return appendBinaryInet(dst, v)
	case *pgjson.Node:
		return AppendText(append(dst, jsonbVersion), env, t, v)
	case Array:
		return appendBinaryArray(dst, env, t.Element(), v)
	case Record:
		dst = appendInt32(dst, len(v.Fields))
		for i, field := range v.Fields {
			dst = appendWithLength(appendInt32(dst, field.Type), env, field.Type, v.Values[i])
		}
	}
	return dst
}

// appendBinaryArray appends the number of dimensions, whether an element is NULL, the type of the elements,
// the length and the first subscript of each dimension, and the elements.
func appendBinaryArray(dst []byte, env *Env, element Type, a Array) []byte {
	hasNull := slices.ContainsFunc(a.Elements, func(v Value) bool { return v == nil })
	dst = appendInt32(appendInt32(appendInt32(dst, min(len(a.Elements), 1)), boolToInt(hasNull)), element)
	if len(a.Elements) > 0 {
		dst = appendInt32(appendInt32(dst, len(a.Elements)), a.Lower)
	}
	for _, v := range a.Elements {
		dst = appendWithLength(dst, env, element, v)
	}
	return dst
}

func appendWithLength(dst []byte, env *Env, t Type, v Value) []byte {
	start := len(dst)
	dst = appendInt32(dst, -1)
	if v != nil {
		dst = appendBinary(dst, env, t, v)
		binary.BigEndian.PutUint32(dst[start:], uint32(len(dst)-start-4))
	}
	return dst
}

// ParseBinary reads the binary format of a value.
func ParseBinary(env *Env, t Type, data []byte) (v Value, err error) {
	defer pgparse.Catch(&err)
	return parseBinary(env, t, data), nil
}

func (t Type) requireBinary(isValid bool) {
	if !isValid {
		panic(pgparse.Errorf("22P03", "incorrect binary data format for type %s", t))
	}
}

func readInt32(data []byte) int32 { return int32(binary.BigEndian.Uint32(data)) }
func readInt64(data []byte) int64 { return int64(binary.BigEndian.Uint64(data)) }

func parseBinary(env *Env, t Type, data []byte) Value {
	size := t.Info().Bytes
	t.requireBinary(size < 0 || len(data) == size || t == Name || t.IsEnum())
	switch t {
	case Text, Varchar, BPChar, Name, Unknown, JSON:
		return parse(env, t, checkEncoding(string(data)))
	case Char:
		return parse(env, t, strings.Trim(string(data), "\x00"))
	case JSONB:
		t.requireBinary(len(data) > 0 && data[0] == jsonbVersion)
		return parse(env, t, checkEncoding(string(data[1:])))
	case Bool:
		return data[0] != 0
	case Bytea:
		return append([]byte{}, data...)
	case UUID:
		return formatUUID(data)
	case Inet:
		return parseBinaryInet(data)
	case Int2:
		return int64(int16(binary.BigEndian.Uint16(data)))
	case Int4:
		return int64(readInt32(data))
	case Int8:
		return readInt64(data)
	case Float4:
		return float64(math.Float32frombits(uint32(readInt32(data))))
	case Float8:
		return math.Float64frombits(uint64(readInt64(data)))
	case Numeric:
		n, ok := numeric.ParseBinary(data)
		t.requireBinary(ok)
		return n
	case Date:
		return datetime.Date(readInt32(data)).AddDays(0)
	case Time:
		t.requireBinary(uint64(readInt64(data)) <= datetime.Day)
		return datetime.Time(readInt64(data))
	case Timestamp, TimestampZ:
		return datetime.Timestamp(readInt64(data)).Add(datetime.Interval{}, nil)
	case Interval:
		return datetime.Interval{Micros: readInt64(data), Days: readInt32(data[8:]), Months: readInt32(data[12:])}
	}

	switch {
	case t == OID || t == XID || t.IsObject():
		return int64(uint32(readInt32(data)))
	case t.IsEnum():
		return parse(env, t, checkEncoding(string(data)))
	case t.Element() != 0:
		return parseBinaryArray(env, t, data)
	}
	panic(pgparse.Unsupported("values of the type %s in binary format", t))
}

func parseBinaryArray(env *Env, t Type, data []byte) Array {
	next := func() int {
		t.requireBinary(len(data) >= 4)
		n := readInt32(data)
		data = data[4:]
		return int(n)
	}

	dimensions, _, element := next(), next(), Type(next())
	t.requireBinary(element == t.Element() && dimensions >= 0)
	a, count := Array{Lower: 1}, 0
	if dimensions > 1 {
		panic(manyDimensions())
	} else if dimensions == 1 {
		count, a.Lower = next(), int64(next())
	}

	checkElements(count)
	for range count {
		var v Value
		if length := next(); length != -1 {
			t.requireBinary(length >= 0 && length <= len(data))
			v, data = parseBinary(env, element, data[:length]), data[length:]
		}
		a.Elements = append(a.Elements, v)
	}
	t.requireBinary(len(data) == 0 && count >= 0)
	return a
}
