package numfmt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/format/locale"
	"aergo/table/value"
)

// parseDate turns the tokens of a date format into elements of time.Time.Format, and literals. It returns
// false if they are not a date format.
func parseDate(tokens []token) (elements []token, ok bool) {
	if !hasSymbol(tokens, "ymdhs") || hasSymbol(tokens, "#?@%eg<>=") {
		return nil, false
	}
	for i, t := range tokens {
		pick := func(bySize ...string) token { return token{text: bySize[min(len(t.text), len(bySize))-1]} }
		switch symbol := t.symbol(); {
		case t.isElapsed(): // package time has no element for it
		case symbol == 'y':
			t = pick("06", "06", "2006")
		case symbol == 'm' && len(t.text) <= 2 && isMinute(tokens, i):
			t = pick("4", "04")
		case symbol == 'm':
			t = pick("1", "01", "Jan", "January")
		case symbol == 'd':
			t = pick("2", "02", "Mon", "Monday")
		case symbol == 'h' && hasSymbol(tokens, "a"):
			t = pick("3", "03")
		case symbol == 'h':
			t = pick(bareHour, "15")
		case symbol == 's':
			t = pick("5", "05")
		case symbol == 'a':
			t.text = "PM"
		case symbol == '0' && i > 0 && tokens[i-1].text == ".": // fractions of a second
			elements, t.text = elements[:len(elements)-1], "."+t.text[:min(len(t.text), 9)]
		default:
			t.isLiteral = true
		}
		elements = append(elements, t)
	}
	return elements, true
}

// bareHour is the 24-hour clock's hour without a leading zero, for which package time has no element.
const bareHour = "H"

// isMinute reports whether an m stands for minutes: it follows the hour or precedes the second.
func isMinute(tokens []token, at int) bool {
	isPart := func(t token) bool { return hasSymbol([]token{t}, "ymdhs") }
	if next := slices.IndexFunc(tokens[at+1:], isPart); next >= 0 && tokens[at+1+next].symbol() == 's' {
		return true
	}
	for _, t := range slices.Backward(tokens[:at]) {
		if isPart(t) {
			return t.symbol() == 'h'
		}
	}
	return false
}

// has reports whether a date format contains any of the elements.
func (f *Format) has(elements ...string) bool {
	return slices.ContainsFunc(f.date, func(t token) bool { return !t.isLiteral && slices.Contains(elements, t.text) })
}

func (f *Format) hasYear() bool  { return f.has("06", "2006") }
func (f *Format) hasMonth() bool { return f.has("1", "01", "Jan", "January") }
func (f *Format) hasDay() bool   { return f.has("2", "02") }

// AppendDate appends a duration, or a date or time in ISO 8601, as a spreadsheet shows it. That may leave
// parts out. Any other text stays as it is, and so does a time with a zone.
func (f *Format) AppendDate(dst, iso []byte) []byte {
	at, t, ok := value.ParseDate(iso)
	length, isLength := ParseDuration(string(iso))
	if f.IsDuration() {
		at, t, ok = time.Time{}.Add(length), value.TypeTime, isLength
	}
	if !ok || !f.IsDate() || t == value.TypeTimestampZ || t == value.TypeTime && (f.hasYear() || f.hasMonth() || f.hasDay()) {
		return append(dst, iso...)
	}
	for _, e := range f.date {
		switch {
		case e.isLiteral:
			dst = append(dst, e.text...)
		case e.isElapsed():
			unit, _ := time.ParseDuration("1" + e.text[:1])
			dst = fmt.Appendf(dst, "%0*d", len(e.text)-len(elapsedMark), int64(length/unit))
		case e.text == bareHour:
			dst = append(dst, strings.TrimPrefix(at.Format("15"), "0")...)
		default:
			dst = at.AppendFormat(dst, e.text)
		}
	}
	return dst
}

// AppendExactDate is like AppendDate, but appends the ISO form if the format omits a part of the date, so
// that ReadDate could not parse the text into the same date.
func (f *Format) AppendExactDate(dst, iso []byte) []byte {
	shown := f.AppendDate(nil, iso)
	if read, ok := f.ReadDuration(string(shown)); ok && read == string(iso) {
		return append(dst, shown...)
	}
	want, _, _ := value.ParseDate(iso)
	read, isRead := f.ReadDate(strings.TrimSpace(string(shown))) // as typed text is trimmed
	if got, _, ok := value.ParseDate([]byte(read)); isRead && ok && got.Equal(want) {
		return append(dst, shown...)
	}
	return append(dst, iso...)
}

// ReadDate converts a text in this format to ISO 8601. It returns false if the text does not match, or if the
// format shows neither a complete date nor a time.
func (f *Format) ReadDate(text string) (iso string, ok bool) {
	isDate := f.hasYear() && f.hasMonth() && f.hasDay()
	isTime := !f.hasYear() && !f.hasMonth() && !f.hasDay() && f.has(bareHour, "15", "3", "03")
	if !isDate && !isTime {
		return "", false
	}

	var layout strings.Builder
	for _, e := range f.date {
		switch {
		case e.isLiteral && strings.ContainsAny(e.text, "0123456789_JMPpZ"): // time.Parse could take these for elements
			return "", false
		case e.text == bareHour && !e.isLiteral:
			layout.WriteString("15")
		default:
			layout.WriteString(e.text)
		}
	}
	at, err := time.Parse(layout.String(), text)
	switch {
	case err != nil:
		return "", false
	case isTime:
		return string(value.AppendDate(nil, value.TypeTime, at)), true
	case at.Equal(at.Truncate(24 * time.Hour)):
		return string(value.AppendDate(nil, value.TypeDate, at)), true
	}
	return string(value.AppendDate(nil, value.TypeTimestamp, at)), true
}

// Layout returns a strftime pattern with the same order of day and month as f, for parsing dates that users
// type in other notations. It returns "" unless f begins with day and month as numbers.
func (f *Format) Layout() locale.Layout {
	parts := slices.DeleteFunc(slices.Clone(f.date), func(t token) bool { return t.isLiteral })
	if len(parts) < 2 {
		return ""
	}
	switch strings.TrimPrefix(parts[0].text, "0") + strings.TrimPrefix(parts[1].text, "0") {
	case "21":
		return "%d/%m/%Y"
	case "12":
		return "%m/%d/%Y"
	}
	return ""
}
