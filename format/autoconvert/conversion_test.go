package autoconvert

import "testing"

// A spreadsheet's automatic conversion of a value is recognized, and a real edit is not mistaken for a
// conversion.
func TestSpreadsheetConversionsAreRecognized(t *testing.T) {
	for _, c := range []struct {
		before string
		want   Conversion
		same   []string
		edits  []string
	}{
		{
			"9783161484100", LongNumber, []string{"9.78316E+12", "9783160000000", "9.78E+12", "9,78316E+12"},
			[]string{"9783161484101", "9783161484000", "9.78317E+12", ""},
		},
		{
			"123456789012345678", LongNumber, []string{"1.23456789012346E+017", "123456789012346000"},
			[]string{"123456789012345679", "123456789012347000"},
		},
		{"12345678901", AsIs, nil, []string{"12345700000"}},
		{"+4930123456", PhoneNumber, []string{"4930123456"}, []string{"4930123457", "+4930123457"}},
		{"+493012345678", PhoneNumber, []string{"493012345678", "4.93012E+11"}, []string{"4.93013E+11"}},
		{"5%", Percentage, []string{"5.00%", "5,0 %"}, []string{"6%", "0.05", "5"}},
		{"1E5", Exponent, []string{"1.00E+05", "100000"}, []string{"1.00E+06"}},
		{"1.10", Decimal, []string{"1.1", "1,1"}, []string{"1.11", "1.2"}},
		{"13.404953999999", Decimal, []string{"13.404954"}, []string{"13.404955", "13.4"}},
		{"08:30", TimeOfDay, []string{"8:30", "08:30:00", "08:30:00 AM"}, []string{"08:31", "08:30:00 PM"}},
		{"true", Truth, []string{"TRUE", "WAHR"}, []string{"FALSE", "yes"}},
		{"1-2", DayOrMonth, []string{"2-Jan", "02.01.2026", "1/2/2026"}, []string{"3-Jan", "1-3"}},
		{"Jan 2024", DayOrMonth, []string{"01/01/24", "Jan-24"}, []string{"01/01/25", "Feb 2024"}},
		{"2024-01-13", AsIs, nil, []string{"2024-01-14", "13.01.2024"}},
		{"=A1+B1", Formula, []string{"#VALUE!", "#NAME?", "#DIV/0!", "#N/A", "Err:509"}, []string{"=A1+B2", "2", "#1", ""}},
		{"Ada", AsIs, nil, []string{"ADA"}},
		{"", AsIs, nil, []string{"0"}},
	} {
		m := Classify(c.before)
		if m != c.want {
			t.Errorf("%q is in manner %d, want %d", c.before, m, c.want)
		}
		for _, after := range c.same {
			if !m.IsSame(c.before, after) {
				t.Errorf("%q is no %q as a spreadsheet writes it", after, c.before)
			}
		}
		for _, after := range c.edits {
			if m.IsSame(c.before, after) {
				t.Errorf("%q is taken for %q", after, c.before)
			}
		}
	}
}
