package autoconvert_test

import (
	"testing"

	"aergo/format/autoconvert"
)

func TestTallyDistinguishesConversionsFromEdits(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          autoconvert.Conversion // AsIs for an edit
	}{
		{"00150", "150", autoconvert.Code},
		{"00150", "151", autoconvert.AsIs},
		{"2024-01-13", "13.01.2024", autoconvert.Date},
		{"2024-01-13", "45304", autoconvert.Date},
		{"2024-01-13", "14.01.2024", autoconvert.AsIs},
		{"2024-01-13", "2124-01-13", autoconvert.AsIs},
		{"1950-03-01", "2050-03-01", autoconvert.Moment},
		{"1950-03-01", "1951-03-01", autoconvert.AsIs},
		{"2024-01-13T08:30:15", "2024-01-13T08:30:00", autoconvert.Moment},
		{"2024-01-13T08:30:15", "2024-01-13T08:31:00", autoconvert.AsIs},
		{"0.12345678901234567", "0.123456789012346", autoconvert.LongDecimal},
		{"0.12345678901234567", "0.12345678901234568", autoconvert.AsIs},
		{"0.12345678901234567", "0.12", autoconvert.AsIs},
		{"00150", "", autoconvert.AsIs},
	} {
		tally, got := autoconvert.Tally{}, autoconvert.AsIs
		tally.Observe("a", c.before, c.after)
		for _, kind := range tally.Kinds() {
			got = kind.Conversion
		}
		if got != c.want {
			t.Errorf("%s to %s: got manner %d, want %d", c.before, c.after, got, c.want)
		}
	}
}

func TestLayoutIsThatOfMostDates(t *testing.T) {
	tally := autoconvert.Tally{}
	tally.Observe("a", "2024-01-02", "01/02/2024")
	tally.Observe("a", "2024-03-03", "03/03/2024")
	tally.Observe("a", "2024-05-06", "05/07/2024") // an edit
	layout := tally[autoconvert.Kind{Column: "a", Conversion: autoconvert.Date}].Layout()
	if got, ok := autoconvert.Plain(layout, "05/07/2024"); !ok || got != "2024-05-07" {
		t.Errorf("layout %q reads %s", layout, got)
	}
}
