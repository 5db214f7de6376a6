package wiretype

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"time"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
	"aergo/table/value"
)

// Parse returns the encoded value that a client has sent as a value of a type. Floats become the shortest
// decimals that round to them, arrays and JSON arrays become lists, and other JSON becomes its text. The
// error wraps ErrMisfit, unless it is about an array that is too long.
func Parse(o OID, isBinary bool, data []byte) ([]byte, error) {
	if o.Element() != 0 {
		if err := pgparse.CheckArray(countElements(isBinary, data)); err != nil {
			return nil, err
		}
	}

	parse := parseText
	if isBinary {
		parse = parseBinary
	}
	enc, ok := parse(o, data)
	if !ok || value.CheckGiven(enc) != nil {
		return nil, misfit(o, data)
	}
	return enc, nil
}

func parseText(o OID, data []byte) ([]byte, bool) {
	trimmed := bytes.TrimSpace(data)
	switch o {
	case Int8, Int4, Int2, Oid:
		n, err := strconv.ParseInt(string(trimmed), 10, 64)
		return value.AppendInt(nil, n), err == nil && o.holds(n)
	case Numeric, Float4, Float8:
		return parseNumber(trimmed)
	case Bool:
		v, ok := pgparse.ParseBool(string(data))
		return value.AppendBool(nil, v), ok
	case Date, Time, Timestamp, TimestampZ:
		at, ok := readDate(o, trimmed)
		if !ok {
			return nil, false
		}
		return encodeDate(o, at)
	case Bytea:
		raw, ok := readBytea(data)
		return value.AppendBytes(nil, raw), ok
	case JSON, JSONB:
		if bytes.HasPrefix(trimmed, []byte("[")) {
			enc, err := value.ParseJSON(trimmed)
			return enc, err == nil
		}
		if !json.Valid(data) {
			return nil, false
		}
	}
	if element := o.Element(); element != 0 {
		return parseArrayText(element, string(trimmed))
	}
	enc, err := value.ParsePlain(nil, value.TypeText, data)
	return enc, err == nil
}

func parseBinary(o OID, data []byte) ([]byte, bool) {
	if size := int(o.SizeBytes()); size > 0 && len(data) != size && (o.Type() != value.TypeText || o == UUID) {
		return nil, false
	}
	order := binary.BigEndian
	switch o {
	case Int8:
		return value.AppendInt(nil, int64(order.Uint64(data))), true
	case Int4:
		return value.AppendInt(nil, int64(int32(order.Uint32(data)))), true
	case Int2:
		return value.AppendInt(nil, int64(int16(order.Uint16(data)))), true
	case Oid:
		return value.AppendInt(nil, int64(order.Uint32(data))), true
	case Float4:
		return parseNumber(strconv.AppendFloat(nil, float64(math.Float32frombits(order.Uint32(data))), 'f', -1, 32))
	case Float8:
		return parseNumber(strconv.AppendFloat(nil, math.Float64frombits(order.Uint64(data)), 'f', -1, 64))
	case Numeric:
		return parseNumeric(data)
	case Bool:
		return value.AppendBool(nil, data[0] != 0), true
	case Date:
		return encodeDate(o, time.Unix(epoch+int64(int32(order.Uint32(data)))*secondsPerDay, 0).UTC())
	case Time, Timestamp, TimestampZ:
		micros := int64(order.Uint64(data))
		if o == Time && (micros < 0 || micros >= secondsPerDay*1e6) {
			return nil, false
		}
		return encodeDate(o, time.Unix(epoch+micros/1e6, micros%1e6*1e3).UTC())
	case Bytea:
		return value.AppendBytes(nil, data), true
	case UUID:
		return value.AppendText(nil, fmt.Sprintf("%x-%x-%x-%x-%x", data[:4], data[4:6], data[6:8], data[8:10], data[10:])), true
	case JSONB:
		if len(data) == 0 || data[0] != 1 {
			return nil, false
		}
		return parseText(o, data[1:])
	}
	if element := o.Element(); element != 0 {
		return parseArrayBinary(element, data)
	}
	if o.facts() == nil && o != Unknown { // its bytes could mean anything
		return nil, false
	}
	return parseText(o, data)
}

func parseNumber(text []byte) ([]byte, bool) {
	n, ok := decimal.ParseLenient(text)
	if !ok {
		return nil, false
	}
	enc, err := value.AppendDecimal(nil, n.Coefficient(), n.Scale())
	return enc, err == nil
}

// readDate reads ISO 8601. Drivers write a zone after dates and times too, which Postgres skips for these.
func readDate(o OID, text []byte) (time.Time, bool) {
	at, typ, ok := value.ParseDate(text)
	if zone := bytes.LastIndexAny(text, "+-"); !ok && zone > 0 {
		before := bytes.TrimSpace(text[:zone])
		_, _, isZone := value.ParseDate(append([]byte("2000-01-01T00:00"), text[zone:]...))
		if at, typ, ok = value.ParseDate(before); ok && typ == value.TypeDate {
			at, typ, ok = value.ParseDate(fmt.Appendf(nil, "%sT00:00%s", before, text[zone:]))
		}
		ok = ok && isZone && (typ != value.TypeTimestampZ || len(before) == len(time.DateOnly))
	}
	return at, ok && (typ != value.TypeTime || o == Time)
}

func encodeDate(o OID, at time.Time) ([]byte, bool) {
	return value.AppendText(nil, string(value.AppendDate(nil, o.Type(), at))), at.Year() >= 1 && at.Year() <= 9999
}

// readBytea reads \x and hexadecimal digits, or the older form in which only some bytes are escaped, in
// octal.
func readBytea(text []byte) ([]byte, bool) {
	if digits, ok := bytes.CutPrefix(text, []byte(`\x`)); ok {
		raw, err := hex.AppendDecode(nil, digits)
		return raw, err == nil
	}

	var raw []byte
	for len(text) > 0 {
		switch {
		case text[0] != '\\':
			raw, text = append(raw, text[0]), text[1:]
		case bytes.HasPrefix(text, []byte(`\\`)):
			raw, text = append(raw, '\\'), text[2:]
		case len(text) < 4:
			return nil, false
		default:
			n, err := strconv.ParseUint(string(text[1:4]), 8, 8)
			if err != nil {
				return nil, false
			}
			raw, text = append(raw, byte(n)), text[4:]
		}
	}
	return raw, true
}
