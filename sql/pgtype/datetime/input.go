package datetime

import (
	"math"
	"strings"
	"time"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// This file parses dates and times as described in the appendix "Date/Time Input Interpretation" of Postgres'
// manual. The meaning of each token depends on its shape, and on the parts that earlier tokens have supplied.

// partSet is a set of the parts of a timestamp. A text may give each part once.
type partSet uint16

const (
	hasYear partSet = 1 << iota
	hasMonth
	hasDay
	hasClock
	hasZone
	hasMeridiem
	hasEra
	hasWeekday

	hasDate = hasYear | hasMonth | hasDay
)

// reader collects the parts of a date and a time.
type reader struct {
	text, typeName string
	now            Timestamp // the current time in the session's zone
	isTimeOnly     bool      // the type is time, so 1230 is not a year
	isDayFirst     bool
	isYearFirst    bool

	parts                       partSet
	year, month, day, dayOfYear int
	hour, minute, second        int
	fraction                    float64
	isShortYear, isBC, isPM     bool
	isMonthNamed, isComputed    bool   // isComputed: the date came from "today" etc. or a Julian day
	label                       string // the previous token, if it was the label "t" or "j"
	zone                        *time.Location

	date  Date
	clock Time
}

func (r *reader) require(isValid bool) {
	if !isValid {
		panic(r.invalid())
	}
}

func (r *reader) invalid() error {
	return pgparse.Errorf(codeFormat, "invalid input syntax for type %s: %.80q", r.typeName, r.text).
		WithHint("write a date and time as 2026-01-31 14:30:00+01")
}

func (r *reader) requireRange(isInRange bool) {
	if !isInRange {
		panic(pgparse.Errorf(codeOverflow, "date/time field value out of range: %.80q", r.text).
			WithHint("write a date as year, month and day, as in 2026-01-31"))
	}
}

func (r *reader) has(parts partSet) bool { return r.parts&parts == parts }

func (r *reader) claim(parts partSet) {
	r.require(r.parts&parts == 0)
	r.parts |= parts
}

// scan reads all tokens of the text, and sets date and clock.
func (r *reader) scan() {
	tokens, ok := tokenize(r.text)
	r.require(ok)
	for i, t := range tokens {
		label := r.label
		r.label = ""
		leadsTime := i == 0 && len(tokens) > 1 && (tokens[1].kind == clockToken || tokens[len(tokens)-1].kind == dateToken)
		switch {
		case label == "j":
			r.readJulianDay(t)
		case t.kind == clockToken:
			r.readClock(t.text)
		case t.kind == numberToken:
			r.readDigits(t.text, label == "t")
		case t.kind == dateToken && label == "" && (leadsTime || !r.isTimeOnly && !r.has(hasMonth|hasDay)):
			r.readDate(t.text)
		case t.kind == dateToken:
			r.readZoned(t.text, label == "t")
		case label != "":
			panic(r.invalid())
		case t.kind == signedToken:
			r.readOffset(t.text)
		default:
			r.readWord(t.text)
		}
	}
	r.require(r.label != "t")
	r.finishDate()
	r.finishClock()
}

func (r *reader) setDate(date Date) {
	r.claim(hasDate)
	r.date, r.isComputed = date, true
}

func (r *reader) readJulianDay(t token) {
	day, rest := cutNumber(t.text)
	r.require(t.kind == numberToken || t.kind == dateToken || t.kind == signedToken)
	if rest != "" {
		panic(pgparse.Unsupported("a Julian day with a fraction or a zone"))
	}
	r.setDate(CheckDate(int64(day) - julianEpoch))
}

// readDate reads a token that contains a whole date. A month name is applied before the numbers, wherever it
// appears.
func (r *reader) readDate(text string) {
	var numbers []string
	isMonthNamed := false
	for text != "" {
		text = text[lexer.PrefixLength(text, func(c byte) bool { return !isDigit(c) && !isLetter(c) }):]
		n := max(lexer.PrefixLength(text, isDigit), lexer.PrefixLength(text, isLetter))
		r.require(n > 0)
		if isDigit(text[0]) {
			numbers = append(numbers, text[:n])
		} else {
			r.month, isMonthNamed = monthNamed(text[:n]), true
			r.require(r.month != 0)
			r.claim(hasMonth)
		}
		text = text[min(n+1, len(text)):]
	}

	for _, number := range numbers {
		r.readNumber(number, isMonthNamed)
	}
	r.require(r.parts&^hasZone == hasDate)
}

// readDigits reads a token that is a single number. mustBeTime is set if the number follows the label T.
func (r *reader) readDigits(text string, mustBeTime bool) {
	point := strings.IndexByte(text, '.')
	switch {
	case mustBeTime || r.isTimeOnly:
		r.readCompact(text, true)
	case point >= 0 && r.parts&hasDate == 0:
		r.readDate(text)
	case point > 2, len(text) >= 6 && (r.parts&hasDate == 0 || !r.has(hasClock)):
		r.readCompact(text, r.has(hasDate))
	default:
		r.readNumber(text, r.isMonthNamed)
	}
}

// readCompact reads 20260131, 1430 or 143000.5.
func (r *reader) readCompact(text string, isClock bool) {
	number := func(digits string) int {
		n, _ := cutNumber(digits)
		return n
	}
	n := lexer.PrefixLength(text, isDigit)
	if !isClock && n >= 6 && n == len(text) {
		r.claim(hasDate)
		r.year, r.month, r.day = number(text[:n-4]), number(text[n-4:n-2]), number(text[n-2:])
		r.isShortYear = n == 6
		return
	}

	r.require(n == 4 || n == 6)
	r.claim(hasClock)
	r.hour, r.minute, r.second = number(text[:2]), number(text[2:4]), number(text[4:n])
	r.fraction, _ = parseFraction(text[n:])
}

// readNumber assigns a number to the next missing part of the date. A leading number with more than two
// digits is the year.
func (r *reader) readNumber(text string, isMonthNamed bool) {
	n, rest := cutNumber(text)
	r.requireRange(n < math.MaxInt32)
	r.require(rest != text)
	if rest != "" {
		r.fraction, _ = parseFraction(rest)
	}

	known, isLong := r.parts&hasDate, len(text) > 2
	switch {
	case known == hasDate:
		r.readCompact(text, true)
	case known == hasYear && len(text) == 3 && n >= 1 && n <= 366:
		r.claim(hasMonth | hasDay)
		r.month, r.day, r.dayOfYear = 1, 1, n
	case known == hasMonth|hasDay, (isLong || r.isYearFirst) && (known == 0 || known == hasMonth && isMonthNamed):
		r.claim(hasYear)
		r.year, r.isShortYear = n, !isLong
	case known == hasYear|hasMonth && isMonthNamed && isLong && r.isShortYear:
		r.claim(hasDay)
		r.day, r.year, r.isShortYear = r.year, n, false
	case known&hasMonth != 0, known == 0 && r.isDayFirst:
		r.claim(hasDay)
		r.day = n
	default:
		r.claim(hasMonth)
		r.month = n
	}
}

// readClock reads a time in the form hh:mm, hh:mm:ss[.fraction] or mm:ss.fraction.
func (r *reader) readClock(text string) {
	r.hour, text = cutNumber(text)
	r.minute, text = cutNumber(text[1:])
	if strings.HasPrefix(text, ".") {
		r.hour, r.minute, r.second = 0, r.hour, r.minute
	} else if text != "" {
		r.second, text = cutNumber(text[1:])
	}

	var ok bool
	r.fraction, ok = parseFraction(text)
	r.require(ok)
	r.requireRange(r.minute < 60 && r.second <= 60 && (r.isTimeOnly || r.isClockInRange()))
	r.claim(hasClock)
}

func (r *reader) sumClock() Time {
	return Time(r.hour)*Hour + Time(r.minute)*Minute + Time(r.second)*Second + Time(math.RoundToEven(r.fraction*Second))
}

func (r *reader) isClockInRange() bool {
	return r.hour <= 24 && r.minute < 60 && r.second <= 60 && r.sumClock() <= Day
}

// readZoned reads a token that only looks like a date: the name of a zone, or a time with an offset such as
// 143000-05.
func (r *reader) readZoned(text string, followsT bool) {
	if isDigit(text[0]) || followsT {
		at := strings.IndexByte(text, '-')
		r.require(at >= 0 && !r.has(hasClock))
		r.readOffset(text[at:])
		r.readCompact(text[:at], r.isTimeOnly || r.has(hasDate))
		return
	}

	zone := namedZone(text)
	if zone == nil {
		panic(unknownZone(text))
	}
	r.setZone(zone)
}

func (r *reader) setZone(zone *time.Location) {
	r.require(zone != nil)
	r.claim(hasZone)
	r.zone = zone
}

// readOffset reads +1, +0130, +01:30 or +01:30:15.
func (r *reader) readOffset(text string) {
	var minutes, seconds int
	hours, rest := cutNumber(text[1:])
	if rest == "" && len(text) > 3 {
		hours, minutes = hours/100, hours%100
	}
	for _, part := range [...]*int{&minutes, &seconds} {
		if strings.HasPrefix(rest, ":") {
			*part, rest = cutNumber(rest[1:])
		}
	}

	isNegative := len(rest) > 1 && rest[0] == '-' && rest[1] > '0' && strings.HasSuffix(text, ":"+rest)
	if hours > 15 || minutes > 59 || seconds > 59 || isNegative {
		panic(pgparse.Errorf(codeZone, "time zone displacement out of range: %.80q", r.text))
	}
	r.require(rest == "")
	seconds += 3600*hours + 60*minutes
	if text[0] == '-' {
		seconds = -seconds
	}
	r.setZone(time.FixedZone("", seconds))
}

func (r *reader) readWord(word string) {
	switch word {
	case "at", "on":
	case "t":
		r.require(r.isTimeOnly || r.has(hasDate))
		r.label = "t"
	case "j", "jd", "julian":
		r.label = "j"
	case "y", "m", "d", "h", "mm", "s":
		panic(pgparse.Unsupported("the label %s in a date", word))
	case "infinity", "-infinity", "epoch", "now":
		panic(pgparse.Unsupported("%s with other characters in a date or time", word))
	case "am", "pm":
		r.claim(hasMeridiem)
		r.isPM = word == "pm"
	case "ad", "bc":
		r.claim(hasEra)
		r.isBC = word == "bc"
	case "allballs":
		r.claim(hasClock)
		r.setZone(time.UTC)
	case "today", "tomorrow", "yesterday":
		today, _ := r.now.Split()
		r.setDate(today + map[string]Date{"tomorrow": 1, "yesterday": -1}[word])
	default:
		r.readName(word)
	}
}

// readName reads the name of a month, a weekday or a zone.
func (r *reader) readName(word string) {
	switch month := monthNamed(word); {
	case month != 0 && !r.isTimeOnly:
		if r.parts&(hasMonth|hasDay) == hasMonth && !r.isMonthNamed && r.month >= 1 && r.month <= 31 {
			r.claim(hasDay) // the 31 of "31 January" was taken for a month
			r.day = r.month
		} else {
			r.claim(hasMonth)
		}
		r.month, r.isMonthNamed = month, true
	case isWeekday(word) && !r.isTimeOnly:
		r.claim(hasWeekday)
	case abbreviatedZone(word) != nil:
		r.setZone(abbreviatedZone(word))
	default:
		r.setZone(namedZone(word))
	}
}

// widenYear converts a two-digit year to a year from 1970 to 2069.
func widenYear(year int) int {
	if year < 70 {
		return year + 2000
	}
	return year + 1900
}

func (r *reader) finishDate() {
	if r.isComputed {
		return
	}
	if r.isShortYear && !r.isBC {
		r.year = widenYear(r.year)
	}
	r.requireRange(!r.has(hasYear) || r.year > 0)
	r.requireRange(!r.has(hasMonth) || r.month >= 1 && r.month <= 12)
	r.requireRange(!r.has(hasDay) || r.day >= 1 && r.day <= 31)
	if !r.has(hasDate) {
		return
	}

	if r.isBC {
		r.year = 1 - r.year
	}
	date, ok := MakeDate(r.year, r.month, r.day)
	r.requireRange(ok)
	r.date = date + Date(max(r.dayOfYear-1, 0))
}

func (r *reader) finishClock() {
	if r.has(hasMeridiem) {
		r.requireRange(r.hour <= 12)
		r.hour %= 12
		if r.isPM {
			r.hour += 12
		}
	}
	r.clock = r.sumClock()
	if !r.isTimeOnly {
		return
	}

	r.requireRange(r.isClockInRange())
	if r.zone != nil && !r.has(hasDate) { // without a date, the zone must have a fixed offset
		_, end := time.Time{}.In(r.zone).ZoneBounds()
		r.require(end.IsZero())
	}
}

// Session holds the settings that determine how dates and times are parsed.
type Session struct {
	Zone *time.Location
	Now  Timestamp
	// IsDayFirst is set if 01/02/2026 means 1 February.
	IsDayFirst bool
	// IsYearFirst is set if 26/01/02 means 2 January 2026.
	IsYearFirst bool
}

// read parses a text. If the text is a special word such as "now" or "infinity", isSpecial is true and at is
// its timestamp.
func (s Session) read(text, typeName string) (r reader, at Timestamp, isSpecial bool) {
	r = reader{text: text, typeName: typeName, now: s.Now.ToWall(s.Zone), isTimeOnly: typeName == "time"}
	r.isDayFirst, r.isYearFirst = s.IsDayFirst, s.IsYearFirst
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
	if r.isTimeOnly && !r.has(hasClock) || !r.isTimeOnly && !r.has(hasDate) {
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

// ParseMoment parses a timestamp with time zone. It uses the session's zone unless the text names a zone.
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
