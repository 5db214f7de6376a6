// Package autoconvert recognizes the conversions that spreadsheets apply to texts when they open and save a
// file: 9783161484100 becomes 9.78316E+12, +4930123456 loses its plus, 1-2 becomes a date. It does not decide
// whether a change was intended; that requires the whole column.
package autoconvert

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/format/locale"
	"aergo/table/normalize"
	"aergo/table/value"
)

// Conversion is the way in which a spreadsheet reinterprets a text.
type Conversion uint8

// The conversions.
const (
	AsIs        Conversion = iota
	LongNumber             // 9783161484100 as 9.78316E+12
	PhoneNumber            // +4930123456 as 4930123456
	Percentage             // 5% as 5.00%
	Exponent               // 1E5 as 1.00E+05
	Decimal                // 1.10 as 1.1, among texts
	TimeOfDay              // 08:30 as 08:30:00 or 8:30 AM
	Truth                  // true as TRUE
	DayOrMonth             // 1-2 as 02.01.2026, Jan 2024 as 01/01/24
	Formula                // =see B7 as #NAME?
	LongDecimal            // 0.12345678901234567 as 0.123456789012346
	Moment                 // 1950-03-01 without its century, 2024-01-13T08:30:15 without its seconds
	Letters                // Müller as M?ller or MÃ¼ller
	NameAsDate             // SEPT2 as 2-Sep, 1.5 as 01. Mai
	Thousands              // 1.234 as 1234
	Code                   // 00150 as 150
	Date                   // 2024-01-13 as 13.01.2024 or 45304
)

// longDigits is from how many digits on spreadsheets shorten whole numbers.
const longDigits = 12

// knownDigits is how many digits of a number spreadsheets know.
const knownDigits = 15

// Classify returns the conversion that a spreadsheet may apply to a text.
func Classify(text string) Conversion {
	if text == "" || len(text) > 40 {
		return AsIs
	}
	_, isPlain := parseNumber(text)
	switch {
	case text[0] == '=':
		return Formula
	case normalize.IsCode(text) && len(text) >= longDigits:
		return LongNumber
	case text[0] == '+' && normalize.IsCode(text[1:]):
		return PhoneNumber
	case text[len(text)-1] == '%' && isNumber(text[:len(text)-1]):
		return Percentage
	case isPlain && strings.ContainsAny(text, "eE"):
		return Exponent
	case isPlain && strings.Contains(text, ".") && len(strings.Trim(text, "-0.")) > knownDigits+1:
		return LongDecimal
	case isPlain && strings.ContainsAny(text, ".,"):
		return Decimal
	case losesParts(text):
		return Moment
	case hasTime(text):
		return TimeOfDay
	case isBoolean(text):
		return Truth
	case len(possibleDates(text)) > 0 && !IsDate(text): // of dates the column's layout is known
		return DayOrMonth
	}
	return AsIs
}

// Conversions returns all conversions that may apply to a text: that of Classify unless it is AsIs, those
// that destroy it, and Code or Date.
func Conversions(text string) (all []Conversion) {
	if m := Classify(text); m != AsIs {
		all = append(all, m)
	}
	all = append(all, damageTo(text)...)
	if _, hasZeros := normalize.StripZeros(text); hasZeros {
		all = append(all, Code)
	} else if len(text) == len(time.DateOnly) && IsDate(text) {
		all = append(all, Date)
	}
	return all
}

func isNumber(text string) bool { _, ok := parseNumber(text); return ok }

func isBoolean(text string) bool { _, ok := locale.ParseBool([]byte(text)); return ok }

// IsNeverTyped reports whether nobody would make this conversion by hand, so that one cell shows it.
func (m Conversion) IsNeverTyped() bool { return m == Letters || m == NameAsDate }

// IsSame reports whether after can result from applying this conversion to before.
func (m Conversion) IsSame(before, after string) bool {
	switch m {
	case Code:
		text, lost := normalize.StripZeros(before)
		return lost && text == after
	case Date:
		return len(layoutsOf(before, after)) > 0
	case LongNumber:
		return isRounded(before, after) || isCut(before, after)
	case Letters:
		return lostLetters(before, after) || isMojibake(before, after)
	case NameAsDate:
		return becameDate(before, after)
	case Thousands:
		return after != "" && lostPoint(before, after)
	case PhoneNumber:
		return after == before[1:] || isRounded(before[1:], after) || isCut(before[1:], after)
	case Percentage:
		rest, found := strings.CutSuffix(after, "%")
		return found && sameNumber(before[:len(before)-1], strings.TrimSpace(rest))
	case Exponent:
		return sameNumber(before, after)
	case Decimal:
		return sameNumber(before, after) || isTruncated(before, after)
	case LongDecimal:
		return len(after) < len(before) && isTruncated(before, after)
	case Moment:
		return lacksParts(before, after)
	case TimeOfDay:
		a, _ := clock(before)
		b, ok := clock(after)
		return ok && a.Equal(b)
	case Truth:
		a, _ := locale.ParseBool([]byte(before))
		b, ok := locale.ParseBool([]byte(after))
		return ok && a == b
	case DayOrMonth:
		now := possibleDates(after)
		return slices.ContainsFunc(possibleDates(before), func(d dateParts) bool { return slices.ContainsFunc(now, d.isIn) })
	case Formula:
		return strings.HasPrefix(after, "#") && strings.ContainsAny(after[len(after)-1:], "!?0A") || strings.HasPrefix(after, "Err:")
	}
	return false
}

