package locale

import (
	"bytes"
	"strings"
	"time"

	"aergo/table/value"
)

// Order says whether the day or the month comes first in a date such as 01/02/2024.
type Order uint8

// The orders of day and month.
const (
	NoOrder Order = iota // the order is unknown or irrelevant
	DayFirst
	MonthFirst
)

// ParseOrder returns the order named dmy or mdy, or NoOrder for an empty name. It returns false for any other
// name.
func ParseOrder(name string) (Order, bool) {
	order, ok := map[string]Order{"": NoOrder, "dmy": DayFirst, "mdy": MonthFirst}[strings.ToLower(name)]
	return order, ok
}

func (o Order) String() string { return [...]string{"", "dmy", "mdy"}[o] }

// firstShortYear is the first of the hundred years that two digits stand for, as in POSIX.
const firstShortYear = 1969

// dateParts holds a parsed date, time or both, before it is known which number is the day.
type dateParts struct {
	typ    value.Type
	year   int
	pair   [2]int // day and month, in the cell's order
	order  Order  // order of pair, if a leading year or a month name determines it
	clock  time.Duration
	offset int // seconds east of UTC

	shortYear    bool    // the cell has no century
	dotted       bool    // day and month are separated by a point
	padded, bare partSet // the parts below ten with and without a leading zero
}

// partSet is a set of the parts of a date or time that may have a single digit.
type partSet uint8

const (
	firstPart partSet = 1 << iota
	secondPart
	hourPart
)

// dayAndMonth returns the day and month under the order o, and whether that date exists.
func (m *dateParts) dayAndMonth(o Order) (day, month int, ok bool) {
	if m.order != NoOrder {
		o = m.order
	}
	day, month = m.pair[0], m.pair[1]
	if o == MonthFirst {
		day, month = month, day
	}
	if month < 1 || month > 12 || day < 1 || o == NoOrder && day != month {
		return 0, 0, false
	}
	isLeap := m.year%4 == 0 && (m.year%100 != 0 || m.year%400 == 0)
	return day, month, day <= [...]int{31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}[month-1] || day == 29 && isLeap
}

// appendISO appends the canonical text of the date for a column of type t, and reports whether the date
// exists.
func (m *dateParts) appendISO(dst []byte, t value.Type, o Order) ([]byte, bool) {
	day, month, ok := m.dayAndMonth(o)
	if !ok {
		return dst, false
	}
	if m.offset != 0 || m.clock%time.Second != 0 || t == value.TypeTime {
		at := time.Date(m.year, time.Month(month), day, 0, 0, 0, 0, time.FixedZone("", m.offset))
		return value.AppendDate(dst, t, at.Add(m.clock)), true
	}

	// Format the common case by hand: package time takes five times as long.
	dst = appendTwo(appendTwo(dst, m.year/100), m.year%100)
	dst = appendTwo(append(appendTwo(append(dst, '-'), month), '-'), day)
	if seconds := int(m.clock / time.Second); t != value.TypeDate {
		dst = appendTwo(append(dst, 'T'), seconds/3600)
		dst = appendTwo(append(appendTwo(append(dst, ':'), seconds/60%60), ':'), seconds%60)
	}
	if t == value.TypeTimestampZ {
		dst = append(dst, 'Z')
	}
	return dst, true
}

func appendTwo(dst []byte, n int) []byte { return append(dst, byte('0'+n/10), byte('0'+n%10)) }

// fits reports whether a column of type t can hold the date without loss. A date and the timestamp of its
// midnight are interchangeable.
func (m *dateParts) fits(t value.Type) bool {
	return m.typ == t || m.typ == value.TypeDate && t == value.TypeTimestamp ||
		m.typ == value.TypeTimestamp && t == value.TypeDate && m.clock == 0
}

