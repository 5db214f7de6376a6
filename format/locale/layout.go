package locale

import (
	"strconv"
	"strings"
	"time"

	"aergo/table/value"
)

// Layout describes how a column writes dates and times, in the notation of strftime: %d.%m.%Y, or %-m/%-d/%y
// %-H:%M %p. %H uses the 12-hour clock if the layout has %p or %P. %3f is three decimals of a second. %z
// writes +0100 and %:z writes +01:00. %Ez and %Z are like %:z, but write a zero offset as Z and as UTC. The
// empty layout is the canonical form.
type Layout string

const (
	// Days is the layout of a spreadsheet's serial number, the days since 30 December 1899: 45304.
	Days Layout = "days"
	// Compact is the layout without separators: 20240113.
	Compact Layout = "%Y%m%d"
)

// Order returns the order of day and month in the layout. It returns NoOrder if the two cannot be confused,
// as in a layout that begins with the year, or has a day followed by a month's name.
func (l Layout) Order() Order {
	switch bare := strings.Replace(string(l), "%-", "%", 1); {
	case strings.HasPrefix(bare, "%m"):
		return MonthFirst
	case strings.HasPrefix(bare, "%d") && !strings.Contains(strings.ToLower(bare), "%b"):
		return DayFirst
	}
	return NoOrder
}

// Resembles reports whether a cell has the same separator between day and month as the date format l.
func (l Layout) Resembles(cell string) bool {
	between := strings.TrimLeft(strings.Replace(string(l), "%-", "%", 1), "%dm")
	return between != "" && strings.HasPrefix(strings.TrimLeft(cell, digits+spaces), between[:1])
}

// DateParser parses the cells of a column as dates.
type DateParser struct {
	Type  value.Type
	Order Order
	// Layout is the column's most common layout. Cells in other layouts are parsed too, but a plain number is
	// a date only if Layout is Days or Compact, and the number matches it.
	Layout Layout
}

// AppendISO appends the canonical text of a cell, and reports whether the cell is a date that fits the
// column.
func (r DateParser) AppendISO(dst, cell []byte) ([]byte, bool) {
	var s dateScanner
	if !s.scan(cell) {
		at, layout := parseDayNumber(cell)
		if layout == "" || layout != r.Layout || r.Type.Join(value.TypeDate) != r.Type {
			return dst, false
		}
		return value.AppendDate(dst, r.Type, at), true
	}
	if !s.fits(r.Type) {
		return dst, false
	}
	return s.appendISO(dst, r.Type, r.Order)
}

// DayZero returns the day from which spreadsheets count their serial numbers.
func DayZero() time.Time { return time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC) }

// parseDayNumber parses a date in the layout Days or Compact, and returns that layout. The layout is "" if
// the cell matches neither.
func parseDayNumber(cell []byte) (time.Time, Layout) {
	if len(cell) != 5 && len(cell) != 8 || cell[0] == '0' || !onlyDigits(string(cell)) {
		return time.Time{}, ""
	}
	if len(cell) == 5 {
		n, _ := strconv.Atoi(string(cell)) // five digits
		return DayZero().AddDate(0, 0, n), Days
	}
	if at, err := time.Parse("20060102", string(cell)); err == nil {
		return at, Compact
	}
	return time.Time{}, ""
}

// Append appends an ISO 8601 date in the layout. Any other text is appended unchanged. Nothing is lost: the
// layout is widened for any part that it would omit, such as seconds or the century of 1950.
func (l Layout) Append(dst, iso []byte) []byte {
	at, t, ok := value.ParseDate(iso)
	if !ok || l == "" {
		return append(dst, iso...)
	}
	hasTime := t == value.TypeTime || t == value.TypeTimestampZ || !at.Equal(at.Truncate(24*time.Hour))
	if l == Days || l == Compact {
		text := strconv.FormatInt((at.Unix()-DayZero().Unix())/(24*60*60), 10)
		if l == Compact {
			text = at.Format("20060102")
		}
		if _, read := parseDayNumber([]byte(text)); hasTime || read != l {
			return append(dst, iso...)
		}
		return append(dst, text...)
	}
	form := string(l)
	if strings.Contains(strings.ToLower(form), "%y") == (t == value.TypeTime) {
		return append(dst, iso...)
	}
	return appendForm(dst, widenLayout(form, at, t, hasTime), at)
}

