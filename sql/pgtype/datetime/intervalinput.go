package datetime

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// unitNamed returns the canonical name of a unit of time. Any other word is returned in lower case.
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

// unitLength returns the length of a unit as an interval with one nonzero part, or the zero interval for an
// unknown unit.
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
	seen                 []string // the units read so far; each may appear only once
}

func (r *intervalReader) invalid() error {
	return pgparse.Errorf(codeFormat, "invalid input syntax for type interval: %.80q", r.text).
		WithHint("write an interval as 1 year 2 months 3 days 04:05:06")
}

func (r *intervalReader) overflow() error {
	return pgparse.Errorf(codeInterval, "interval field value out of range: %.80q", r.text)
}

// ParseInterval parses an interval. If the last number has no unit, it gets lastUnit, such as "second" or
// "minute to second".
func ParseInterval(text, lastUnit string) Interval {
	r := intervalReader{text: text}
	tokens, ok := tokenize(text)
	if !ok {
		panic(r.invalid())
	}
	if rest, ok := strings.CutPrefix(text, "P"); ok && rest != "" {
		r.readISO(rest)
	} else {
		r.readTokens(tokens, lastUnit)
	}

	if r.days != int64(int32(r.days)) {
		panic(r.overflow())
	}
	return makeInterval(r.months, r.days, r.micros)
}

// readTokens processes the tokens from last to first, because a unit follows its number, and a number before
// a time means days.
func (r *intervalReader) readTokens(tokens []token, unit string) {
	isAgo := false
	for _, t := range slices.Backward(tokens) {
		switch field := t.text; {
		case field == "ago":
			isAgo, unit = true, ""
		case t.kind == wordToken:
			unit = unitNamed(field)
			if unitLength(unit) == (Interval{}) {
				panic(r.invalid())
			}
		case isLetter(field[0]):
			panic(r.invalid())
		case strings.Contains(field, ":"):
			r.addClock(field, unit == "minute to second")
			unit = "day"
		case strings.Contains(field, "--"):
			panic(pgparse.Unsupported("two signs in a row in an interval"))
		case strings.Contains(field[1:], "-"):
			r.addYearsAndMonths(field)
			unit = "month"
		case unit == "":
			panic(r.invalid())
		default:
			unit = strings.TrimPrefix(unit, "minute to ")
			r.add(field, unit)
			r.claim(unit)
			if _, fraction, _ := strings.Cut(field, "."); unit == "second" && strings.Trim(fraction, "0") != "" {
				r.claim("millisecond", "microsecond")
			} else if unit == "hour" {
				unit = "day"
			}
		}
	}

	if len(r.seen) == 0 {
		panic(r.invalid())
	}
	if isAgo && r.micros == math.MinInt64 {
		panic(r.overflow())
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

// addClock reads a time such as 4:05 or 4:05:06.5. As in Postgres, it overwrites any microseconds that
// fractional fields later in the text have contributed.
func (r *intervalReader) addClock(field string, endsWithSeconds bool) {
	sign, field := cutSign(field)
	parts := strings.Split(field, ":")
	if len(parts) == 2 && (endsWithSeconds || strings.Contains(parts[1], ".")) {
		parts = []string{"0", parts[0], parts[1]}
	}
	for i, part := range parts {
		_, rest := cutNumber(part)
		if _, ok := parseFraction(rest); !ok || i < 2 && rest != "" || i > 2 {
			panic(r.invalid())
		}
	}

	r.micros = 0
	for i, part := range parts {
		if n, _ := cutNumber(part); i > 0 && n >= 59+i && sign == "" {
			panic(r.overflow())
		} else if i > 0 && n >= 59+i {
			panic(r.invalid())
		}
		r.add(sign+"0"+part, [...]string{"hour", "minute", "second"}[i])
	}
	r.claim("hour", "minute", "second", "millisecond", "microsecond")
}

func (r *intervalReader) addYearsAndMonths(field string) {
	sign, field := cutSign(field)
	years, months, _ := strings.Cut(field, "-")
	n, rest := cutNumber(months)
	if isNumber(years) && n > 11 {
		panic(r.overflow())
	} else if !isNumber(years) || rest != "" {
		panic(r.invalid())
	}
	r.add(sign+years, "year")
	r.add(sign+strconv.Itoa(n), "month")
	r.claim("month")
}

// add adds a quantity of a unit. A fraction of a year becomes months, and other fractions become days and
// time.
func (r *intervalReader) add(number, unit string) {
	sign, number := cutSign(number + " ")
	wholeText, fractionText, _ := strings.Cut(strings.TrimSpace(number), ".")
	if !isNumber(wholeText+fractionText) && number != ". " {
		panic(r.invalid())
	}
	whole, err := strconv.ParseInt(sign+"0"+wholeText, 10, 64)
	fraction, _ := strconv.ParseFloat(sign+"0."+fractionText, 64)

	length := unitLength(unit)
	size := int64(length.Months+length.Days) + length.Micros
	scaled := whole * size
	if length.Months > 1 { // Postgres counts years apart from months
		scaled /= 12
	}
	if err != nil || whole*size/size != whole || length.Micros == 0 && scaled != int64(int32(scaled)) {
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
		r.addMicros(whole * size)
	}
	if length.Micros == 0 {
		r.days += int64(fraction)
		fraction = (fraction - math.Trunc(fraction)) * Day
	}
	r.addMicros(int64(fraction))
	if math.Abs(fraction-math.Trunc(fraction)) > 0.5 {
		r.addMicros(int64(math.Copysign(1, fraction)))
	}
}

func (r *intervalReader) addMicros(n int64) {
	if sum := r.micros + n; (sum > r.micros) != (n > 0) {
		panic(r.overflow())
	}
	r.micros += n
}

// readISO reads an ISO 8601 interval such as P1Y2M3DT4H5M6S, without the leading P.
func (r *intervalReader) readISO(text string) {
	for part := range strings.SplitSeq(text, "T") {
		if strings.Contains(part, ":") || part != "" && spanOf(part, "-.") == len(part) {
			panic(pgparse.Unsupported("intervals in the alternative format of ISO 8601"))
		}
	}
	if strings.ContainsAny(text, "eExX") {
		panic(pgparse.Unsupported("exponents and hexadecimal numbers in an interval"))
	}

	letters, units := "YMWD", []string{"year", "month", "week", "day"}
	for text != "" {
		if text[0] == 'T' {
			letters, units, text = "HMS", []string{"hour", "minute", "second"}, text[1:]
			continue
		}
		n := lexer.PrefixLength(text, func(c byte) bool { return isDigit(c) || c == '.' || c == '-' })
		if strings.Trim(text[:n], ".-") == "" || n == len(text) || !strings.Contains(letters, text[n:n+1]) {
			panic(r.invalid())
		}
		r.add(text[:n], units[strings.IndexByte(letters, text[n])])
		text = text[n+1:]
	}
}
