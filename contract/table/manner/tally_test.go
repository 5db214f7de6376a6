package manner_test

import (
	"testing"

	"aergo/contract/table/manner"
)

func TestTallyTellsMannersFromEdits(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          manner.Manner // AsIs for an edit
	}{
		{"00150", "150", manner.Code},
		{"00150", "151", manner.AsIs},
		{"2024-01-13", "13.01.2024", manner.Date},
		{"2024-01-13", "45304", manner.Date},
		{"2024-01-13", "14.01.2024", manner.AsIs},
		{"2024-01-13", "2124-01-13", manner.AsIs},
		{"1950-03-01", "2050-03-01", manner.Moment},
		{"1950-03-01", "1951-03-01", manner.AsIs},
		{"2024-01-13T08:30:15", "2024-01-13T08:30:00", manner.Moment},
		{"2024-01-13T08:30:15", "2024-01-13T08:31:00", manner.AsIs},
		{"0.12345678901234567", "0.123456789012346", manner.LongDecimal},
		{"0.12345678901234567", "0.12345678901234568", manner.AsIs},
		{"0.12345678901234567", "0.12", manner.AsIs},
		{"00150", "", manner.AsIs},
	} {
		tally, got := manner.Tally{}, manner.AsIs
		tally.See("a", c.before, c.after)
		for _, kind := range tally.Kinds() {
			got = kind.Manner
		}
		if got != c.want {
			t.Errorf("%s to %s: got manner %d, want %d", c.before, c.after, got, c.want)
		}
	}
}

func TestLayoutIsThatOfMostDates(t *testing.T) {
	tally := manner.Tally{}
	tally.See("a", "2024-01-02", "01/02/2024")
	tally.See("a", "2024-03-03", "03/03/2024")
	tally.See("a", "2024-05-06", "05/07/2024") // an edit
	layout := tally[manner.Kind{Column: "a", Manner: manner.Date}].Layout()
	if got, ok := manner.Plain(layout, "05/07/2024"); !ok || got != "2024-05-07" {
		t.Errorf("layout %q reads %s", layout, got)
	}
}