// dateScanner parses a cell as a date. Its results are undefined after a failure.
type dateScanner struct {
	dateParts
	rest   []byte
	failed bool
	// form accumulates the cell's layout, with %1 and %2 for the two numbers that are the day and the month
	// in an order not yet known. If form is nil, no layout is recorded.
	form []byte
}

// maxDateBytes is the maximum length of a date cell.
const maxDateBytes = 60

// scan reads a cell as a whole, and reports whether it has the form of a date, a time or both.
func (s *dateScanner) scan(cell []byte) bool {
	if len(cell) < len("1:00") || len(cell) > maxDateBytes {
		return false
	}
	s.rest = bytes.Trim(cell, " \t")
	if i := bytes.IndexByte(s.rest, ':'); i == 1 || i == 2 {
		s.typ, s.year, s.pair = value.TypeTime, 1970, [2]int{1, 1}
		s.timeOfDay()
		return !s.failed && len(s.rest) == 0
	}

	s.typ = value.TypeDate
	s.date()
	if !s.failed && len(s.rest) > 0 {
		s.typ = value.TypeTimestamp
		s.expect("T", ", ", "  ", " ")
		s.timeOfDay()
	}
	if !s.failed && len(s.rest) > 0 {
		s.typ = value.TypeTimestampZ
		s.zone()
	}
	return !s.failed && len(s.rest) == 0 && s.year > 0
}

func (s *dateScanner) appendLayout(form string) {
	if s.form != nil {
		s.form = append(s.form, form...)
	}
}

// skip consumes and returns the first of the given texts that comes next, or returns "" if none does.
func (s *dateScanner) skip(oneOf ...string) string {
	for _, text := range oneOf {
		if len(s.rest) >= len(text) && string(s.rest[:len(text)]) == text {
			s.rest = s.rest[len(text):]
			return text
		}
	}
	return ""
}

// expect consumes whichever of the given texts comes next, as skip does, and also appends it to the date's
// format pattern (its layout). It fails the scan if none of the texts comes next.
func (s *dateScanner) expect(oneOf ...string) string {
	text := s.skip(oneOf...)
	s.failed = s.failed || text == ""
	s.appendLayout(text)
	return text
}

// digits returns the number of digits that come next.
func (s *dateScanner) digits() int {
	n := 0
	for n < len(s.rest) && s.rest[n]-'0' <= 9 {
		n++
	}
	return n
}

// number reads a number with exactly the given count of digits, and fails the scan if it exceeds limit.
func (s *dateScanner) number(digits, limit int) int {
	if len(s.rest) < digits {
		s.failed = true
		return 0
	}
	n := 0
	for _, c := range s.rest[:digits] {
		n, s.failed = n*10+int(c-'0'), s.failed || c-'0' > 9
	}
	s.rest, s.failed = s.rest[digits:], s.failed || n > limit
	return n
}

// part reads a number of one or two digits.
func (s *dateScanner) part(which partSet, form string) int {
	digits := min(max(s.digits(), 1), 2)
	n := s.number(digits, 31)
	if digits == 1 {
		s.bare |= which
	} else if n < 10 {
		s.padded |= which
	}
	s.appendLayout(form)
	return n
}

// date reads 2024-01-13, 13.01.2024, 1/13/24, 13-Jan-2024, January 13, 2024 and their like.
func (s *dateScanner) date() {
	switch s.digits() {
	case 4:
		s.order = MonthFirst
		s.yearNumber()
		between := s.expect("-", "/", ".")
		s.pair[0] = s.part(firstPart, "%1")
		s.expect(between)
		s.pair[1] = s.part(secondPart, "%2")
	case 0:
		s.order, s.pair[0] = MonthFirst, s.monthName()
		s.expect(" ")
		s.pair[1] = s.part(secondPart, "%2")
		s.expect(", ", " ")
		s.failed = s.failed || s.digits() != 4
		s.yearNumber()
	default:
		s.pair[0] = s.part(firstPart, "%1")
		between := s.expect(". ", ".", "/", "-", " ")
		if s.digits() == 0 {
			s.order, s.pair[1] = DayFirst, s.monthName()
			s.expect(between, " ")
			s.yearNumber()
			return
		}
		s.pair[1] = s.part(secondPart, "%2")
		s.expect(between)
		s.dotted = strings.HasPrefix(between, ".")
		// Reject texts such as 1.2.10, which is a version number, and 12-10-05, which is a bank's sort code.
		isOther := s.digits() == 2 && (between == "-" || s.dotted && s.bare != 0)
		s.failed = s.failed || between == " " || isOther
		s.yearNumber()
	}
}

