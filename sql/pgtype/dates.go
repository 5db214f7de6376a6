package pgtype

import (
	"math"
	"strings"
	"time"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
)

type (
	timestamp = datetime.Timestamp
	interval  = datetime.Interval
)

// addCommutative adds an operator for both orders of its operands.
func (l library) addCommutative(symbol string, result Type, eval evaluator, left, right Type) {
	l.add(symbol, result, eval, left, right)
	l.add(symbol, result, swapped(eval), right, left)
}

// addShift adds the operators that move a value by an interval.
func addShift[T, R any](l library, t, result Type, shift func(c *Call, at T, by interval) R) {
	l.addCommutative("+", result, general(func(c *Call, v []Value) R { return shift(c, v[0].(T), v[1].(interval)) }), t, Interval)
	l.add("-", result, general(func(c *Call, v []Value) R { return shift(c, v[0].(T), v[1].(interval).Neg()) }), t, Interval)
}

func (l library) addDateOperators() {
	l.addCommutative("+", Date, dyadic(datetime.Date.AddDays), Date, Int4)
	l.add("-", Date, dyadic(func(d datetime.Date, days int64) datetime.Date { return d.AddDays(-days) }), Date, Int4)
	l.add("-", Int4, dyadic(datetime.Date.Sub), Date, Date)
	l.addCommutative("+", Timestamp, dyadic(datetime.Date.At), Date, Time)
	l.add("-", Interval, dyadic(func(a, b datetime.Time) interval { return interval{Micros: int64(a - b)} }), Time, Time)
	addShift(l, Date, Timestamp, func(_ *Call, d datetime.Date, by interval) timestamp { return d.At(0).Add(by, nil) })
	addShift(l, Time, Time, func(_ *Call, t datetime.Time, by interval) datetime.Time { return t.Add(by) })
	for _, t := range [...]Type{Timestamp, TimestampZ} {
		addShift(l, t, t, func(c *Call, at timestamp, by interval) timestamp { return at.Add(by, c.Env.zoneOf(t)) })
		l.add("-", Interval, dyadic(timestamp.Sub), t, t)
	}

	l.add("+", Interval, dyadic(interval.Add), Interval, Interval)
	l.add("-", Interval, dyadic(func(a, b interval) interval { return a.Add(b.Neg()) }), Interval, Interval)
	l.add("-", Interval, unary(interval.Neg), Interval)
	l.addCommutative("*", Interval, dyadic(multiplyInterval), Interval, Float8)
	l.add("/", Interval, dyadic(divideInterval), Interval, Float8)
}

func multiplyInterval(v interval, factor float64) interval {
	return v.Scale(func(part float64) float64 { return part * factor })
}

func divideInterval(v interval, divisor float64) interval {
	if divisor == 0 {
		panic(divisionByZero())
	}
	return v.Scale(func(part float64) float64 { return part / divisor })
}

// addClock adds the functions that return the current date or time.
func (l library) addClock() {
	wall := func(c *Call) timestamp { return c.Env.session().Now.ToWall(c.Env.zoneOf(TimestampZ)) }
	round := func(v []Value, micros int64) int64 {
		return datetime.RoundMicros(micros, int(max(optional[int64](v, 0, 6), 0)))
	}

	l.add("now transaction_timestamp", TimestampZ, general(func(c *Call, _ []Value) timestamp { return c.Env.session().Now }))
	l.add("current_timestamp", TimestampZ, general(func(c *Call, v []Value) timestamp {
		return timestamp(round(v, int64(c.Env.session().Now)))
	}), Int4).withOptional(1)
	l.add("localtimestamp", Timestamp, general(func(c *Call, v []Value) timestamp {
		return timestamp(round(v, int64(wall(c))))
	}), Int4).withOptional(1)
	l.add("localtime", Time, general(func(c *Call, v []Value) datetime.Time {
		_, clock := wall(c).Split()
		return datetime.Time(round(v, int64(clock)))
	}), Int4).withOptional(1)
	l.add("current_date", Date, general(func(c *Call, _ []Value) datetime.Date { return today(c) }))
	l.add("statement_timestamp", TimestampZ, general(func(c *Call, _ []Value) timestamp {
		if c.Env == nil || c.Env.Statement.IsZero() {
			return c.Env.session().Now
		}
		return datetime.FromGo(c.Env.Statement)
	}))
	l.add("clock_timestamp", TimestampZ, general(func(*Call, []Value) timestamp { return datetime.FromGo(time.Now()) })).IsVolatile = true
}

func today(c *Call) datetime.Date {
	date, _ := c.Env.session().Now.ToWall(c.Env.zoneOf(TimestampZ)).Split()
	return date
}

