package datetime

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/pgparse"
)

// unitNamed returns the standard name of a unit of time, or the word itself if it is no other spelling.
func unitNamed(word string) string {
	switch word = strings.ToLower(word); word {
	case "us", "usec", "usecs", "usecond", "useconds", "microsecon", "microseconds":
		return "microsecond"
	case "ms", "msec", "msecs", "msecond", "mseconds", "millisecon", "milliseconds":
		return "millisecond"
	case "s", "sec", "secs", "seconds":
		return "second"
	case "m", "min", "mins", "minutes":
		return "minute"
	case "h", "hr", "hrs", "hours":
		return "hour"
	case "d", "days":
		return "day"
	case "w", "weeks":
		return "week"
	case "mon", "mons", "months":
		return "month"
	case "qtr":
		return "quarter"
	case "y", "yr", "yrs", "years":
		return "year"
	case "dec", "decs", "decades":
		return "decade"
	case "c", "cent", "centuries":
		return "century"
	case "mil", "mils", "millennia":
		return "millennium"
	}
	return word
}

// unitLength returns the length of a unit, which has only one of an interval's parts. It is zero for others.
func unitLength(unit string) Interval {
	switch unit {
	case "microsecond":
		return Interval{Micros: 1}
	case "millisecond":
		return Interval{Micros: 1000}
	case "second":
		return Interval{Micros: Second}
	case "minute":
		return Interval{Micros: Minute}
	case "hour":
		return Interval{Micros: Hour}
	case "day":
		return Interval{Days: 1}
	case "week":
		return Interval{Days: 7}
	case "month":
		return Interval{Months: 1}
	case "year":
		return Interval{Months: 12}
	case "decade":
		return Interval{Months: 120}
	case "century":
		return Interval{Months: 1200}
	case "millennium":
		return Interval{Months: 12000}
	}
	return Interval{}
}

// intervalReader sums the quantities of an interval's text.
type intervalReader struct {
	text                 string
	months, days, micros int64
	seen                 []string // units, each of which may be given once
}

func (r *intervalReader) invalid() error {
	return pgparse.Errorf(codeFormat, "invalid input syntax for type interval: %.80q", r.text).
		WithHint("write an interval as 1 year 2 months 3 days 04:05:06")
}

func (r *intervalReader) overflow() error {
	return pgparse.Errorf(codeInterval, "interval field value out of range: %.80q", r.text)
}

// ParseInterval reads an interval. A last number without a unit has the unit lastUnit, such as "second".
func ParseInterval(text, lastUnit string) Interval {
	r := intervalReader{text: text}
	if len(text) > maxInputBytes {
		panic(r.invalid())
	}
	if rest, ok := strings.CutPrefix(text, "P"); ok && rest != "" {
		r.readISO(rest)
	} else {
		r.readFields(r.split(strings.ToLower(text)), lastUnit)
	}

	if r.days != int64(int32(r.days)) {
		panic(r.overflow())
	}
	return makeInterval(r.months, r.days, r.micros)
}

// split cuts a text into words and signed numbers, which may hold colons and dashes.
func (r *intervalReader) split(text string) (fields []string) {
	for text != "" {
		sign, n := "", 1
		if text[0] == '+' || text[0] == '-' {
			sign, text = text[:1], strings.TrimLeft(text[1:], " ")
			if text == "" || !isDigit(text[0]) && text[0] != '.' {
				panic(r.invalid())
			}
		}

		switch c := text[0]; {
		case isLetter(c):
			n = span(text, isLetter)
			fields = append(fields, text[:n])
		case isDigit(c) || c == '.':
			n = span(text, func(c byte) bool { return isDigit(c) || c == '.' || c == ':' || c == '-' })
			fields = append(fields, sign+text[:n])
		case !isSpace(c) && c != '@' && c != ',':
			panic(r.invalid())
		}
		text = text[n:]
	}
	return fields
}

