package dates

import (
	"testing"
	"time"
)

// TestParse parses dates and times in every supported notation.
func TestParse(t *testing.T) {
	now := time.Date(2026, 3, 31, 15, 30, 0, 0, time.Local)
	day := func(month time.Month, day int) time.Time { return time.Date(2026, month, day, 0, 0, 0, 0, time.Local) }
	moment := func(t time.Time) Span { return Span{t, t} }
	for typed, want := range map[string]Span{
		"2026-01-31":           {day(1, 31), day(2, 1).Add(-time.Millisecond)},
		"2026-02":              {day(2, 1), day(3, 1).Add(-time.Millisecond)},
		"today":                {day(3, 31), day(4, 1).Add(-time.Millisecond)},
		"yesterday":            {day(3, 30), day(3, 31).Add(-time.Millisecond)},
		"2026-01-31 12:05":     moment(time.Date(2026, 1, 31, 12, 5, 0, 0, time.Local)),
		"2026-01-31T12:05:06":  moment(time.Date(2026, 1, 31, 12, 5, 6, 0, time.Local)),
		"2026-01-31T12:05:06Z": moment(time.Date(2026, 1, 31, 12, 5, 6, 0, time.UTC)),
		"2 weeks ago":          moment(now.AddDate(0, 0, -14)),
		"2.weeks.ago":          moment(now.AddDate(0, 0, -14)),
		"1 day ago":            moment(now.AddDate(0, 0, -1)),
		"3d":                   moment(now.AddDate(0, 0, -3)),
		"12h":                  moment(now.Add(-12 * time.Hour)),
		"now":                  moment(now),
	} {
		got, ok := Parse(typed, now)
		if !ok || !got.First.Equal(want.First) || !got.Last.Equal(want.Last) {
			t.Errorf("%q is %v, %t; want %v", typed, got, ok, want)
		}
		if want := typed[0] == '2' && len(typed) > 4 && typed[4] == '-'; IsCalendar(typed) != want {
			t.Errorf("%q depends on when it is read: %t", typed, want)
		}
	}
	for _, typed := range []string{"", "soon", "12", "2026", "5 apples ago", "2026-13-01", "2026-13", "01/02/2026", "99999999999999999999d"} {
		if got, ok := Parse(typed, now); ok || IsCalendar(typed) {
			t.Errorf("%q is %v", typed, got)
		}
	}
}