// parseNumber reads a number with a point or a comma before its decimals.
func parseNumber(text string) (float64, bool) {
	if strings.Trim(text, "0123456789+-.,eE") != "" || !strings.ContainsAny(text, "0123456789") {
		return 0, false
	}
	n, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	return n, err == nil
}

func sameNumber(a, b string) bool {
	x, ok := parseNumber(a)
	y, also := parseNumber(b)
	return ok && also && x == y
}

// isRounded reports whether a number is another one as a spreadsheet shows it: with 3 or 6 digits, or the 15
// that it knows.
func isRounded(before, after string) bool {
	x, ok := parseNumber(before)
	y, also := parseNumber(after)
	if !ok || !also || len(before) < longDigits || before == after {
		return false
	}
	for _, digits := range []int{3, 6, knownDigits} {
		if short := strconv.FormatFloat(x, 'e', digits-1, 64); short == strconv.FormatFloat(y, 'e', digits-1, 64) && sameNumber(short, after) {
			return true
		}
	}
	return false
}

// isTruncated reports whether a number with many decimals is another one as a spreadsheet shows it: on 11
// places, or with the 15 digits that it knows.
func isTruncated(before, after string) bool {
	const places = 11
	x, ok := parseNumber(before)
	whole := strings.IndexAny(before, ".,")
	if !ok || whole < 0 || len(before) <= places {
		return false
	}
	return whole+1 < places && sameNumber(strconv.FormatFloat(x, 'f', places-whole-1, 64), after) ||
		sameNumber(strconv.FormatFloat(x, 'e', knownDigits-1, 64), after)
}

// losesParts reports whether a text is a date with seconds, or in a year that two digits do not tell.
func losesParts(text string) bool {
	const firstShortYear = 1969
	at, t, ok := value.ParseDate([]byte(text))
	return ok && t != value.TypeTime && (at.Second() != 0 || at.Year() < firstShortYear || at.Year() >= firstShortYear+100)
}

// lacksParts reports whether a date is another one that was written without its seconds or its century, and
// read again.
func lacksParts(before, after string) bool {
	a, _, _ := value.ParseDate([]byte(before))
	b, _, ok := value.ParseDate([]byte(after))
	if years := a.Year() - b.Year(); years%100 == 0 {
		b = b.AddDate(years, 0, 0)
	}
	return ok && (b.Equal(a) || b.Equal(a.Truncate(time.Minute)))
}

// IsDate reports whether a text is a date like 2024-01-13.
func IsDate(text string) bool { _, err := time.Parse(time.DateOnly, text); return err == nil }

// IsOtherDate reports whether a text is a date in another way than 2024-01-13.
func IsOtherDate(text string) bool {
	return slices.ContainsFunc(Dates, func(layout string) bool { _, err := time.Parse(layout, text); return err == nil })
}

func hasTime(text string) bool { _, ok := clock(text); return ok }

func clock(text string) (time.Time, bool) {
	for _, layout := range []string{"15:04", "15:04:05", "3:04 PM", "3:04:05 PM", "03:04:05 PM"} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

// dateParts is what a text says of a date; 0 for what it does not.
type dateParts struct{ year, month, day int }

// isIn reports whether another text says all that this one does.
func (d dateParts) isIn(other dateParts) bool {
	return (d.year == 0 || d.year == other.year) && d.month == other.month && (d.day == 0 || d.day == other.day)
}

// possibleDates returns the days, or months, that a text may say.
func possibleDates(text string) (out []dateParts) {
	if len(text) < 3 || len(text) > 20 || !strings.ContainsAny(text, "0123456789") || !strings.ContainsAny(text, "-/. ") {
		return nil
	}
	if _, err := time.Parse("Jan", text[:3]); err != nil && text[0] > '9' { // which spares most texts all layouts
		return nil
	}
	for _, layout := range []string{"Jan 2006", "January 2006", "2006-01", "Jan-06"} {
		if at, err := time.Parse(layout, text); err == nil {
			out = append(out, dateParts{year: at.Year(), month: int(at.Month())})
		}
	}
	for _, layout := range []string{"1-2", "2-1", "1/2", "2/1", "2-Jan", "02-Jan", "2. Jan", "02. Jan", "Jan 2", "2 Jan"} {
		if at, err := time.Parse(layout, text); err == nil {
			out = append(out, dateParts{month: int(at.Month()), day: at.Day()})
		}
	}
	for _, layout := range append([]string{time.DateOnly}, Dates...) {
		if at, err := time.Parse(layout, text); err == nil {
			out = append(out, dateParts{at.Year(), int(at.Month()), at.Day()})
		}
	}
	return out
}

// Dates are how spreadsheets write dates, as layouts of package time.
var Dates = []string{
	"02.01.2006", "2.1.2006", "02/01/2006", "2/1/2006", "01/02/2006", "1/2/2006", "2006/01/02", "2006/1/2", "02-01-2006", "01-02-2006",
	"02.01.06", "02/01/06", "01/02/06", "1/2/06", "2/1/06", "2 Jan 2006", "2-Jan-2006", "02-Jan-2006", "2-Jan-06", "02-Jan-06",
}
