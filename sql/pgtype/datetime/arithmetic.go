package datetime

import (
	"cmp"
	"math"
	"strings"
	"time"

	"aergo/sql/pgparse"
)

func makeInterval(months, days, micros int64) Interval {
	if months != int64(int32(months)) || days != int64(int32(days)) {
		panic(outOfRange("interval"))
	}
	return Interval{Months: int32(months), Days: int32(days), Micros: micros}
}

// MakeInterval builds an interval from its parts, and panics if they are out of range.
func MakeInterval(months, days, minutes int64, seconds float64) Interval {
	if max(minutes, -minutes) > math.MaxInt64/Minute {
		panic(outOfRange("interval"))
	}
	return makeInterval(months, days, addMicros(minutes*Minute, toMicros(seconds*Second), "interval"))
}

func toMicros(f float64) int64 {
	if !(math.Abs(f) < math.MaxInt64) {
		panic(outOfRange("interval"))
	}
	return int64(math.RoundToEven(f))
}

func addMicros(a, b int64, what string) int64 {
	sum := a + b
	if (sum > a) != (b > 0) {
		panic(outOfRange(what))
	}
	return sum
}

// AddDays returns the date the given number of days after d.
func (d Date) AddDays(days int64) Date {
	if !d.IsFinite() {
		return d
	}
	return CheckDate(int64(d) + days)
}

// Sub returns the days from e to d.
func (d Date) Sub(e Date) int64 {
	if !d.IsFinite() || !e.IsFinite() {
		panic(outOfRange("the difference of infinite dates is"))
	}
	return int64(d) - int64(e)
}

// Add returns t + v, wrapping around at midnight.
func (t Time) Add(v Interval) Time {
	_, micros := floorDiv(int64(t)+v.Micros, Day) // the sum wraps around at 2^63, as in Postgres
	return Time(micros)
}

// Add returns t + v. It adds the months and then the days in the wall-clock time of zone, and then the
// microseconds. A day beyond the end of the resulting month becomes that month's last day.
func (t Timestamp) Add(v Interval, zone *time.Location) Timestamp {
	if !t.IsFinite() {
		return t
	}
	if v.Months != 0 {
		date, clock := t.ToWall(zone).Split()
		year, month, day := date.Go().Date()
		target := int(month) + int(v.Months)
		t = CheckDate(dayNumber(year, target, min(day, daysIn(year, target)))).At(clock).FromWall(zone)
	}
	if v.Days != 0 {
		date, clock := t.ToWall(zone).Split()
		t = date.AddDays(int64(v.Days)).At(clock).FromWall(zone)
	}
	return CheckTimestamp(addMicros(int64(t), v.Micros, "timestamp"))
}

// Sub returns the days and the time from u to t.
func (t Timestamp) Sub(u Timestamp) Interval {
	if !t.IsFinite() || !u.IsFinite() {
		panic(outOfRange("the difference of infinite timestamps is"))
	}
	return Interval{Micros: addMicros(int64(t), -int64(u), "interval")}.JustifyHours()
}

// Age returns the years, months, days and time from u to t, in the wall-clock time of zone. If the difference
// in days is negative, a month is converted to days, using the length of the earlier timestamp's month.
func (t Timestamp) Age(u Timestamp, zone *time.Location) Interval {
	if !t.IsFinite() || !u.IsFinite() {
		panic(pgparse.Unsupported("age of an infinite timestamp"))
	} else if t < u {
		return u.Age(t, zone).Neg()
	}

	lateDate, lateClock := t.ToWall(zone).Split()
	earlyDate, earlyClock := u.ToWall(zone).Split()
	late, early := lateDate.Go(), earlyDate.Go()
	months := 12*(late.Year()-early.Year()) + int(late.Month()-early.Month())
	days, micros := late.Day()-early.Day(), int64(lateClock-earlyClock)
	if micros < 0 {
		micros += Day
		days--
	}
	for ; days < 0; months-- {
		days += daysIn(early.Year(), int(early.Month()))
	}
	return makeInterval(int64(months), int64(days), micros)
}

// Bin implements date_bin. It divides time into bins of length stride, aligned to origin, and returns the
// start of the bin that contains t.
func (t Timestamp) Bin(stride Interval, origin Timestamp) Timestamp {
	if !t.IsFinite() {
		return t
	}
	length := addMicros(toMicros(float64(stride.Days)*Day), stride.Micros, "interval")
	if length <= 0 || !origin.IsFinite() {
		panic(outOfRange("the stride or origin of date_bin is"))
	}
	_, rest := floorDiv(addMicros(int64(t), -int64(origin), "interval"), length)
	return CheckTimestamp(int64(t) - rest)
}

