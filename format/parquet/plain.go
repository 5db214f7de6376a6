package parquet

import (
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
	layout "github.com/parquet-go/parquet-go/format"

	"aergo/format"
	"aergo/table/decimal"
	"aergo/table/value"
)

const (
	daySeconds = 24 * 60 * 60
	julian1970 = 2440588 // the number by which INT96 knows the first day of 1970
)

// The layouts in which timestamps are read as text. They must not change, since existing text columns hold
// values in this form.
const (
	zoned   = "2006-01-02T15:04:05.999999999Z"
	unzoned = "2006-01-02 15:04:05.999999999"
)

// plainOf returns a Parquet value as unformatted text, such as 12.5 or 2024-03-01, together with the aergo
// type of that text. The caller must convert bytes and floating-point numbers itself.
func plainOf(t parquet.Type, v parquet.Value) (string, value.Type, error) {
	switch l := logicalType(t).(type) {
	case *layout.DecimalType:
		return formatDecimal(v, int(l.Scale)), value.TypeDecimal, nil
	case *layout.DateType:
		if word := formatInfinity(int64(v.Int32()), math.MaxInt32); word != "" {
			return word, value.TypeText, nil
		}
		return time.Unix(int64(v.Int32())*daySeconds, 0).UTC().Format(time.DateOnly), value.TypeText, nil
	case *layout.TimestampType:
		if word := formatInfinity(v.Int64(), math.MaxInt64); word != "" {
			return word, value.TypeText, nil
		}
		at := formatEpochTime(v.Int64(), l.Unit)
		if l.IsAdjustedToUTC {
			return at.Format(zoned), value.TypeText, nil
		}
		return at.Format(unzoned), value.TypeText, nil
	case *layout.TimeType:
		n := v.Int64()
		if v.Kind() == parquet.Int32 {
			n = int64(v.Int32())
		}
		if n < 0 || formatEpochTime(n, l.Unit).After(time.Unix(daySeconds, 0)) {
			return "", 0, format.NewError(format.ErrFormat, "%d is no time of day in the type %v", n, t)
		}
		if formatEpochTime(n, l.Unit).Equal(time.Unix(daySeconds, 0)) {
			return "24:00:00", value.TypeText, nil // the end of a day, which some databases have
		}
		return formatEpochTime(n, l.Unit).Format("15:04:05.999999999"), value.TypeText, nil
	case *layout.IntType:
		if !l.IsSigned && v.Kind() == parquet.Int32 {
			return strconv.FormatUint(uint64(v.Uint32()), 10), value.TypeInteger, nil
		} else if !l.IsSigned {
			return strconv.FormatUint(v.Uint64(), 10), value.TypeInteger, nil
		}
	case *layout.StringType, *layout.EnumType:
		return string(v.ByteArray()), value.TypeText, nil
	case *layout.JsonType:
		if strings.HasPrefix(string(v.ByteArray()), "[") {
			return string(v.ByteArray()), value.TypeList, nil
		}
		return string(v.ByteArray()), value.TypeText, nil
	case *layout.UUIDType:
		text := strconv.Quote(string(v.ByteArray()))
		if b := v.ByteArray(); len(b) == 16 {
			text = uuid.UUID(b).String()
		}
		return text, value.TypeText, nil
	case *layout.Float16Type, *layout.VariantType:
		return "", 0, format.NewError(format.ErrType, "values of type %v are not supported", t)
	}
	return physicalValue(t, v)
}

// dateType returns the date or time type of a column, or TypeAny if it has another type.
func dateType(t parquet.Type) value.Type {
	switch l := logicalType(t).(type) {
	case *layout.DateType:
		return value.TypeDate
	case *layout.TimeType:
		return value.TypeTime
	case *layout.TimestampType:
		if l.IsAdjustedToUTC {
			return value.TypeTimestampZ
		}
		return value.TypeTimestamp
	}
	if t.Kind() == parquet.Int96 {
		return value.TypeTimestamp
	}
	return value.TypeAny
}

