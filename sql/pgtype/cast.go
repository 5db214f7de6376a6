package pgtype

import (
	"math"
	"slices"
	"strconv"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
)

// Context is the context in which a cast happens. Each context also allows the casts of the preceding
// contexts.
type Context uint8

// The contexts in which a cast can occur.
const (
	Implicit   Context = iota // an argument or operand
	Assignment                // a value stored in a column
	Explicit                  // CAST or ::
	never
)

// Cast converts a value. NULL stays NULL.
type Cast func(env *Env, v Value) (Value, error)

// conversion converts a value that is not NULL. A nil conversion is the identity.
type conversion func(env *Env, v Value) Value

func convertBy[A, R any](f func(A) R) conversion {
	return func(_ *Env, v Value) Value { return f(v.(A)) }
}

func (convert conversion) then(next conversion) conversion {
	if convert == nil {
		return next
	} else if next == nil {
		return convert
	}
	return func(env *Env, v Value) Value {
		v = convert(env, v)
		if v == nil {
			return nil
		}
		return next(env, v)
	}
}

// forElements returns the conversion of arrays that converts each element.
func (convert conversion) forElements() conversion {
	if convert == nil {
		return nil
	}
	return func(env *Env, v Value) Value {
		a, size := v.(Array), 0
		a.Elements = slices.Clone(a.Elements)
		for i, element := range a.Elements {
			if element != nil {
				a.Elements[i] = convert(env, element)
				size += Size(a.Elements[i])
				checkTextBytes(size / 8)
			}
		}
		return a
	}
}

// CanCast reports whether a value of the type from may be cast to the type to in the cast context c, such as
// an assignment.
func CanCast(from, to Type, c Context) bool {
	_, needed := findConversion(from, to)
	return needed <= c
}

// FindCast returns the cast from one type to another. mod is the modifier of the target type, such as the
// length in varchar(10). The cast is nil if values need no conversion.
func FindCast(from, to Type, mod Mod, c Context) (Cast, error) {
	convert, needed := findConversion(from, to)
	if needed > c {
		return nil, pgparse.Errorf("42846", "cannot cast type %s to %s", from, to)
	}
	if from == Unknown && to == Interval { // the modifier gives the unit of the 1 in INTERVAL '1' DAY
		first, last := mod.fields()
		if first == "minute" && last == "second" {
			last = "minute to second"
		}
		convert = convertBy(func(text string) datetime.Interval { return datetime.ParseInterval(text, last) })
	}
	convert = convert.then(to.modConversion(mod, c)).then(to.Element().modConversion(mod, c).forElements())
	if convert == nil {
		return nil, nil
	}

	return func(env *Env, v Value) (result Value, err error) {
		if v == nil {
			return nil, nil
		}
		defer pgparse.Catch(&err)
		return convert(env, v), nil
	}, nil
}

// findConversion returns the conversion between two types, and the lowest Context that allows it.
func findConversion(from, to Type) (conversion, Context) {
	parseText := conversion(func(env *Env, v Value) Value { return parse(env, to, v.(string)) })
	if to == Text || to == Varchar || to == BPChar {
		parseText = nil
	}

	switch {
	case from == to:
		return nil, Implicit
	case from == Unknown:
		return parseText, Implicit
	case from.isString() && to.isString():
		if from == Name && to != Text {
			return nil, Assignment
		}
		if from == BPChar {
			return convertBy(from.significant).then(parseText), Implicit
		}
		return parseText, Implicit
	case (from == Char || from == NodeTree) && to == Text, (from == Text || from == Varchar) && to == RegClass:
		return parseText, Implicit
	case from.isString() && to == Char:
		return parseText, Assignment
	case from.isString():
		return parseText, Explicit
	case from == Bool && to.isString() && to != Name:
		return convertBy(strconv.FormatBool), Assignment
	case from == Inet && to.isString() && to != Name:
		return convertBy(showWithMask), Assignment
	case to.isString(), from == JSON && to == JSONB, from == JSONB && to == JSON:
		return conversion(func(env *Env, v Value) Value { return Show(env, from, v) }).then(parseText), Assignment
	case from.Element() != 0 && to.Element() != 0 && !to.isVector():
		convert, needed := findConversion(from.Element(), to.Element())
		return convert.forElements(), needed
	case from == JSONB && (to == Bool || numberRank(to) >= 0):
		return jsonbConversion(to), Explicit
	case numberRank(from) >= 0 && numberRank(to) > numberRank(from):
		return numberConversion(from, to), Implicit
	case numberRank(from) >= 0 && numberRank(to) >= 0:
		return numberConversion(from, to), Assignment
	case from.Info().Category == "D" || from == Interval:
		return dateConversion(from, to)
	}
	return codeConversion(from, to)
}

