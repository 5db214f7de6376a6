package datetime

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/sql/pgparse"
)

// maxInputBytes bounds the text of a date or an interval.
const maxInputBytes = 256

func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }
func isSpace(c byte) bool  { return c == ' ' || c >= '\t' && c <= '\r' }

// span returns how many bytes at the start of a text pass a test.
func span(text string, passes func(byte) bool) int {
	n := 0
	for n < len(text) && passes(text[n]) {
		n++
	}
	return n
}

func isNumber(text string) bool { return text != "" && span(text, isDigit) == len(text) }

// monthNamed returns the month with a full or short name in lower case, or 0.
func monthNamed(word string) int {
	for m := time.January; m <= time.December; m++ {
		if strings.EqualFold(word, m.String()) || strings.EqualFold(word, m.String()[:3]) || word == "sept" && m == time.September {
			return int(m)
		}
	}
	return 0
}

func isWeekday(word string) bool {
	for d := time.Sunday; d <= time.Saturday; d++ {
		if strings.EqualFold(word, d.String()) || strings.EqualFold(word, d.String()[:3]) {
			return true
		}
	}
	return word == "tues" || word == "weds" || word == "thur" || word == "thurs"
}

// reader collects the parts of a date and a time, which may come in many orders.
type reader struct {
	text, typeName string
	now            Timestamp // on the session's wall clock

	numbers    []string // of the date, in their order
	month      int      // if it is given by name
	isTimeOnly bool     // the type is time, so that 1230 is no year
	isDayFirst bool
	hasDate    bool
	date       Date
	hasClock   bool
	clock      Time
	meridiem   string
	isBC       bool
	zone       *time.Location
}

func (r *reader) invalid() error {
	return pgparse.Errorf(codeFormat, "invalid input syntax for type %s: %.80q", r.typeName, r.text).
		WithHint("write a date and time as 2026-01-31 14:30:00+01")
}

func (r *reader) overflow() error {
	return pgparse.Errorf(codeOverflow, "date/time field value out of range: %.80q", r.text)
}

