package wiretype

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
	"aergo/table/value"
)

// epoch is when the binary forms of dates begin, in seconds since that of Unix.
const epoch = 946_684_800

const secondsPerDay = 24 * 60 * 60

// Append appends an encoded, non-null value as a value of a type, in binary or text format. A text that
// spells such a value is converted. The error wraps ErrMisfit; then dst is returned unchanged.
func Append(dst []byte, o OID, isBinary bool, enc []byte) ([]byte, error) {
	out, ok := appendAs(dst, o, isBinary, enc)
	if !ok {
		return dst, misfit(o, value.AppendPlain(nil, enc))
	}
	return out, nil
}

func misfit(o OID, text []byte) error { return fmt.Errorf("%.40q is %w %v", text, ErrMisfit, o) }

func appendAs(dst []byte, o OID, isBinary bool, enc []byte) ([]byte, bool) {
	switch o {
	case Text:
		return value.AppendPlain(dst, enc), true
	case Int8, Int4, Int2, Oid:
		return appendInteger(dst, o, isBinary, enc)
	case Numeric, Float4, Float8:
		return appendNumber(dst, o, isBinary, enc)
	case Bool:
		return appendBool(dst, isBinary, enc)
	case Date, Time, Timestamp, TimestampZ:
		return appendDate(dst, o, isBinary, enc)
	case Bytea:
		data, ok := value.AsBytes(enc)
		if !ok {
			data = value.AppendPlain(nil, enc)
		}
		if isBinary {
			return append(dst, data...), true
		}
		return hex.AppendEncode(append(dst, `\x`...), data), true
	case JSON, JSONB:
		if o == JSONB && isBinary {
			dst = append(dst, 1) // the version of the form
		}
		if text, ok := value.AsText(enc); ok && len(text) > 0 && (text[0] == '{' || text[0] == '[') && json.Valid(text) {
			return append(dst, text...), true
		}
		return value.AppendJSON(dst, enc), true
	case Int2Vector:
		if isBinary {
			return appendVector(dst, enc)
		}
	case UUID:
		if isBinary {
			out, err := hex.AppendDecode(dst, []byte(strings.ReplaceAll(string(value.AppendPlain(nil, enc)), "-", "")))
			return out, err == nil && len(out)-len(dst) == 16
		}
	}
	if element := o.Element(); element != 0 {
		return appendArray(dst, element, isBinary, enc)
	}
	return value.AppendPlain(dst, enc), true
}

// numberOf returns the number that a value is, or spells. A bool is 0 or 1.
func numberOf(enc []byte) (decimal.Number, bool) {
	if n, scale, ok := value.AsSmall(enc); ok {
		return decimal.New(n, scale), true
	}
	if v, ok := value.AsBool(enc); ok {
		if v {
			return decimal.Int(1), true
		}
		return decimal.Int(0), true
	}
	return decimal.ParseLenient(value.AppendPlain(nil, enc))
}

// holds reports whether an integer is in the range of a type.
func (o OID) holds(n int64) bool {
	switch o {
	case Int2:
		return n >= math.MinInt16 && n <= math.MaxInt16
	case Int4:
		return n >= math.MinInt32 && n <= math.MaxInt32
	case Oid:
		return n >= 0 && n <= math.MaxUint32
	}
	return true
}

func appendInteger(dst []byte, o OID, isBinary bool, enc []byte) ([]byte, bool) {
	n, scale, ok := value.AsSmall(enc)
	if !ok || scale > 0 {
		number, isNumber := numberOf(enc)
		if !isNumber || number.Cmp(number.Truncate()) != 0 {
			return dst, false
		}
		n, ok = number.Truncate().Int64()
	}

	switch {
	case !ok || !o.holds(n):
		return dst, false
	case !isBinary:
		return strconv.AppendInt(dst, n, 10), true
	case o == Int8:
		return binary.BigEndian.AppendUint64(dst, uint64(n)), true
	case o == Int2:
		return binary.BigEndian.AppendUint16(dst, uint16(n)), true
	}
	return binary.BigEndian.AppendUint32(dst, uint32(n)), true
}

func appendNumber(dst []byte, o OID, isBinary bool, enc []byte) ([]byte, bool) {
	n, ok := numberOf(enc)
	switch {
	case !ok:
		return dst, false
	case !isBinary:
		return n.Append(dst), true
	case o == Numeric:
		return appendNumeric(dst, string(n.Append(nil))), true
	}

	f, err := strconv.ParseFloat(string(n.Append(nil)), 8*int(o.SizeBytes()))
	if o == Float4 {
		return binary.BigEndian.AppendUint32(dst, math.Float32bits(float32(f))), err == nil
	}
	return binary.BigEndian.AppendUint64(dst, math.Float64bits(f)), err == nil
}

func appendBool(dst []byte, isBinary bool, enc []byte) ([]byte, bool) {
	v, ok := value.AsBool(enc)
	if !ok {
		if v, ok = pgparse.ParseBool(string(value.AppendPlain(nil, enc))); !ok {
			return dst, false
		}
	}

	forms := "ft"
	if isBinary {
		forms = "\x00\x01"
	}
	if v {
		return append(dst, forms[1]), true
	}
	return append(dst, forms[0]), true
}

// appendDate appends a date with microseconds at most, as Postgres has them. A moment is shown in UTC.
func appendDate(dst []byte, o OID, isBinary bool, enc []byte) ([]byte, bool) {
	text, _ := value.AsText(enc)
	at, typ, ok := value.ParseDate(text)
	if !ok || typ == value.TypeTime && o != Time {
		return dst, false
	}
	if o != TimestampZ { // the wall clock counts
		_, offset := at.Zone()
		at = at.Add(time.Duration(offset) * time.Second)
	}
	at = at.UTC()
	midnight := time.Date(at.Year(), at.Month(), at.Day(), 0, 0, 0, 0, time.UTC)

	const clock = "15:04:05.999999"
	switch {
	case isBinary && o == Date:
		return binary.BigEndian.AppendUint32(dst, uint32((midnight.Unix()-epoch)/secondsPerDay)), true
	case isBinary && o == Time:
		return binary.BigEndian.AppendUint64(dst, uint64(at.Sub(midnight).Microseconds())), true
	case isBinary:
		return binary.BigEndian.AppendUint64(dst, uint64(at.UnixMicro()-epoch*1e6)), true
	case o == Date:
		return at.AppendFormat(dst, time.DateOnly), true
	case o == Time:
		return at.AppendFormat(dst, clock), true
	case o == Timestamp:
		return at.AppendFormat(dst, time.DateOnly+" "+clock), true
	}
	return at.AppendFormat(dst, time.DateOnly+" "+clock+"-07"), true
}
