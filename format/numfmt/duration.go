package numfmt

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A table holds a duration as a text like a time of day, whose hours may exceed 23. A format shows a duration
// if it has a unit in brackets, as [h]:mm does.

// elapsedMark ends the token of a unit in brackets.
const elapsedMark = "]"

func (t token) isElapsed() bool { return !t.isLiteral && strings.HasSuffix(t.text, elapsedMark) }

// IsDuration reports whether the format is for durations. f may be nil.
func (f *Format) IsDuration() bool { return f != nil && slices.ContainsFunc(f.date, token.isElapsed) }

// FormatDuration returns a duration as a table holds it, such as 36:00:00.
func FormatDuration(d time.Duration) string {
	return fmt.Sprintf("%02d", int64(d/time.Hour)) + time.Time{}.Add(d).Format(":04:05.999")
}

// ParseDuration is the inverse of FormatDuration.
func ParseDuration(text string) (time.Duration, bool) {
	parts := strings.SplitN(text, ":", 4)
	if len(parts) != 3 || strings.Trim(text, "0123456789:.") != "" {
		return 0, false
	}
	length, err := time.ParseDuration(parts[0] + "h" + parts[1] + "m" + parts[2] + "s")
	return length, err == nil
}

// ReadDuration converts a text such as 39:00 to a duration as a table holds it. It returns false for other
// texts, and unless f.IsDuration.
func (f *Format) ReadDuration(text string) (string, bool) {
	if !f.IsDuration() {
		return "", false
	}
	switch {
	case strings.Count(text, ":") != 1: // it names all three units, or is no duration
	case f.has("m"+elapsedMark, "mm"+elapsedMark):
		text = "0:" + text
	default:
		text += ":0"
	}
	length, ok := ParseDuration(text)
	return FormatDuration(length), ok
}