func (l library) addDates() {
	for _, t := range [...]Type{Date, Time, Timestamp, TimestampZ, Interval} {
		l.add("extract", Numeric, general(extract), Text, t)
		l.add("date_part", Float8, general(datePart), Text, t)
	}
	for _, t := range [...]Type{Timestamp, TimestampZ} {
		l.add("date_trunc", t, general(func(c *Call, v []Value) timestamp {
			return v[1].(timestamp).Trunc(v[0].(string), c.Env.zoneOf(t))
		}), Text, t)
		l.add("age", Interval, general(func(c *Call, v []Value) interval {
			if len(v) == 1 {
				v = []Value{today(c).At(0).FromWall(c.Env.zoneOf(t)), v[0]}
			}
			return v[0].(timestamp).Age(v[1].(timestamp), c.Env.zoneOf(t))
		}), t, t).withOptional(1)
		l.add("to_char", Text, general(func(c *Call, v []Value) Value {
			at := v[0].(timestamp)
			if at.IsFinite() && v[1] != "" {
				return at.Format(checkTemplate(v[1].(string)), c.Env.zoneOf(t))
			}
			return nil
		}), t, Text)
		l.add("date_bin", t, ternary(binTimestamp), Interval, t, t)
		l.add("isfinite", Bool, unary(timestamp.IsFinite), t)
		l.addOverlaps(t)
	}

	l.addOverlaps(Time)
	l.add("isfinite", Bool, unary(func(interval) bool { return true }), Interval)
	l.add("isfinite", Bool, unary(datetime.Date.IsFinite), Date)
	l.add("date_trunc", Interval, swapped(dyadic(interval.Trunc)), Text, Interval)
	l.add("date_trunc", TimestampZ, ternary(func(unit string, at timestamp, zone string) timestamp {
		return at.Trunc(unit, datetime.FindZone(zone))
	}), Text, TimestampZ, Text)
	l.add("justify_days", Interval, unary(interval.JustifyDays), Interval)
	l.add("justify_hours", Interval, unary(interval.JustifyHours), Interval)
	l.add("justify_interval", Interval, unary(interval.Justify), Interval)
	for _, t := range [...]Type{Text, Interval} {
		l.add("timezone", Timestamp, atTimeZone(timestamp.ToWall), t, TimestampZ)
		l.add("timezone", TimestampZ, atTimeZone(timestamp.FromWall), t, Timestamp)
	}

	l.add("to_char", Text, dyadic(func(v interval, template string) Value {
		return orNull(v.Format(checkTemplate(template)), template != "")
	}), Interval, Text)
	l.add("to_date", Date, dyadic(datetime.ToDate), Text, Text)
	l.add("to_timestamp", TimestampZ, unary(datetime.FromUnix), Float8)
	l.add("to_timestamp", TimestampZ, general(func(c *Call, v []Value) timestamp {
		return datetime.ToTimestamp(v[0].(string), v[1].(string), c.Env.zoneOf(TimestampZ))
	}), Text, Text)

	l.add("make_date", Date, general(makeDate), Int4, Int4, Int4).ArgNames = []string{"year", "month", "day"}
	l.add("make_time", Time, general(makeTime), Int4, Int4, Float8).ArgNames = []string{"hour", "min", "sec"}
	l.add("make_timestamp", Timestamp, general(makeTimestamp), Int4, Int4, Int4, Int4, Int4, Float8)
	l.add("make_timestamptz", TimestampZ, general(makeTimestamp), Int4, Int4, Int4, Int4, Int4, Float8, Text).withOptional(1)
	l.add("make_interval", Interval, general(makeInterval), Int4, Int4, Int4, Int4, Int4, Int4, Float8).withOptional(7).
		ArgNames = []string{"years", "months", "weeks", "days", "hours", "mins", "secs"}
}

func atTimeZone(shift func(timestamp, *time.Location) timestamp) evaluator {
	return dyadic(func(zone Value, at timestamp) timestamp {
		if !at.IsFinite() {
			return at
		}
		return shift(at, findZone(zone))
	})
}

// findZone returns the time zone for a name, or for an interval that gives its offset from UTC.
func findZone(v Value) *time.Location {
	offset, isInterval := v.(interval)
	if !isInterval {
		return datetime.FindZone(v.(string))
	}
	if offset.Months != 0 || offset.Days != 0 {
		panic(invalidArgument("an interval time zone must not include months or days"))
	} else if max(offset.Micros, -offset.Micros) > datetime.Day {
		panic(pgparse.Unsupported("a time zone that is over a day from UTC"))
	}
	return time.FixedZone("", int(offset.Micros/datetime.Second))
}

func extract(c *Call, v []Value) Value {
	unit := v[0].(string)
	switch at := v[1].(type) {
	case datetime.Date:
		return orNull(at.Extract(unit))
	case datetime.Time:
		return at.Extract(unit)
	case timestamp:
		return orNull(at.Extract(unit, c.Env.zoneOf(c.Args[1])))
	}
	return v[1].(interval).Extract(unit)
}