// numberRank returns the position of t in the widening order of the numeric types, or -1 for other types.
func numberRank(t Type) int {
	return slices.Index([]Type{Int2, Int4, Int8, Numeric, Float4, Float8}, t)
}

func (t Type) outOfRange() error { return pgparse.Errorf(pgparse.CodeOutOfRange, "%s out of range", t) }

func (t Type) checkInteger(n int64) int64 {
	if !t.holds(n) {
		panic(t.outOfRange())
	}
	return n
}

// checkFloat rounds a result to the precision of t. It panics on overflow to infinity unless mayBeInfinite is
// set, and on underflow to zero unless mayBeZero is set.
func (t Type) checkFloat(f float64, mayBeInfinite, mayBeZero bool) float64 {
	f = t.narrow(f)
	if math.IsInf(f, 0) && !mayBeInfinite {
		panic(pgparse.Errorf(pgparse.CodeOutOfRange, "value out of range: overflow"))
	} else if f == 0 && !mayBeZero {
		panic(pgparse.Errorf(pgparse.CodeOutOfRange, "value out of range: underflow"))
	}
	return f
}

func numberConversion(from, to Type) conversion {
	switch {
	case from == to, from == Float4 && to == Float8, to.isInteger() && numberRank(from) < numberRank(to):
		return nil
	case from.isInteger() && to.isInteger():
		return convertBy(to.checkInteger)
	case from.isInteger() && to == Numeric:
		return convertBy(numeric.Int)
	case from.isInteger() && to == Float4:
		return convertBy(func(n int64) float64 { return float64(float32(n)) })
	case from.isInteger():
		return convertBy(func(n int64) float64 { return float64(n) })
	case from == Numeric && to.isFloat():
		return convertBy(func(n numeric.Number) float64 { return to.parseFloat(n.String()) })
	case from == Numeric:
		return convertBy(to.roundNumeric)
	case to == Float4:
		return convertBy(func(f float64) float64 { return to.checkFloat(f, math.IsInf(f, 0), f == 0) })
	case to == Numeric && from == Float4:
		return convertBy(func(f float64) numeric.Number { return numeric.FromFloat(f, 6, 64) })
	case to == Numeric:
		return convertBy(func(f float64) numeric.Number { return numeric.FromFloat(f, 15, 64) })
	}
	return convertBy(func(f float64) int64 {
		f = math.RoundToEven(f)
		if !(f >= math.MinInt64 && f < -math.MinInt64) {
			panic(to.outOfRange())
		}
		return to.checkInteger(int64(f))
	})
}

func (t Type) roundNumeric(n numeric.Number) int64 {
	whole, ok := n.Int64()
	if !n.IsFinite() {
		panic(pgparse.Errorf(pgparse.CodeUnsupported, "cannot convert %s to %s", n, t))
	} else if !ok {
		panic(t.outOfRange())
	}
	return t.checkInteger(whole)
}