// widenLayout extends a layout so that it shows all parts of a date.
func widenLayout(form string, at time.Time, t value.Type, hasTime bool) string {
	isBare := at.Day() < 10 && strings.Contains(form, "%-d.") || at.Month() < 10 && strings.Contains(form, "%-m.")
	isVersion := isBare && strings.Contains(form, "m.") // 1.2.10 is not read as a date
	if year := at.Year(); year < firstShortYear || year >= firstShortYear+100 || isVersion {
		form = strings.Replace(form, "%y", "%Y", 1)
	}
	if hasTime && !strings.Contains(form, "%M") {
		form += " %H:%M"
	}
	if (at.Second() > 0 || at.Nanosecond() > 0) && !strings.Contains(form, "%S") {
		form = strings.Replace(form, "%M", "%M:%S", 1)
	}
	if at.Nanosecond() > 0 && !strings.Contains(form, "f") {
		form = strings.Replace(form, "%S", "%S.%1f", 1)
	}
	zone := strings.LastIndexByte(form, '%')
	switch hasZone := strings.HasSuffix(strings.ToLower(form), "z"); {
	case t == value.TypeTimestampZ && !hasZone:
		form += "%:z"
	case t != value.TypeTimestampZ && hasZone && zone >= 0:
		form = strings.TrimSpace(form[:zone])
	}
	return form
}

// appendForm appends a date, formatted by form, a pattern with directives such as %d and %m. Other characters
// of the pattern are copied literally.
func appendForm(dst []byte, form string, at time.Time) []byte {
	hour := at.Hour()
	if strings.Contains(form, "%p") || strings.Contains(form, "%P") {
		hour = (hour+11)%12 + 1
	}
	for i := 0; i < len(form); i++ {
		if form[i] != '%' || i+1 == len(form) {
			dst = append(dst, form[i])
			continue
		}
		i++
		flag := byte(0)
		if strings.IndexByte("-:E123456789", form[i]) >= 0 && i+1 < len(form) {
			flag, i = form[i], i+1
		}
		if n := strings.IndexByte("ymdHMS", form[i]); n >= 0 {
			n = [...]int{at.Year() % 100, int(at.Month()), at.Day(), hour, at.Minute(), at.Second()}[n]
			if n < 10 && flag != '-' {
				dst = append(dst, '0')
			}
			dst = strconv.AppendInt(dst, int64(n), 10)
			continue
		}
		dst = appendPart(dst, flag, form[i], at)
	}
	return dst
}

// appendPart appends a part of a date that is not a two-digit number.
func appendPart(dst []byte, flag, letter byte, at time.Time) []byte {
	if i := strings.IndexByte("YbBpP", letter); i >= 0 {
		return at.AppendFormat(dst, [...]string{"2006", "Jan", "January", "PM", "pm"}[i])
	}
	switch _, offset := at.Zone(); {
	case letter == 'f' && flag >= '1' && flag <= '9':
		digits := strconv.Itoa(at.Nanosecond() + int(time.Second))[1:]
		return append(dst, digits[:max(int(flag-'0'), len(strings.TrimRight(digits, "0")))]...)
	case letter == 'Z' && offset == 0:
		return append(dst, "UTC"...)
	case letter == 'Z' || letter == 'z' && flag == 'E':
		return at.AppendFormat(dst, "Z07:00")
	case letter == 'z' && flag == ':':
		return at.AppendFormat(dst, "-07:00")
	case letter == 'z':
		return at.AppendFormat(dst, "-0700")
	}
	return append(dst, letter)
}
