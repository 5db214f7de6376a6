package datetime

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// templateReader reads a text by a template, for to_date and to_timestamp.
type templateReader struct {
	text, rest string
	values     map[string]int // indexed by the canonical keyword of each field
	is12Hour   bool
	// skipped counts the input spaces that were skipped without a matching space in the template. While it is
	// positive, a literal letter in the template decrements it instead of consuming a character of the input.
	skipped int
}

func isSeparator(c byte) bool { return c > ' ' && c < 0x7f && !isLetter(c) && !isDigit(c) }

func readByTemplate(text, template string) *templateReader {
	if len(template) > 4*maxInputBytes {
		panic(pgparse.Errorf(pgparse.CodeLimit, "a template for dates has more than %d bytes", 4*maxInputBytes))
	}
	r := &templateReader{text: text, rest: text, values: map[string]int{}}
	all := slices.Collect(items(template))
	for i, it := range all {
		if r.rest == "" {
			break
		}
		if it.keyword != "" || i == 0 {
			r.skipSpace()
		}

		switch c := it.text[0]; {
		case it.keyword != "":
			r.readField(it, i+1 < len(all) && all[i+1].isDigit())
			r.skipped = 0
			r.skipSpace()
		case !it.isQuoted && (isSpace(c) || isSeparator(c)):
			if r.rest != "" && (isSpace(r.rest[0]) || isSeparator(r.rest[0])) {
				r.rest = r.rest[1:]
			} else {
				r.skipped--
			}
		case r.skipped > 0:
			r.skipped--
		default:
			r.rest = r.rest[min(len(it.text), len(r.rest)):]
		}
	}
	return r
}

// isDigit reports whether this element of a date template matches digits in the input. If so, a number
// directly before the element must have a fixed width.
func (it item) isDigit() bool {
	_, width := fieldOf(it.keyword)
	return width > 0 || it.keyword == "" && isDigit(it.text[0])
}

// fieldOf returns the date or time field that a numeric keyword of a format template, such as YYYY or HH24,
// sets. It also returns the keyword's width in digits.
func fieldOf(keyword string) (field string, width int) {
	switch keyword {
	case "YYYY", "YYY", "YY", "Y":
		return "YYYY", len(keyword)
	case "HH", "HH12", "HH24":
		return "HH", 2
	case "MM", "DD", "MI", "SS", "TZM", "DDD":
		return keyword, len(strings.TrimPrefix(keyword, "T"))
	case "MS":
		return keyword, 3
	case "US":
		return keyword, 6
	}
	return "", 0
}

func (r *templateReader) skipSpace() {
	n := lexer.PrefixLength(r.rest, isSpace)
	r.rest, r.skipped = r.rest[n:], r.skipped+n
}

func (r *templateReader) invalid(it item) error {
	return pgparse.Errorf(codeFormat, "invalid value %.20q for %q", r.rest, it.text)
}

func (r *templateReader) set(it item, field string, n int) {
	if before := r.values[field]; before != 0 && before != n {
		panic(pgparse.Errorf(codeFormat, "conflicting values for %q field in formatting string", it.text))
	}
	r.values[field] = n
}

func (r *templateReader) readField(it item, isFixed bool) {
	switch it.keyword {
	case "MONTH", "MON":
		r.set(it, "MM", 1+r.readName(it, 12, func(i int) string { return time.Month(i + 1).String() }))
	case "DAY", "DY":
		r.readName(it, 7, func(i int) string { return time.Weekday(i).String() })
	case "AM", "PM", "A.M.", "P.M.":
		r.set(it, "PM", r.readName(it, 2, func(i int) string { return "AP"[i:i+1] + it.keyword[1:] }))
		r.is12Hour = true
	case "TZH":
		r.values["sign"] = 1
		before := r.text[:len(r.text)-len(r.rest)]
		if strings.HasPrefix(r.rest, "-") || r.skipped >= 0 && strings.HasSuffix(before, " -") {
			r.values["sign"] = -1
		}
		r.rest = strings.TrimLeft(r.rest, "+-")
		n, _ := r.readNumber(it, 2, isFixed)
		r.set(it, "TZH", n)
	default:
		field, width := fieldOf(it.keyword)
		if width == 0 || it.ordinal != "" {
			panic(pgparse.Unsupported("%s%s in a template for reading dates", it.text, it.ordinal))
		}
		n, digits := r.readNumber(it, width, isFixed && !it.isFillMode)
		switch {
		case field == "YYYY" && width < 4 && digits < 4 && n < 100:
			n = widenYear(n)
		case field == "YYYY" && width < 4 && digits < 4 && n < 520:
			n += 2000
		case field == "YYYY" && width < 4 && digits < 4:
			n += 1000
		case field == "MS" || field == "US":
			n *= int(math.Pow10(max(width-digits, 0)))
		}
		r.set(it, field, n)
		r.is12Hour = r.is12Hour || it.keyword == "HH" || it.keyword == "HH12"
	}
}

