package parquet

import (
	"errors"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/parquet-go/parquet-go"

	"aergo/format"
	"aergo/format/typed"
	"aergo/table/decimal"
	"aergo/table/value"
)

const (
	maxDigits   = 38 // digits of a 16-byte decimal
	longDigits  = 18 // digits of an 8-byte decimal
	decimalSize = 16
)

// columnStats summarizes a column's values, to choose its Parquet type.
type columnStats struct {
	stated value.Type
	kind   value.Kind // kind of all values; KindDecimal if some numbers have decimals

	scale    int
	digits   int  // maximum number of digits before the point
	notFloat bool // some number cannot be stored exactly as a float

	hasNanos bool // some time needs nanoseconds
	isFar    bool // some timestamp is too far from 1970 for 64-bit nanoseconds
}

var errMixed = errors.New("a Parquet column needs values of one type, but this column has several types")

func isNull(kind value.Kind) bool {
	return kind == value.KindInvalid || kind == value.KindAbsent || kind == value.KindNull
}

// observe records a value. It returns an error if the column cannot hold the value together with the earlier
// values.
func (s *columnStats) observe(enc []byte) error {
	kind := value.KindOf(enc)
	if isNull(kind) {
		return nil
	}
	if s.stated.IsDate() {
		return s.observeDate(enc)
	}
	own := columnStats{kind: kind}
	if n, ok := value.AsNumber(enc); ok {
		all := len(new(big.Int).Abs(n.Coefficient).String())
		own.scale, own.digits = n.Scale, max(all-n.Scale, 1)
		const sureDigits = 15 // digits that a float64 always preserves
		own.notFloat = !s.notFloat && all > sureDigits && !typed.RoundTrips(floatOf(enc), enc)
	}
	return s.merge(own)
}

func (s *columnStats) observeDate(enc []byte) error {
	if !s.stated.Fits(enc) {
		return errMixed
	}
	at := timeOf(enc)
	return s.merge(columnStats{
		hasNanos: at.Nanosecond()%int(time.Microsecond) != 0,
		isFar:    at.Before(time.Unix(0, math.MinInt64)) || at.After(time.Unix(0, math.MaxInt64)),
	})
}

// merge records the values that other summarizes. It returns an error if one column cannot hold them all.
func (s *columnStats) merge(other columnStats) error {
	s.scale, s.digits, s.notFloat = max(s.scale, other.scale), max(s.digits, other.digits), s.notFloat || other.notFloat
	if s.isFloat() && s.notFloat {
		return format.NewError(format.ErrRefused, "number needs more than %d digits", maxDigits)
	}
	s.hasNanos, s.isFar = s.hasNanos || other.hasNanos, s.isFar || other.isFar
	if s.hasNanos && s.isFar {
		return errors.New("in Parquet, timestamps with nanoseconds must be in the years 1678 to 2261")
	}

	isNumber := func(k value.Kind) bool { return k == value.KindInteger || k == value.KindDecimal }
	switch {
	case s.kind == 0 || other.kind == 0 || s.kind == other.kind:
		s.kind = max(s.kind, other.kind)
	case isNumber(s.kind) && isNumber(other.kind):
		s.kind = value.KindDecimal
	default:
		return errMixed
	}
	return nil
}

// isFloat reports whether the numbers' magnitudes differ too much for decimals of one scale.
func (s *columnStats) isFloat() bool { return s.scale+s.digits > maxDigits }

func floatOf(enc []byte) float64 {
	f, _ := strconv.ParseFloat(string(value.AppendPlain(nil, enc)), 64) // every value is within the range of a float64
	return f
}

func timeOf(enc []byte) time.Time {
	text, _ := value.AsText(enc)
	at, _, _ := value.ParseDate(text)
	return at
}

// node returns the Parquet type for the column.
func (s *columnStats) node() parquet.Node {
	unit := parquet.Microsecond
	if s.hasNanos {
		unit = parquet.Nanosecond
	}
	switch {
	case s.stated == value.TypeDate:
		return parquet.Date()
	case s.stated == value.TypeTime:
		return parquet.TimeAdjusted(unit, false)
	case s.stated.IsDate():
		return parquet.TimestampAdjusted(unit, s.stated == value.TypeTimestampZ)
	case s.kind == value.KindBool || s.kind == 0 && s.stated == value.TypeBool:
		return parquet.Leaf(parquet.BooleanType)
	case s.kind == value.KindInteger && s.digits <= longDigits || s.kind == 0 && s.stated == value.TypeInteger:
		return parquet.Int(64)
	case s.isFloat():
		return parquet.Leaf(parquet.DoubleType)
	case s.kind == value.KindInteger || s.kind == value.KindDecimal || s.kind == 0 && s.stated == value.TypeDecimal:
		if s.scale+s.digits <= longDigits {
			return parquet.Decimal(s.scale, longDigits, parquet.Int64Type)
		}
		return parquet.Decimal(s.scale, maxDigits, parquet.FixedLenByteArrayType(decimalSize))
	case s.kind == value.KindBytes || s.kind == 0 && s.stated == value.TypeBytes:
		return parquet.Leaf(parquet.ByteArrayType)
	case s.kind == value.KindList || s.kind == 0 && s.stated == value.TypeList:
		return parquet.JSON()
	}
	return parquet.String()
}

// value converts an observed, encoded value to the column's Parquet type.
func (s *columnStats) value(enc []byte) parquet.Value {
	switch kind := value.KindOf(enc); {
	case isNull(kind):
		return parquet.NullValue()
	case s.stated == value.TypeDate:
		return parquet.Int32Value(int32(timeOf(enc).Unix() / daySeconds))
	case s.stated.IsDate() && s.hasNanos:
		return parquet.Int64Value(timeOf(enc).UnixNano())
	case s.stated.IsDate():
		return parquet.Int64Value(timeOf(enc).UnixMicro())
	case kind == value.KindBool:
		is, _ := value.AsBool(enc)
		return parquet.BooleanValue(is)
	case kind == value.KindBytes:
		b, _ := value.AsBytes(enc)
		return parquet.ByteArrayValue(b)
	case s.isFloat():
		return parquet.DoubleValue(floatOf(enc))
	case value.IsNumber(enc):
		n, _ := value.AsNumber(enc)
		scaled := new(big.Int).Mul(decimal.PowerOfTen(s.scale-n.Scale), n.Coefficient)
		if s.scale+s.digits <= longDigits {
			return parquet.Int64Value(scaled.Int64())
		}
		if scaled.Sign() < 0 { // in two's complement
			scaled.Add(scaled, new(big.Int).Lsh(big.NewInt(1), 8*decimalSize))
		}
		return parquet.FixedLenByteArrayValue(scaled.FillBytes(make([]byte, decimalSize)))
	}
	return parquet.ByteArrayValue(value.AppendPlain(nil, enc))
}