// readFields goes backwards, since a unit follows its number, and a number before a time counts days.
func (r *intervalReader) readFields(fields []string, unit string) {
	isAgo := false
	for _, field := range slices.Backward(fields) {
		switch {
		case field == "ago":
			isAgo = true
		case isLetter(field[0]):
			if unit = unitNamed(field); unitLength(unit) == (Interval{}) {
				panic(r.invalid())
			}
		case strings.Contains(field, ":"):
			r.addClock(field)
			unit = "day"
		case strings.Contains(field[1:], "-"):
			r.addYearsAndMonths(field)
			unit = "month"
		default:
			r.claim(unit)
			if r.add(field, unit); unit == "hour" {
				unit = "day"
			}
		}
	}

	if len(r.seen) == 0 {
		panic(r.invalid())
	}
	if isAgo {
		r.months, r.days, r.micros = -r.months, -r.days, -r.micros
	}
}

func (r *intervalReader) claim(units ...string) {
	for _, unit := range units {
		if slices.Contains(r.seen, unit) {
			panic(r.invalid())
		}
		r.seen = append(r.seen, unit)
	}
}

func cutSign(field string) (sign, rest string) {
	if field[0] == '+' || field[0] == '-' {
		return field[:1], field[1:]
	}
	return "", field
}

func (r *intervalReader) addClock(field string) {
	r.claim("hour", "minute", "second", "millisecond", "microsecond")
	sign, field := cutSign(field)
	parts := strings.Split(field, ":")
	if len(parts) == 2 && strings.Contains(parts[1], ".") {
		parts = []string{"0", parts[0], parts[1]}
	}
	if len(parts) > 3 || !isNumber(parts[0]) || !isNumber(parts[1]) {
		panic(r.invalid())
	}

	for i, part := range parts {
		if n, _ := strconv.ParseFloat(part, 64); i > 0 && n >= float64(59+i) {
			panic(r.overflow())
		}
		r.add(sign+part, [...]string{"hour", "minute", "second"}[i])
	}
}

func (r *intervalReader) addYearsAndMonths(field string) {
	r.claim("month")
	sign, field := cutSign(field)
	years, months, _ := strings.Cut(field, "-")
	if !isNumber(years) || !isNumber(months) {
		panic(r.invalid())
	}
	if n, _ := strconv.Atoi(months); n > 11 {
		panic(r.overflow())
	}
	r.add(sign+years, "year")
	r.add(sign+months, "month")
}

// add adds so many of a unit. A fraction of a year becomes months, and other fractions days and time.
func (r *intervalReader) add(number, unit string) {
	sign, number := cutSign(number + " ")
	wholeText, fractionText, _ := strings.Cut(strings.TrimSpace(number), ".")
	if !isNumber(wholeText + fractionText) {
		panic(r.invalid())
	}
	whole, err := strconv.ParseInt(sign+"0"+wholeText, 10, 64)
	fraction, _ := strconv.ParseFloat(sign+"0."+fractionText, 64)

	length := unitLength(unit)
	size := int64(length.Months+length.Days) + length.Micros
	limit := float64(math.MaxInt32)
	if length.Micros != 0 {
		limit = (math.MaxInt64 - math.Abs(float64(r.micros))) / float64(size)
	}
	if err != nil || math.Abs(float64(whole)) > limit {
		panic(r.overflow())
	}

	fraction *= float64(size)
	switch {
	case length.Months > 1:
		r.months += whole*size + int64(math.RoundToEven(fraction))
		return
	case length.Months == 1:
		r.months += whole
		fraction *= daysPerMonth
	case length.Days != 0:
		r.days += whole * size
	default:
		r.micros += whole * size
	}
	if length.Micros == 0 {
		r.days += int64(fraction)
		fraction = (fraction - math.Trunc(fraction)) * Day
	}
	if r.micros += int64(fraction); math.Abs(fraction-math.Trunc(fraction)) > 0.5 {
		r.micros += int64(math.Copysign(1, fraction))
	}
}

// readISO reads what follows the P in P1Y2M3DT4H5M6S.
func (r *intervalReader) readISO(text string) {
	letters, units := "YMWD", []string{"year", "month", "week", "day"}
	for text != "" {
		if text[0] == 'T' {
			letters, units, text = "HMS", []string{"hour", "minute", "second"}, text[1:]
			continue
		}
		n := span(text, func(c byte) bool { return isDigit(c) || c == '.' || c == '-' })
		if n == 0 || n == len(text) || !strings.Contains(letters, text[n:n+1]) {
			panic(r.invalid())
		}
		r.add(text[:n], units[strings.IndexByte(letters, text[n])])
		text = text[n+1:]
	}
}
