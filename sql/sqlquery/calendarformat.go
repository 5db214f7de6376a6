package sqlquery

import (
	"fmt"
	"strings"
	"time"

	"aergo/sql/dialect"
)

// FormatTime formats a time by a pattern of Postgres' to_char, such as YYYY-MM-DD HH24:MI. Literal letters go
// in double quotes.
func FormatTime(at time.Time, pattern string) (string, error) {
	var b strings.Builder
	for pattern != "" {
		if pattern[0] == '"' {
			var text string
			text, pattern, _ = strings.Cut(pattern[1:], `"`)
			b.WriteString(text)
			continue
		}
		if !isLetter(rune(pattern[0])) {
			b.WriteByte(pattern[0])
			pattern = pattern[1:]
			continue
		}

		rest, isShort := strings.CutPrefix(pattern, "FM")
		text, n := formatTimeField(at, rest)
		if n == 0 {
			return "", badArgument(dialect.OtherMistake, "use fields such as YYYY, MM, DD, HH24, MI and SS; put other letters in double quotes",
				"to_char does not support the pattern %.20q", pattern)
		}
		if isShort {
			text = strings.TrimRight(strings.TrimLeft(text[:len(text)-1], "0")+text[len(text)-1:], " ")
		}
		b.WriteString(text)
		pattern = rest[n:]
	}
	return b.String(), nil
}

// formatTimeField formats one field of a time. The field's name, such as YYYY, is at the start of pattern. n
// is the length of that name, or 0 if pattern does not start with a field's name.
func formatTimeField(at time.Time, pattern string) (text string, n int) {
	isoYear, week := at.ISOWeek()
	for _, f := range [...]struct {
		name, layout string
		value        any
	}{ // each name precedes any name that is its prefix
		{"YYYY", "%04d", at.Year()}, {"YY", "%02d", at.Year() % 100}, {"IYYY", "%04d", isoYear}, {"IW", "%02d", week},
		{"Q", "%d", (at.Month() + 2) / 3}, {"MONTH", "%-9s", at.Month()}, {"MON", "%.3s", at.Month()}, {"MM", "%02d", at.Month()},
		{"DAY", "%-9s", at.Weekday()}, {"DY", "%.3s", at.Weekday()}, {"DDD", "%03d", at.YearDay()}, {"DD", "%02d", at.Day()},
		{"D", "%d", at.Weekday() + 1}, {"HH24", "%02d", at.Hour()}, {"HH12", "%s", at.Format("03")}, {"HH", "%s", at.Format("03")},
		{"MI", "%02d", at.Minute()}, {"SSSS", "", nil}, {"SS", "%02d", at.Second()}, {"MS", "%03d", at.Nanosecond() / 1e6},
		{"US", "%06d", at.Nanosecond() / 1e3}, {"AM", "%s", at.Format("PM")}, {"PM", "%s", at.Format("PM")},
	} {
		n = len(f.name)
		if len(pattern) < n || !strings.EqualFold(pattern[:n], f.name) {
			continue
		} else if f.value == nil {
			break
		}

		// The output follows the letter case of the field's name in the pattern.
		switch text = fmt.Sprintf(f.layout, f.value); pattern[:n] {
		case f.name:
			return strings.ToUpper(text), n
		case strings.ToLower(f.name):
			return strings.ToLower(text), n
		}
		return text, n
	}
	return "", 0
}