// Span returns the length of an interval in whole days and remaining microseconds, counting 30 days per
// month.
func (v Interval) Span() (days, micros int64) {
	days, micros = floorDiv(v.Micros, Day)
	return days + int64(v.Months)*daysPerMonth + int64(v.Days), micros
}

// Cmp compares two intervals by their total lengths, as Span returns them.
func (v Interval) Cmp(w Interval) int {
	daysV, microsV := v.Span()
	daysW, microsW := w.Span()
	return cmp.Or(cmp.Compare(daysV, daysW), cmp.Compare(microsV, microsW))
}

// Neg returns -v.
func (v Interval) Neg() Interval {
	if v.Micros == math.MinInt64 {
		panic(outOfRange("interval"))
	}
	return makeInterval(-int64(v.Months), -int64(v.Days), -v.Micros)
}

// Add returns v + w.
func (v Interval) Add(w Interval) Interval {
	return makeInterval(int64(v.Months)+int64(w.Months), int64(v.Days)+int64(w.Days), addMicros(v.Micros, w.Micros, "interval"))
}

// Scale applies scale, a multiplication or division, to the interval's months, days and time. Fractions of
// months become days, and fractions of days become time.
func (v Interval) Scale(scale func(float64) float64) Interval {
	roundMicro := func(f float64) float64 { return math.RoundToEven(f*1e6) / 1e6 }
	months, monthFraction := math.Modf(scale(float64(v.Months)))
	days, dayFraction := math.Modf(scale(float64(v.Days)))
	if !(math.Abs(months) <= -math.MinInt32 && math.Abs(days) <= -math.MinInt32) {
		panic(outOfRange("interval"))
	}

	spilled := roundMicro(monthFraction * daysPerMonth)
	seconds := roundMicro((dayFraction + spilled - math.Trunc(spilled)) * secondsPerDay)
	wholeDays := math.Trunc(seconds / secondsPerDay)
	seconds -= wholeDays * secondsPerDay
	return makeInterval(int64(months), int64(days+wholeDays+math.Trunc(spilled)), toMicros(scale(float64(v.Micros))+float64(seconds*Second)))
}

// carry moves whole multiples of size from low to high, and then gives both the same sign.
func carry(high, low, size int64) (int64, int64) {
	high, low = high+low/size, low%size
	switch {
	case high > 0 && low < 0:
		return high - 1, low + size
	case high < 0 && low > 0:
		return high + 1, low - size
	}
	return high, low
}

// JustifyHours turns each 24 hours into a day.
func (v Interval) JustifyHours() Interval {
	days, micros := carry(int64(v.Days), v.Micros, Day)
	return makeInterval(int64(v.Months), days, micros)
}

// JustifyDays turns each 30 days into a month.
func (v Interval) JustifyDays() Interval {
	months, days := carry(int64(v.Months), int64(v.Days), daysPerMonth)
	return makeInterval(months, days, v.Micros)
}

// Justify turns hours into days and days into months, and gives all parts the same sign.
func (v Interval) Justify() Interval {
	days, micros := v.Span()
	days, micros = carry(days, micros, Day)
	return makeInterval(days/daysPerMonth, days%daysPerMonth, micros)
}

// Trunc drops the parts of an interval that are smaller than a unit.
func (v Interval) Trunc(unit string) Interval {
	switch length := truncationLength(unit, "interval"); {
	case length.Months != 0:
		return Interval{Months: v.Months / length.Months * length.Months}
	case length.Days == 1:
		v.Micros = 0
	case length.Days != 0:
		panic(unsupportedUnit(unit, "interval"))
	default:
		v.Micros -= v.Micros % length.Micros
	}
	return v
}

func truncationLength(unit, typeName string) Interval {
	length := unitLength(unitNamed(unit))
	if unitNamed(unit) == "quarter" {
		length.Months = 3
	} else if length == (Interval{}) {
		panic(unsupportedUnit(unit, typeName))
	}
	return length
}

// unsupportedUnit returns the error for a unit that a type does not support. It distinguishes known units
// from unrecognized words.
func unsupportedUnit(unit, typeName string) error {
	const others = " quarter dow isodow doy isoyear julian epoch timezone timezone_hour timezone_minute "
	if unitLength(unitNamed(unit)) != (Interval{}) || strings.Contains(others, " "+unitNamed(unit)+" ") {
		return pgparse.Errorf(pgparse.CodeUnsupported, "unit %q not supported for type %s", unit, typeName)
	}
	return pgparse.Errorf(pgparse.CodeInvalidArgument, "unit %.40q not recognized for type %s", unit, typeName)
}