func (r *reader) number(digits string) int {
	if !isNumber(digits) {
		panic(r.invalid())
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil {
		panic(r.overflow())
	}
	return int(n)
}

// scan reads all fields of the text.
func (r *reader) scan() {
	if len(r.text) > maxInputBytes {
		panic(r.invalid())
	}
	for rest := strings.ToLower(r.text); rest != ""; {
		switch c := rest[0]; {
		case isDigit(c):
			rest = r.scanDigits(rest)
		case isLetter(c):
			rest = r.scanWord(rest)
		case c == '+' || c == '-':
			rest = r.scanOffset(rest)
		case isSpace(c) || strings.IndexByte(`,()"'/;`, c) >= 0:
			rest = rest[1:]
		default:
			panic(r.invalid())
		}
	}

	if r.meridiem != "" {
		if r.clock >= 13*Hour {
			panic(r.overflow())
		}
		if r.clock %= 12 * Hour; r.meridiem == "pm" {
			r.clock += 12 * Hour
		}
	}
	if len(r.numbers) > 0 || r.month != 0 {
		r.assembleDate()
	}
}

func (r *reader) dateParts() int { return len(r.numbers) + min(r.month, 1) }

func (r *reader) scanDigits(text string) (rest string) {
	n := span(text, isDigit)
	var next byte
	if n < len(text) {
		next = text[n]
	}

	isCompactClock := (r.dateParts() == 3 || r.hasDate || r.isTimeOnly) && (n == 4 || n == 6) && (next != '-' || !r.isTimeOnly)
	switch {
	case next == ':':
		n = span(text, func(c byte) bool { return isDigit(c) || c == ':' || c == '.' })
		r.setClock(strings.Split(text[:n], ":"))
	case isCompactClock:
		digits := n
		n = span(text, func(c byte) bool { return isDigit(c) || c == '.' })
		if digits == 4 && n > digits {
			panic(r.invalid())
		}
		r.setClock([]string{text[:2], text[2:4], "0" + text[4:n]})
	case next == '-' || next == '/' || next == '.':
		hasName := n+1 < len(text) && isLetter(text[n+1])
		n = span(text, func(c byte) bool { return isDigit(c) || c == next || hasName && isLetter(c) })
		r.addDateParts(text[:n], next)
	case n >= 6 && r.dateParts() == 0:
		r.numbers = append(r.numbers, text[:n-4], text[n-4:n-2], text[n-2:n])
		if n == 6 { // the short year comes first here
			r.numbers[0] = strconv.Itoa(widenYear(r.number(text[:2])))
		}
	default:
		r.numbers = append(r.numbers, text[:n])
	}
	return text[n:]
}

func (r *reader) addDateParts(text string, separator byte) {
	for part := range strings.FieldsFuncSeq(text, func(c rune) bool { return c == rune(separator) }) {
		if isDigit(part[0]) {
			r.numbers = append(r.numbers, part)
		} else if !r.setMonth(part) {
			panic(r.invalid())
		}
	}
}

func (r *reader) setMonth(word string) bool {
	month := monthNamed(word)
	if month == 0 || r.month != 0 {
		return false
	}
	r.month = month
	return true
}

func (r *reader) setClock(parts []string) {
	if len(parts) == 2 && strings.Contains(parts[1], ".") { // minutes and seconds
		parts = []string{"0", parts[0], parts[1]}
	} else if len(parts) == 2 {
		parts = append(parts, "0")
	}
	if len(parts) != 3 || r.hasClock {
		panic(r.invalid())
	}

	whole, fraction, _ := strings.Cut(parts[2], ".")
	hour, minute, second := r.number("0"+parts[0]), r.number("0"+parts[1]), r.number("0"+whole)
	micros, err := strconv.ParseFloat("0."+fraction, 64)
	if err != nil {
		panic(r.invalid())
	}
	r.hasClock = true
	r.clock = Time(hour)*Hour + Time(minute)*Minute + Time(second)*Second + Time(math.RoundToEven(micros*Second))
	if hour > 24 || minute > 59 || second > 60 || r.clock > Day {
		panic(r.overflow())
	}
}

func (r *reader) scanWord(text string) (rest string) {
	n := span(text, isLetter)
	word := text[:n]
	if n < len(text) && strings.IndexByte("-/.", text[n]) >= 0 && monthNamed(word) != 0 {
		end := span(text, func(c byte) bool { return isDigit(c) || isLetter(c) || c == text[n] })
		r.addDateParts(text[:end], text[n])
		return text[end:]
	}

	switch word {
	case "t", "at", "on", "ad":
	case "am", "pm":
		r.meridiem = word
	case "bc":
		r.isBC = true
	case "allballs":
		r.setClock([]string{"0", "0"})
	case "today", "tomorrow", "yesterday":
		today, _ := r.now.Split()
		r.setDate(today + map[string]Date{"tomorrow": 1, "yesterday": -1}[word])
	default:
		if r.setMonth(word) || isWeekday(word) {
			break
		}
		n = span(text, func(c byte) bool { return isLetter(c) || isDigit(c) || strings.IndexByte("/_+-:", c) >= 0 })
		zone := abbreviatedZone(text[:n])
		if zone == nil {
			zone = namedZone(text[:n])
		}
		if zone == nil && strings.Contains(text[:n], "/") {
			panic(unknownZone(text[:n]))
		}
		r.setZone(zone)
	}
	return text[n:]
}

func (r *reader) setDate(date Date) {
	if r.hasDate {
		panic(r.invalid())
	}
	r.date, r.hasDate = date, true
}

func (r *reader) setZone(zone *time.Location) {
	if zone == nil || r.zone != nil {
		panic(r.invalid())
	}
	r.zone = zone
}

// scanOffset reads +1, +0130, +01:30 or +01:30:15.
func (r *reader) scanOffset(text string) (rest string) {
	rest = text[1+span(text[1:], isSpace):]
	n := span(rest, func(c byte) bool { return isDigit(c) || c == ':' })
	parts := strings.Split(rest[:n], ":")
	if len(parts) == 1 && n > 2 {
		parts = []string{rest[:n-2], rest[n-2 : n]}
	}
	if len(parts) > 3 {
		panic(r.invalid())
	}

	parts = append(parts, "0", "0")
	hours, minutes, seconds := r.number(parts[0]), r.number(parts[1]), r.number(parts[2])
	if hours > 15 || minutes > 59 || seconds > 59 {
		panic(pgparse.Errorf(codeZone, "time zone displacement out of range: %.80q", r.text))
	}
	if seconds += 3600*hours + 60*minutes; text[0] == '-' {
		seconds = -seconds
	}
	r.setZone(time.FixedZone("", seconds))
	return rest[n:]
}

// widenYear returns the year from 1970 to 2069 that two digits stand for.
func widenYear(year int) int {
	if year < 70 {
		return year + 2000
	}
	return year + 1900
}

// assembleDate decides which number is the year: the first if it has over two digits, else the last.
func (r *reader) assembleDate() {
	if r.dateParts() == 2 && r.month == 0 && len(r.numbers[0]) > 2 && len(r.numbers[1]) == 3 { // a day of the year
		r.setDate(CheckDate(dayNumber(r.number(r.numbers[0]), 1, r.number(r.numbers[1]))))
		return
	}
	if r.dateParts() != 3 {
		panic(r.invalid())
	}

	last := len(r.numbers) - 1
	yearText, others := r.numbers[last], r.numbers[:last]
	if len(r.numbers[0]) > 2 {
		yearText, others = r.numbers[0], r.numbers[1:]
	} else if r.isDayFirst {
		slices.Reverse(others)
	}
	year, month, day := r.number(yearText), r.month, r.number(others[last-1])
	if month == 0 {
		month = r.number(others[0])
	}

	if len(yearText) <= 2 && !r.isBC {
		year = widenYear(year)
	} else if year == 0 {
		panic(r.overflow())
	} else if r.isBC {
		year = 1 - year
	}
	date, ok := MakeDate(year, month, day)
	if !ok {
		panic(r.overflow())
	}
	r.setDate(date)
}

// Session is what the meaning of a text depends on.
type Session struct {
	Zone *time.Location
	Now  Timestamp
	// IsDayFirst says that 01/02/2026 is in February.
	IsDayFirst bool
}

// read scans a text. If the text is a word for a whole timestamp, isSpecial is set and at is that timestamp.
func (s Session) read(text, typeName string) (r reader, at Timestamp, isSpecial bool) {
	r = reader{text: text, typeName: typeName, now: s.Now.ToWall(s.Zone), isTimeOnly: typeName == "time", isDayFirst: s.IsDayFirst}
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "infinity":
		return r, Infinity, true
	case "-infinity":
		return r, NegativeInfinity, true
	case "epoch":
		r.zone = time.UTC
		return r, -unixEpoch * Second, true
	case "now":
		r.zone = time.FixedZone("", s.Now.offset(s.Zone))
		return r, r.now, true
	}

	r.scan()
	if r.isTimeOnly && !r.hasClock || !r.isTimeOnly && !r.hasDate {
		panic(r.invalid())
	}
	return r, 0, false
}

// ParseDate reads a date. A time and a zone are ignored.
func (s Session) ParseDate(text string) Date {
	r, at, isSpecial := s.read(text, "date")
	if isSpecial {
		r.date, _ = at.Split()
	}
	return r.date
}

// ParseTime reads a time of day. A date and a zone are ignored.
func (s Session) ParseTime(text string) Time {
	r, at, isSpecial := s.read(text, "time")
	if isSpecial && at != r.now {
		panic(r.invalid())
	} else if isSpecial {
		_, r.clock = at.Split()
	}
	return r.clock
}

// ParseTimestamp reads a timestamp without a zone. A zone is ignored.
func (s Session) ParseTimestamp(text string) Timestamp {
	r, at, isSpecial := s.read(text, "timestamp")
	if isSpecial {
		return at
	}
	return r.date.At(r.clock)
}

// ParseMoment reads a timestamp with a zone, which is the session's unless the text has one.
func (s Session) ParseMoment(text string) Timestamp {
	r, at, isSpecial := s.read(text, "timestamp with time zone")
	if !isSpecial {
		at = r.date.At(r.clock)
	}
	if r.zone == nil {
		return at.FromWall(s.Zone)
	}
	return at.FromWall(r.zone)
}
