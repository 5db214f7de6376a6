// Package dates parses times as people type them: 2026-01-31, "2026-01-31 12:00", yesterday, 12h, "2 weeks
// ago". Times without a zone are local. Ambiguous dates such as 01/02/2026 are rejected.
package dates

import (
	"strconv"
	"strings"
	"time"
)

// Span is an inclusive range of time: a month, a day, or an instant, for which First equals Last.
type Span struct{ First, Last time.Time }

// Example lists some accepted ways to write a time, for help and error messages.
const Example = `2026-01-31, "2026-01-31 12:00" or "2 weeks ago"`

// Parse returns the span of time that text names, and reports whether text is valid. Relative times, such as
// "2 weeks ago", count from now.
func Parse(text string, now time.Time) (Span, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04"} {
		if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return Span{t, t}, true
		}
	}
	if t, err := time.ParseInLocation(time.DateOnly, text, time.Local); err == nil {
		return spanUntil(t, t.AddDate(0, 0, 1)), true
	}
	if t, err := time.ParseInLocation("2006-01", text, time.Local); err == nil {
		return spanUntil(t, t.AddDate(0, 1, 0)), true
	}
	words := strings.TrimSpace(strings.TrimSuffix(strings.NewReplacer(".", " ", "_", " ").Replace(strings.ToLower(text)), "ago"))
	switch today := midnight(now); words {
	case "now":
		return Span{now, now}, true
	case "today":
		return spanUntil(today, today.AddDate(0, 0, 1)), true
	case "yesterday":
		return spanUntil(today.AddDate(0, 0, -1), today), true
	}
	end := strings.IndexFunc(words, func(r rune) bool { return r < '0' || r > '9' })
	if end > 0 {
		n, err := strconv.Atoi(words[:end])
		if at, ok := subtract(now, n, strings.TrimSpace(words[end:])); ok && err == nil {
			return Span{at, at}, true
		}
	}
	return Span{}, false
}

// IsCalendar reports whether text is an absolute month, day, or date and time, as opposed to a relative time
// such as "yesterday".
func IsCalendar(text string) bool {
	_, ok := Parse(text, time.Time{})
	return ok && len(text) >= len("2006-01") && text[4] == '-'
}

// spanUntil returns the span from first to the millisecond before next.
func spanUntil(first, next time.Time) Span { return Span{first, next.Add(-time.Millisecond)} }

func midnight(t time.Time) time.Time {
	year, month, day := t.Local().Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.Local)
}

// subtract returns the time n units before now, or false if the unit is unknown. The unit may be abbreviated
// or plural.
func subtract(now time.Time, n int, unit string) (time.Time, bool) {
	if len(unit) > 1 {
		unit = strings.TrimSuffix(unit, "s")
	}
	switch unit {
	case "second", "sec", "s":
		return now.Add(-time.Duration(n) * time.Second), true
	case "minute", "min":
		return now.Add(-time.Duration(n) * time.Minute), true
	case "hour", "h":
		return now.Add(-time.Duration(n) * time.Hour), true
	case "day", "d":
		return now.AddDate(0, 0, -n), true
	case "week", "w":
		return now.AddDate(0, 0, -7*n), true
	case "month":
		return now.AddDate(0, -n, 0), true
	case "year", "y":
		return now.AddDate(-n, 0, 0), true
	}
	return time.Time{}, false
}