func jsonbConversion(to Type) conversion {
	unwrap := convertBy(func(n *pgjson.Node) Value {
		switch {
		case to == Bool && n.Kind == pgjson.Bool:
			return n.Text == "true"
		case to != Bool && n.Kind == pgjson.Number:
			return n.Numeric()
		}
		panic(invalidArgument("cannot cast jsonb %s to type %s", n.Kind, to))
	})
	if to == Bool {
		return unwrap
	}
	return unwrap.then(numberConversion(Numeric, to))
}

// codeConversion converts between integers and the types that are represented as numbers: OIDs, booleans and
// "char".
func codeConversion(from, to Type) (conversion, Context) {
	fromOID, toOID := from == OID || from.IsObject(), to == OID || to.IsObject()
	switch {
	case from == Int8 && toOID:
		return convertBy(OID.checkInteger), Implicit
	case from.isInteger() && toOID:
		return convertBy(func(n int64) int64 { return int64(uint32(n)) }), Implicit
	case fromOID && toOID && (from == OID || to == OID || from+to == RegProc+RegProcedure):
		return nil, Implicit
	case fromOID && to == Int8:
		return nil, Assignment
	case fromOID && to == Int4:
		return convertBy(func(n int64) int64 { return int64(int32(n)) }), Assignment
	case from == Bool && to == Int4:
		return convertBy(boolToInt), Explicit
	case from == Int4 && to == Bool:
		return convertBy(func(n int64) bool { return n != 0 }), Explicit
	case from == Char && to == Int4:
		return convertBy(func(c string) int64 { return int64((c + "\x00")[0]) }), Explicit
	}
	return nil, never
}

func dateConversion(from, to Type) (conversion, Context) {
	midnight := convertBy(func(d datetime.Date) datetime.Timestamp { return d.At(0) })
	fromWall := conversion(func(env *Env, v Value) Value { return v.(datetime.Timestamp).FromWall(env.zoneOf(to)) })
	toWall := conversion(func(env *Env, v Value) Value { return v.(datetime.Timestamp).ToWall(env.zoneOf(from)) })

	switch [2]Type{from, to} {
	case [2]Type{Date, Timestamp}, [2]Type{Date, TimestampZ}:
		return midnight.then(fromWall), Implicit
	case [2]Type{Timestamp, TimestampZ}:
		return fromWall, Implicit
	case [2]Type{TimestampZ, Timestamp}:
		return toWall, Assignment
	case [2]Type{Timestamp, Date}, [2]Type{TimestampZ, Date}, [2]Type{Timestamp, Time}, [2]Type{TimestampZ, Time}:
		return toWall.then(convertBy(func(at datetime.Timestamp) Value {
			date, clock := at.Split()
			if to == Date {
				return date
			} else if !at.IsFinite() {
				return nil
			}
			return clock
		})), Assignment
	case [2]Type{Time, Interval}:
		return convertBy(func(t datetime.Time) datetime.Interval { return datetime.Interval{Micros: int64(t)} }), Implicit
	case [2]Type{Interval, Time}:
		return convertBy(datetime.Time(0).Add), Assignment
	}
	return nil, never
}

// CommonType returns the type to which values of the given types are converted in a construct such as CASE or
// UNION.
func CommonType(construct string, types ...Type) (Type, error) {
	common := Unknown
	for _, t := range types {
		switch {
		case t == Unknown || t == common:
		case common == Unknown:
			common = t
		case t.Info().Category != common.Info().Category:
			return 0, pgparse.Errorf(pgparse.CodeTypeMismatch, "%s types %s and %s cannot be matched", construct, common, t)
		case !common.Info().IsPreferred && CanCast(common, t, Implicit) && !CanCast(t, common, Implicit):
			common = t
		}
	}
	if common == Unknown {
		return Text, nil
	}

	for _, t := range types {
		if !CanCast(t, common, Implicit) {
			return 0, pgparse.Errorf("42846", "%s could not convert type %s to %s", construct, t, common)
		}
	}
	return common, nil
}