func (r *templateReader) readName(it item, count int, name func(int) string) int {
	for i := range count {
		word := name(i)
		if it.keyword == "MON" || it.keyword == "DY" {
			word = word[:3]
		}
		if strings.EqualFold(r.rest[:min(len(word), len(r.rest))], word) {
			r.rest = r.rest[len(word):]
			return i
		}
	}
	panic(r.invalid(it))
}

func (r *templateReader) readNumber(it item, width int, isFixed bool) (n, digits int) {
	if strings.HasPrefix(r.rest, "-") || strings.HasPrefix(r.rest, "+") {
		panic(pgparse.Unsupported("a sign before %s", it.text))
	}
	digits = lexer.PrefixLength(r.rest, isDigit)
	if digits == 0 || isFixed && digits < width {
		panic(r.invalid(it))
	} else if isFixed {
		digits = width
	}
	number, err := strconv.ParseInt(r.rest[:digits], 10, 32)
	if err != nil {
		panic(r.overflow())
	}
	r.rest = r.rest[digits:]
	return int(number), digits
}

func (r *templateReader) overflow() error {
	return pgparse.Errorf(codeOverflow, "date/time field value out of range: %.80q", r.text)
}

func (r *templateReader) result() (Date, Time) {
	v := r.values
	if r.is12Hour {
		if _, hasHour := v["HH"]; v["HH"] > 12 || v["HH"] == 0 {
			panic(pgparse.Errorf(codeFormat, "hour %d is invalid for the 12-hour clock", v["HH"]).
				WithHint(map[bool]string{true: "use HH24", false: "give an hour"}[hasHour]))
		}
		v["HH"] = v["HH"]%12 + 12*v["PM"]
	}

	date, ok := MakeDate(v["YYYY"], cmp.Or(v["MM"], 1), cmp.Or(v["DD"], 1))
	if v["DDD"] != 0 {
		if v["YYYY"] == 0 || v["MM"]+v["DD"] != 0 {
			panic(pgparse.Unsupported("DDD without a year, or beside a month or a day"))
		}
		date += Date(v["DDD"] - 1)
		ok = date.Go().Year() == v["YYYY"]
	}
	micros := 1000*int64(v["MS"]) + int64(v["US"])
	if !ok || v["HH"] > 23 || v["MI"] > 59 || v["SS"] > 59 || micros >= Second {
		panic(r.overflow())
	}
	if v["TZH"] > 15 || v["TZM"] > 59 {
		panic(pgparse.Errorf(codeZone, "time zone displacement out of range: %.80q", r.text))
	}
	return date, Time(v["HH"])*Hour + Time(v["MI"])*Minute + Time(v["SS"])*Second + Time(micros)
}

// ToDate reads a date by a template.
func ToDate(text, template string) Date {
	date, _ := readByTemplate(text, template).result()
	return date
}

// ToTimestamp parses a timestamp with time zone according to a template. It uses zone unless the text has an
// offset.
func ToTimestamp(text, template string, zone *time.Location) Timestamp {
	r := readByTemplate(text, template)
	date, clock := r.result()
	if _, hasMinutes := r.values["TZM"]; hasMinutes || r.values["sign"] != 0 {
		zone = time.FixedZone("", cmp.Or(r.values["sign"], 1)*(3600*r.values["TZH"]+60*r.values["TZM"]))
	}
	return date.At(clock).FromWall(zone)
}