func (s *dateScanner) yearNumber() {
	if s.digits() != 2 {
		s.year = s.number(4, 9999)
		s.appendLayout("%Y")
		return
	}
	s.year = firstShortYear + (s.number(2, 99)+100-firstShortYear%100)%100
	s.shortYear = true
	s.appendLayout("%y")
}

// monthName reads the English name of a month, or its first three letters.
func (s *dateScanner) monthName() int {
	n := 0
	for n < len(s.rest) && s.rest[n]|0x20-'a' < 26 {
		n++
	}
	for month := time.January; month <= time.December && n >= 3; month++ {
		name := month.String()
		isShort := n == 3 || n == 4 && month == time.September
		if (isShort || n == len(name)) && strings.EqualFold(string(s.rest[:n]), name[:n]) {
			s.rest = s.rest[n:]
			if isShort {
				s.appendLayout("%b")
			} else {
				s.appendLayout("%B")
			}
			return int(month)
		}
	}
	s.failed = true
	return 0
}

// timeOfDay reads 08:30, 8:30:15.25 or 8:30 PM.
func (s *dateScanner) timeOfDay() {
	hour := s.part(hourPart, "%H")
	s.expect(":")
	s.clock = time.Duration(s.number(2, 59)) * time.Minute
	s.appendLayout("%M")
	if s.skip(":") != "" {
		s.clock += time.Duration(s.number(2, 59)) * time.Second
		s.appendLayout(":%S")
		s.fraction()
	}

	before := s.rest
	space := s.skip(" ", "\u202f")
	if half := s.skip("AM", "PM", "am", "pm"); half == "" {
		s.rest = before
	} else {
		s.failed = s.failed || hour < 1 || hour > 12
		hour %= 12
		if half[0]|0x20 == 'p' {
			hour += 12
		}
		s.appendLayout(space)
		if half[1] == 'M' {
			s.appendLayout("%p")
		} else {
			s.appendLayout("%P")
		}
	}
	s.failed = s.failed || hour > 23
	s.clock += time.Duration(hour) * time.Hour
}

func (s *dateScanner) fraction() {
	mark := s.skip(".", ",")
	if mark == "" {
		return
	}
	digits := min(max(s.digits(), 1), 9)
	part := time.Duration(s.number(digits, int(time.Second)))
	for range 9 - digits {
		part *= 10
	}
	s.clock += part
	s.appendLayout(mark)
	s.appendLayout("%")
	s.appendLayout("0123456789"[digits : digits+1])
	s.appendLayout("f")
}

// zone reads Z, UTC, +01:00, +0100 or +01.
func (s *dateScanner) zone() {
	s.appendLayout(s.skip(" "))
	sign := s.skip("Z", "UTC", "+", "-")
	switch sign {
	case "":
		s.failed = true
	case "Z":
		s.appendLayout("%Ez")
	case "UTC":
		s.appendLayout("%Z")
	default:
		minutes, form := 60*s.number(2, 23), "%:z"
		if s.digits() > 0 {
			form = "%z"
		}
		if s.skip(":") != "" || s.digits() > 0 {
			minutes += s.number(2, 59)
		}
		s.offset = 60 * minutes
		if sign == "-" {
			s.offset = -s.offset
		}
		s.appendLayout(form)
	}
}
