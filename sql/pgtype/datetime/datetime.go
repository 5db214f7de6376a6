// Package datetime implements Postgres' dates, times, timestamps and intervals: their input and output in the
// styles ISO, MDY and postgres, their arithmetic, and the templates of to_char and to_date.
//
// A nil *time.Location means that a timestamp is a wall-clock time without a zone. Functions panic with a
// *pgparse.Error on bad input and on results out of range; see pgparse.Catch.
package datetime

import (
	"math"
	"time"

	"aergo/sql/pgparse"
)

// Date counts days since 1 January 2000.
type Date int32

// Time counts microseconds since midnight, up to and including 24:00.
type Time int64

// Timestamp counts microseconds since 1 January 2000: in UTC if its type has a zone, else on the wall clock.
type Timestamp int64

// Interval keeps months, days and microseconds apart, since months and days differ in length.
type Interval struct {
	Months, Days int32
	Micros       int64
}

// The values infinity and -infinity.
const (
	DateInfinity         Date      = math.MaxInt32
	DateNegativeInfinity Date      = math.MinInt32
	Infinity             Timestamp = math.MaxInt64
	NegativeInfinity     Timestamp = math.MinInt64
)

// Lengths in microseconds.
const (
	Second = 1_000_000
	Minute = 60 * Second
	Hour   = 60 * Minute
	Day    = 24 * Hour
)

const (
	codeFormat   = "22007"
	codeOverflow = "22008"
	codeZone     = "22009"
	codeInterval = "22015"

	unixEpoch     = 946_684_800 // 1 January 2000, in seconds
	secondsPerDay = 86_400
	daysPerMonth  = 30
	// julianEpoch is the Julian day of 1 January 2000. Dates begin at Julian day 0.
	julianEpoch     = 2_451_545
	endOfDates      = 2_145_031_949 // 1 January 5874898
	endOfTimestamps = 106_751_983   // 1 January 294277
)

func outOfRange(what string) error { return pgparse.Errorf(codeOverflow, "%s out of range", what) }

// IsFinite reports whether d is neither infinity nor -infinity.
func (d Date) IsFinite() bool { return d != DateInfinity && d != DateNegativeInfinity }

// IsFinite reports whether t is neither infinity nor -infinity.
func (t Timestamp) IsFinite() bool { return t != Infinity && t != NegativeInfinity }

// CheckDate returns the date the given number of days after 1 January 2000, and panics if it is out of range.
func CheckDate(days int64) Date {
	if days < -julianEpoch || days >= endOfDates {
		panic(outOfRange("date"))
	}
	return Date(days)
}

// CheckTimestamp returns the timestamp the given number of microseconds after 1 January 2000, and panics if
// it is out of range.
func CheckTimestamp(micros int64) Timestamp {
	if micros < -julianEpoch*Day || micros >= endOfTimestamps*Day {
		panic(outOfRange("timestamp"))
	}
	return Timestamp(micros)
}

// floorDiv divides and rounds down, so that the remainder is not negative.
func floorDiv(a, b int64) (quotient, rest int64) {
	quotient, rest = a/b, a%b
	if rest < 0 {
		return quotient - 1, rest + b
	}
	return quotient, rest
}

// dayNumber returns the days since 1 January 2000. Year 0 is 1 BC. Months and days may overflow.
func dayNumber(year, month, day int) int64 {
	return (time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC).Unix() - unixEpoch) / secondsPerDay
}

func daysIn(year, month int) int { return int(dayNumber(year, month+1, 1) - dayNumber(year, month, 1)) }

// MakeDate returns a date of the Gregorian calendar, and reports whether it exists. Year 0 is 1 BC.
func MakeDate(year, month, day int) (Date, bool) {
	if month < 1 || month > 12 || day < 1 || day > 28 && day > daysIn(year, month) {
		return 0, false
	}
	return CheckDate(dayNumber(year, month, day)), true
}

// Go returns the midnight of a finite date in UTC.
func (d Date) Go() time.Time { return time.Unix(int64(d)*secondsPerDay+unixEpoch, 0).UTC() }

// Go returns a finite timestamp in UTC.
func (t Timestamp) Go() time.Time {
	seconds, micros := floorDiv(int64(t), Second)
	return time.Unix(seconds+unixEpoch, micros*1000).UTC()
}

// FromGo converts a time.Time to a Timestamp, truncating it to microseconds.
func FromGo(at time.Time) Timestamp {
	return Timestamp((at.Unix()-unixEpoch)*Second + int64(at.Nanosecond()/1000))
}

// FromUnix returns the timestamp for a Unix time in seconds.
func FromUnix(seconds float64) Timestamp {
	switch {
	case math.IsInf(seconds, 1):
		return Infinity
	case math.IsInf(seconds, -1):
		return NegativeInfinity
	case !(math.Abs(seconds-unixEpoch) < endOfTimestamps*secondsPerDay):
		panic(outOfRange("timestamp"))
	}
	return CheckTimestamp(int64(math.RoundToEven((seconds - unixEpoch) * Second)))
}

// At combines a date and a time of day into a timestamp.
func (d Date) At(clock Time) Timestamp {
	switch {
	case d == DateInfinity:
		return Infinity
	case d == DateNegativeInfinity:
		return NegativeInfinity
	case d >= endOfTimestamps:
		panic(outOfRange("timestamp"))
	}
	return CheckTimestamp(int64(d)*Day + int64(clock))
}

// Split returns the date and the time of day.
func (t Timestamp) Split() (Date, Time) {
	switch t {
	case Infinity:
		return DateInfinity, 0
	case NegativeInfinity:
		return DateNegativeInfinity, 0
	}
	days, micros := floorDiv(int64(t), Day)
	return Date(days), Time(micros)
}

// RoundMicros rounds microseconds to the given number of fractional digits of a second, half away from zero.
func RoundMicros(micros int64, digits int) int64 {
	unit := int64(math.Pow10(6 - min(digits, 6)))
	if micros < 0 {
		return -((unit/2 - micros) / unit * unit)
	}
	return (micros + unit/2) / unit * unit
}
