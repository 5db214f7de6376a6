// Package calendar computes with dates as Postgres does: it truncates them, extracts their parts, adds
// intervals and formats them by a pattern. It works in the zone of the time that it is given, and knows no
// SQL.
package calendar

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/contract/exact"
)

// unitOf returns the one name of a unit, which may be written in the plural or short.
func unitOf(word string) string {
	word = strings.ToLower(word)
	for _, names := range [...][]string{
		{"microsecond", "us", "usec"}, {"millisecond", "ms", "msec"}, {"second", "s", "sec"}, {"minute", "m", "min"},
		{"hour", "h", "hr"}, {"day", "d"}, {"week", "w"}, {"month", "mon"}, {"quarter"}, {"year", "y", "yr"}, {"decade"},
	} {
		if slices.Contains(names, word) || len(word) > 2 && slices.Contains(names, strings.TrimSuffix(word, "s")) {
			return names[0]
		}
	}
	return word
}

// lengthOf returns how long a unit is: in months if that differs between them.
func lengthOf(unit string) (months int, fixed time.Duration) {
	switch unit {
	case "microsecond":
		return 0, time.Microsecond
	case "millisecond":
		return 0, time.Millisecond
	case "second":
		return 0, time.Second
	case "minute":
		return 0, time.Minute
	case "hour":
		return 0, time.Hour
	case "day":
		return 0, 24 * time.Hour
	case "week":
		return 0, 7 * 24 * time.Hour
	case "month":
		return 1, 0
	case "quarter":
		return 3, 0
	case "year":
		return 12, 0
	case "decade":
		return 120, 0
	}
	return 0, 0
}

// Truncate returns the start of the unit that contains a time in UTC. Weeks start on Monday.
func Truncate(at time.Time, unit string) (time.Time, error) {
	months, fixed := lengthOf(unitOf(unit))
	switch {
	case fixed > 0:
		return at.Truncate(fixed), nil // counts from 1 January of the year 1, a Monday
	case months > 0:
		n := (at.Year()*12 + int(at.Month()) - 1) / months * months
		return time.Date(n/12, time.Month(n%12+1), 1, 0, 0, 0, 0, time.UTC), nil
	}
	return at, fmt.Errorf("%.40q is not a unit of time", unit)
}

// Part returns a field of a time, such as its year, or with epoch the seconds since 1970.
func Part(at time.Time, field string) (exact.Number, error) {
	seconds := func(whole int64) exact.Number {
		fraction, digits := int64(at.Nanosecond()), 9
		for ; digits > 0 && fraction%10 == 0; digits-- {
			fraction /= 10
		}
		return exact.Int(whole).Add(exact.Of(fraction, digits))
	}

	var n int
	switch unitOf(field) {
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
		return exact.Number{}, fmt.Errorf("%.40q is not a part of a date", field)
	}
	return exact.Int(int64(n)), nil
}

// ErrRange is returned for a date outside the years 1 to 9999.
var ErrRange = errors.New("a date lies outside the years 1 to 9999")

// Add adds a multiple of an interval such as "1 month 2 days". If the new month lacks the day, its last day
// is used.
func Add(at time.Time, interval string, times exact.Number) (time.Time, error) {
	months, nanoseconds, ok := parseInterval(interval)
	if !ok {
		return at, fmt.Errorf("%.40q is not an interval", interval)
	}
	if months = months.Mul(times); months.Cmp(months.Truncate()) != 0 {
		return at, fmt.Errorf("an interval has %s months, and only whole ones can be added", months.Append(nil))
	}
	n, fits := months.Truncate().Int64()
	if !fits || n < -120_000 || n > 120_000 {
		return at, ErrRange
	}

	last := time.Date(at.Year(), at.Month()+time.Month(n)+1, 0, 0, 0, 0, 0, time.UTC).Day()
	at = at.AddDate(0, int(n), min(at.Day(), last)-at.Day())
	seconds, _ := Part(at, "epoch")
	return FromEpoch(seconds.Add(nanoseconds.Mul(times).Mul(exact.Of(1, 9))))
}

// FromEpoch returns the time in UTC at a number of seconds since the start of 1970.
func FromEpoch(seconds exact.Number) (time.Time, error) {
	const first, last = -62_135_596_800, 253_402_300_799
	whole, fits := seconds.Floor().Int64()
	if !fits || whole < first || whole > last {
		return time.Time{}, ErrRange
	}
	nanoseconds, _ := seconds.Sub(exact.Int(whole)).Mul(exact.Int(1e9)).Floor().Int64()
	return time.Unix(whole, nanoseconds).UTC(), nil
}

// parseInterval reads numbers with units, and hours:minutes:seconds. A number without a unit counts seconds.
func parseInterval(text string) (months, nanoseconds exact.Number, ok bool) {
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
			n, isNumber := exact.Read([]byte(amount))
			inMonths, fixed := lengthOf(unitOf(units[i]))
			if !isNumber || inMonths == 0 && fixed == 0 {
				return months, nanoseconds, false
			} else if i > 0 && digits[0] == '-' {
				n = n.Neg()
			}
			months, nanoseconds = months.Add(n.Mul(exact.Int(int64(inMonths)))), nanoseconds.Add(n.Mul(exact.Int(int64(fixed))))
		}
	}
	return months, nanoseconds, len(words) > 0
}

func isLetter(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