// timeUnit returns the unit of a time or timestamp, or 0 for another type.
func timeUnit(t parquet.Type) time.Duration {
	switch l := logicalType(t).(type) {
	case *layout.TimeType:
		return l.Unit.Value.Duration()
	case *layout.TimestampType:
		return l.Unit.Value.Duration()
	}
	return 0
}

func isDecimal(t parquet.Type) bool {
	_, is := logicalType(t).(*layout.DecimalType)
	return is
}

// logicalType returns a pointer to one of the logical types of package layout, or nil if t has none.
func logicalType(t parquet.Type) any {
	if l := t.LogicalType(); l != nil {
		return l.Value
	}
	return nil
}

// valueType returns the type of the values that a column can have, or TypeAny if only they can tell.
func (c *column) valueType() value.Type {
	if c.role == elements {
		return value.TypeList
	}
	if c.meaning.isDuration() {
		return value.TypeText
	}
	if dateType(c.typ).IsDate() {
		return value.TypeAny // TypedRows.Declare has it
	}
	if l := c.typ.LogicalType(); l != nil {
		switch l.Value.(type) {
		case *layout.DecimalType:
			return value.TypeDecimal
		case *layout.IntType:
			return value.TypeInteger
		case *layout.StringType, *layout.EnumType, *layout.UUIDType:
			return value.TypeText
		}
		return value.TypeAny
	}
	switch c.typ.Kind() {
	case parquet.Boolean:
		return value.TypeBool
	case parquet.Int32, parquet.Int64:
		return value.TypeInteger
	case parquet.Float, parquet.Double:
		return value.TypeDecimal
	}
	return value.TypeBytes
}

// physicalValue is like plainOf for a column without a logical type.
func physicalValue(t parquet.Type, v parquet.Value) (string, value.Type, error) {
	switch v.Kind() {
	case parquet.Boolean:
		return strconv.FormatBool(v.Boolean()), value.TypeBool, nil
	case parquet.Int32:
		return strconv.Itoa(int(v.Int32())), value.TypeInteger, nil
	case parquet.Int64:
		return strconv.FormatInt(v.Int64(), 10), value.TypeInteger, nil
	case parquet.Int96:
		return formatInt96(v.Int96()), value.TypeText, nil
	case parquet.ByteArray, parquet.FixedLenByteArray:
		return "", value.TypeBytes, nil
	}
	return "", 0, format.NewError(format.ErrType, "values of type %v are not supported", t)
}

// formatInfinity returns "infinity" or "-infinity" for the largest date and its negative, as databases use
// them, and "" for other values.
func formatInfinity(n, largest int64) string {
	switch {
	case n == largest:
		return "infinity"
	case n <= -largest:
		return "-infinity"
	}
	return ""
}

// formatEpochTime returns the time that is n units after the Unix epoch.
func formatEpochTime(n int64, unit layout.TimeUnit) time.Time {
	per := int64(time.Second / unit.Value.Duration())
	seconds, rest := n/per, n%per
	return time.Unix(seconds, rest*int64(time.Second)/per).UTC()
}

// formatInt96 formats the INT96 timestamp of older writers, which holds the nanoseconds of the day and the
// Julian day number.
func formatInt96(v deprecated.Int96) string {
	nanoseconds := int64(uint64(v[1])<<32 | uint64(v[0]))
	return time.Unix((int64(v[2])-julian1970)*daySeconds, nanoseconds).UTC().Format(unzoned)
}

// formatDecimal formats a decimal with the given scale.
func formatDecimal(v parquet.Value, scale int) string {
	n := new(big.Int)
	switch v.Kind() {
	case parquet.Int32:
		n.SetInt64(int64(v.Int32()))
	case parquet.Int64:
		n.SetInt64(v.Int64())
	default:
		b := v.ByteArray()
		n.SetBytes(b)
		if len(b) > 0 && b[0] >= 0x80 { // in two's complement
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
	}
	return string(decimal.NewFromBig(n, max(scale, 0)).Append(nil))
}
