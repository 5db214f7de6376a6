package sqlquery

import (
	"testing"
	"time"

	"aergo/table/decimal"
)

func sampleTime() time.Time { return time.Date(2024, 1, 31, 13, 5, 9, 250e6, time.UTC) }

// formatTimeOrError returns the formatted time, or "error" if err is not nil.
func formatTimeOrError(at time.Time, err error) string {
	if err != nil {
		return "error"
	}
	return at.Format("2006-01-02 15:04:05.999")
}

func TestTruncateTimeRoundsDownToStartOfUnit(t *testing.T) {
	for unit, want := range map[string]string{
		"Seconds": "2024-01-31 13:05:09", "day": "2024-01-31 00:00:00", "week": "2024-01-29 00:00:00",
		"quarter": "2024-01-01 00:00:00", "decade": "2020-01-01 00:00:00", "fortnight": "error",
	} {
		if got := formatTimeOrError(TruncateTime(sampleTime(), unit)); got != want {
			t.Errorf("%s: %s", unit, got)
		}
	}
}

func TestAddIntervalShiftsTimeAndRefusesInvalidIntervals(t *testing.T) {
	for interval, want := range map[string]string{
		"1 mon": "2024-02-29 13:05:09.25", "-2 months 1d": "2023-12-01 13:05:09.25", "1.5 days": "2024-02-02 01:05:09.25",
		"-01:05:09.25": "2024-01-31 12:00:00", "750ms": "2024-01-31 13:05:10", "60": "2024-01-31 13:06:09.25",
		"": "error", "day": "error", "1 eon": "error", "1:2:3:4": "error", "0.5 month": "error", "8000 years": "error", "1e30 s": "error",
	} {
		if got := formatTimeOrError(AddInterval(sampleTime(), interval, decimal.Int(1))); got != want {
			t.Errorf("%s: %s", interval, got)
		}
	}
}

func TestPartsAndFormats(t *testing.T) {
	for field, want := range map[string]string{"epoch": "1706706309.25", "second": "9.25", "isodow": "3", "week": "5", "quarter": "1"} {
		if n, err := TimeField(sampleTime(), field); err != nil || string(n.Append(nil)) != want {
			t.Errorf("%s: %s, %v", field, n.Append(nil), err)
		}
	}
	for pattern, want := range map[string]string{
		"Month|MON|dy|FMMM|HH12 am|MS": "January  |JAN|wed|1|01 pm|250", `IYYY"W"IW`: "2024W05", "SSSS": "", "TZ": "",
	} {
		if got, err := FormatTime(sampleTime(), pattern); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %s, %v", pattern, got, err)
		}
	}
}

func FuzzIntervalsAndPatterns(f *testing.F) {
	f.Add("1 year -02:03 FMDD")
	f.Fuzz(func(_ *testing.T, text string) {
		AddInterval(sampleTime(), text, decimal.Int(-1))
		FormatTime(sampleTime(), text)
	})
}