// datePart is like extract, but returns a float. It adds the fraction of a second last, as Postgres does.
func datePart(c *Call, v []Value) Value {
	if date, ok := v[1].(datetime.Date); ok {
		v = []Value{v[0], date.At(0)}
	}
	n, ok := extract(c, v).(numeric.Number)
	if !ok {
		return nil
	}

	span, isInterval := v[1].(interval)
	isEpoch := strings.EqualFold(v[0].(string), "epoch")
	switch {
	case isEpoch && isInterval:
		const day = 86400
		return float64(span.Micros)/datetime.Second + 365.25*day*float64(span.Months/12) + 30*day*float64(span.Months%12) +
			day*float64(span.Days)
	case isEpoch || !n.IsFinite():
		return n.Float()
	}
	whole := n.Trunc(0)
	if n.Scale() == 3 { // the unit is milliseconds
		whole = n.Trunc(-3)
	}
	return whole.Float() + n.Sub(whole).Float()
}

func binTimestamp(stride interval, at, origin timestamp) timestamp {
	if stride.Months != 0 && at.IsFinite() && origin.IsFinite() {
		panic(pgparse.Errorf(pgparse.CodeUnsupported, "timestamps cannot be binned into intervals containing months or years"))
	}
	return at.Bin(stride, origin)
}

// addOverlaps adds OVERLAPS for periods given as a start and either an end or a length.
func (l library) addOverlaps(t Type) {
	for _, first := range [...]Type{t, Interval} {
		for _, second := range [...]Type{t, Interval} {
			l.add("overlaps", Bool, general(overlaps), t, first, t, second).withNulls()
		}
	}
}

// overlaps reports whether two periods overlap, or returns NULL if that is unknown. The ends of a period may
// be in either order, and one of them may be NULL.
func overlaps(c *Call, v []Value) Value {
	order := func(a, b Value) int { return compare(c.Args[0], a, b) }
	first, second := [2]Value(v[:2]), [2]Value(v[2:])
	for _, period := range [...]*[2]Value{&first, &second} {
		if length, ok := period[1].(interval); ok {
			switch start := period[0].(type) {
			case timestamp:
				period[1] = start.Add(length, c.Env.zoneOf(c.Args[0]))
			case datetime.Time:
				period[1] = start.Add(length)
			default:
				period[1] = nil
			}
		}
		if order(period[0], period[1]) > 0 {
			period[0], period[1] = period[1], period[0]
		}
	}
	if order(first[0], second[0]) > 0 {
		first, second = second, first
	}

	switch {
	case second[0] == nil || first[1] == nil:
		return nil
	case order(first[0], second[0]) == 0:
		return orNull(true, second[1] != nil)
	case order(second[0], first[1]) < 0:
		return true
	}
	return orNull(false, second[1] != nil)
}

func fieldOutOfRange() error { return pgparse.Errorf("22008", "date/time field value out of range") }

func makeDate(_ *Call, v []Value) datetime.Date {
	year := v[0].(int64)
	date, ok := datetime.MakeDate(int(year+boolToInt(year < 0)), int(v[1].(int64)), int(v[2].(int64)))
	if !ok || year == 0 {
		panic(fieldOutOfRange())
	}
	return date
}

func makeTime(_ *Call, v []Value) datetime.Time {
	hour, minute, micros := v[0].(int64), v[1].(int64), math.RoundToEven(v[2].(float64)*datetime.Second)
	clock := hour*datetime.Hour + minute*datetime.Minute + int64(micros)
	if hour < 0 || hour > 24 || minute < 0 || minute > 59 || !(micros >= 0 && micros <= datetime.Minute) || clock > datetime.Day {
		panic(fieldOutOfRange())
	}
	return datetime.Time(clock)
}

func makeTimestamp(c *Call, v []Value) timestamp {
	zone := c.Env.zoneOf(c.Result)
	name := optional(v, 6, "")
	if strings.HasPrefix(name, "+") || strings.HasPrefix(name, "-") {
		return c.Env.session().ParseMoment(string(makeTimestamp(&Call{}, v[:6]).Append(nil, nil)) + name)
	} else if len(v) > 6 {
		zone = datetime.FindZone(name)
	}
	return makeDate(c, v).At(makeTime(c, v[3:])).FromWall(zone)
}

func makeInterval(_ *Call, v []Value) interval {
	n := func(at int) int64 { return optional[int64](v, at, 0) }
	return datetime.MakeInterval(12*n(0)+n(1), 7*n(2)+n(3), 60*n(4)+n(5), optional(v, 6, 0.0))
}
