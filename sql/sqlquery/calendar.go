package sqlquery

import (
	"slices"
	"strings"
	"time"

	"aergo/sql/dialect"
	"aergo/table/decimal"
)

// This file computes with dates as Postgres does: it truncates them, extracts their parts and adds intervals.
// It works in the zone of the given time, and does not depend on SQL.

// timeUnit is a unit of time. Its length is either a number of months or a fixed duration.
type timeUnit struct {
	name   string
	short  []string
	months int
	fixed  time.Duration
}

var timeUnits = [...]timeUnit{
	{"microsecond", []string{"us", "usec"}, 0, time.Microsecond},
	{"millisecond", []string{"ms", "msec"}, 0, time.Millisecond},
	{"second", []string{"s", "sec"}, 0, time.Second},
	{"minute", []string{"m", "min"}, 0, time.Minute},
	{"hour", []string{"h", "hr"}, 0, time.Hour},
	{"day", []string{"d"}, 0, 24 * time.Hour},
	{"week", []string{"w"}, 0, 7 * 24 * time.Hour},
	{"month", []string{"mon"}, 1, 0},
	{"quarter", nil, 3, 0},
	{"year", []string{"y", "yr"}, 12, 0},
	{"decade", nil, 120, 0},
}

// timeUnitOf returns the unit with the given name, which may be abbreviated or plural. For any other word,
// the unit's length is zero.
func timeUnitOf(word string) timeUnit {
	word = strings.ToLower(word)
	singular := word
	if len(word) > 2 {
		singular = strings.TrimSuffix(word, "s")
	}
	for _, u := range timeUnits {
		if u.name == singular || slices.Contains(u.short, singular) {
			return u
		}
	}
	return timeUnit{name: word}
}

// TruncateTime returns the start of the unit that contains a time in UTC. Weeks start on Monday.
func TruncateTime(at time.Time, unit string) (time.Time, error) {
	switch u := timeUnitOf(unit); {
	case u.fixed > 0:
		return at.Truncate(u.fixed), nil // Truncate counts from 1 January of the year 1, a Monday
	case u.months > 0:
		n := (at.Year()*12 + int(at.Month()) - 1) / u.months * u.months
		return time.Date(n/12, time.Month(n%12+1), 1, 0, 0, 0, 0, time.UTC), nil
	}
	return at, badArgument(dialect.OtherMistake, "use second, minute, hour, day, week, month, quarter, year or decade",
		"%.40q is not a unit of time", unit)
}

// TimeField returns a field of a time, such as its year. The field "epoch" gives the seconds since 1970.
func TimeField(at time.Time, field string) (decimal.Number, error) {
	seconds := func(whole int64) decimal.Number {
		fraction, digits := int64(at.Nanosecond()), 9
		for ; digits > 0 && fraction%10 == 0; digits-- {
			fraction /= 10
		}
		return decimal.Int(whole).Add(decimal.New(fraction, digits))
	}

	var n int
	switch timeUnitOf(field).name {
	case "epoch":
		return seconds(at.Unix()), nil
	case "second":
		return seconds(int64(at.Second())), nil
	case "minute":
		n = at.Minute()
	case "hour":
		n = at.Hour()
	case "day":
		n = at.Day()
	case "dow":
		n = int(at.Weekday())
	case "isodow":
		n = (int(at.Weekday())+6)%7 + 1
	case "doy":
		n = at.YearDay()
	case "week":
		_, n = at.ISOWeek()
	case "month":
		n = int(at.Month())
	case "quarter":
		n = (int(at.Month()) + 2) / 3
	case "year":
		n = at.Year()
	case "isoyear":
		n, _ = at.ISOWeek()
	default:
		return decimal.Number{}, badArgument(dialect.OtherMistake, "use year, isoyear, quarter, month, week, day, dow, isodow, doy, hour, minute, second or epoch",
			"%.40q is not a part of a date", field)
	}
	return decimal.Int(int64(n)), nil
}

// ErrDateRange is returned for a date outside the years 1 to 9999.
var ErrDateRange = badArgument(dialect.OtherMistake, "use a smaller interval or number of seconds, or exclude such rows with WHERE",
	"the date is outside the years 1 to 9999")

// AddInterval adds a multiple of an interval such as "1 month 2 days". If the new month lacks the day, its
// last day is used.
func AddInterval(at time.Time, interval string, times decimal.Number) (time.Time, error) {
	months, nanoseconds, ok := parseInterval(interval)
	if !ok {
		return at, badArgument(dialect.OtherMistake, "write numbers with units, as in '1 month 2 days', or a time, as in '01:30:00'",
			"%.40q is not an interval", interval)
	}
	months = months.Mul(times)
	if months.Cmp(months.Truncate()) != 0 {
		return at, badArgument(dialect.OtherMistake, "give the interval in days, as in '45 days'",
			"the interval has %s months, but only whole months can be added", months.Append(nil))
	}
	n, fits := months.Truncate().Int64()
	if !fits || n < -120_000 || n > 120_000 {
		return at, ErrDateRange
	}

	last := time.Date(at.Year(), at.Month()+time.Month(n)+1, 0, 0, 0, 0, 0, time.UTC).Day()
	at = at.AddDate(0, int(n), min(at.Day(), last)-at.Day())
	seconds, _ := TimeField(at, "epoch")
	return TimeFromEpoch(seconds.Add(nanoseconds.Mul(times).Mul(decimal.New(1, 9))))
}

// TimeFromEpoch returns the time in UTC at a number of seconds since the start of 1970.
func TimeFromEpoch(seconds decimal.Number) (time.Time, error) {
	const first, last = -62_135_596_800, 253_402_300_799
	whole, fits := seconds.Floor().Int64()
	if !fits || whole < first || whole > last {
		return time.Time{}, ErrDateRange
	}
	nanoseconds, _ := seconds.Sub(decimal.Int(whole)).Mul(decimal.Int(1e9)).Floor().Int64()
	return time.Unix(whole, nanoseconds).UTC(), nil
}

// parseInterval reads numbers with units, and hours:minutes:seconds. A number without a unit counts seconds.
func parseInterval(text string) (months, nanoseconds decimal.Number, ok bool) {
	words := strings.Fields(text)
	for rest := words; len(rest) > 0; rest = rest[1:] {
		digits := strings.TrimRightFunc(rest[0], isLetter)
		unit := rest[0][len(digits):]
		if unit == "" && len(rest) > 1 && isLetter(rune(rest[1][0])) {
			rest, unit = rest[1:], rest[1]
		}

		amounts, units := strings.Split(digits, ":"), []string{unit}
		if unit == "" && len(amounts) > 1 {
			units = []string{"hour", "minute", "second"}
		} else if unit == "" {
			units = []string{"second"}
		}
		if len(amounts) > len(units) {
			return months, nanoseconds, false
		}

		for i, amount := range amounts {
			n, isNumber := decimal.ParseLenient([]byte(amount))
			u := timeUnitOf(units[i])
			if !isNumber || u.months == 0 && u.fixed == 0 {
				return months, nanoseconds, false
			} else if i > 0 && digits[0] == '-' {
				n = n.Neg()
			}
			months, nanoseconds = months.Add(n.Mul(decimal.Int(int64(u.months)))), nanoseconds.Add(n.Mul(decimal.Int(int64(u.fixed))))
		}
	}
	return months, nanoseconds, len(words) > 0
}

func isLetter(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
