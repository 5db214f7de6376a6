package numfmt

import (
	"strings"
	"testing"
)

func TestNumbersFormatInShownAndExactForms(t *testing.T) {
	const accounting = `_([$€-2]* #,##0.00_);_([$€-2]* \(#,##0.00\);_([$€-2]* "-"??_);_(@_)`
	for _, c := range []struct{ code, plain, shown, exact string }{
		{"0.0%", "0.310497", "31.0%", "31.0497%"},
		{"0%", "12", "1200%", "1200%"},
		{"0.00", "9.995", "10.00", "9.995"},
		{"0.00", "-0.004", "0.00", "-0.004"},
		{"0", "99999999999999999999.5", "100000000000000000000", "99999999999999999999.5"},
		{`"$"#,##0.00`, "-1200.5", "-$1,200.50", "-$1,200.50"},
		{`#,##0.00\ [$€-407]`, "1234567", "1,234,567.00 €", "1,234,567.00 €"},
		{"#.##", "0.5", ".5", "0.5"},
		{"00000", "123", "00123", "123"},
		{"0.00;[Red]0.00", "-2", "-2.00", "-2.00"},
		{`0.0,,"M"`, "1250000", "1.3M", "1250000"},
		{"#,##0,", "499", "0", "499"},
		{`0.0"%"`, "31.14", "31.1%", "31.14%"},
		{`General" kg"`, "2.125", "2.125 kg", "2.125 kg"},
		{accounting, "-5", "€ (5.00)", "-€ 5.00"},
		{accounting, "0", "€ -", "€ 0.00"},
	} {
		f := Parse(c.code)
		shown, exact := f.AppendNumber(nil, []byte(c.plain)), f.AppendExactNumber(nil, []byte(c.plain))
		if string(shown) != c.shown || string(exact) != c.exact {
			t.Errorf("%s in %s is %q and %q, want %q and %q", c.plain, c.code, shown, exact, c.shown, c.exact)
		}
	}
}

func TestStripNumberTakesNoDigitForALiteral(t *testing.T) {
	for _, c := range []struct{ code, typed, want string }{
		{`0"g";"-"`, "-1g", "-1"},
		{`0" kg";-0`, "-1e3 kg", "-1e3"},
		{`0" kg";(0)`, "(7)", "-7"},
		{`0" kg";"-1"0`, "-15", "-15"},
		{`0" kg";-0;"5"`, "5", "5"},
		{`0;-0;"..."`, "...", "0"},
		{`0".";-0`, "-5.", "-5"},
		{`0;(0,)`, "(7)", "(7)"},
	} {
		if got, _ := Parse(c.code).StripNumber(c.typed); got != c.want {
			t.Errorf("%q in %s is %q, want %q", c.typed, c.code, got, c.want)
		}
	}
}

func TestDatesFormatInShownAndExactForms(t *testing.T) {
	for _, c := range []struct{ code, iso, shown, exact string }{
		{"d mmm yyyy", "2024-01-03", "3 Jan 2024", "3 Jan 2024"},
		{`[$-F800]dddd\,\ mmmm\ dd\,\ yyyy`, "2024-01-03", "Wednesday, January 03, 2024", "Wednesday, January 03, 2024"},
		{"DD.MM.YY;@", "1950-01-03", "03.01.50", "1950-01-03"},
		{"mmm-yy", "2024-01-03", "Jan-24", "2024-01-03"},
		{"m/d/yyyy h:mm AM/PM", "2024-03-01T14:30:00", "3/1/2024 2:30 PM", "3/1/2024 2:30 PM"},
		{"yyyy-mm-dd", "2024-03-01T14:30:00", "2024-03-01", "2024-03-01T14:30:00"},
		{`yyyy"年"m"月"d"日"`, "2024-03-01", "2024年3月1日", "2024年3月1日"},
		{"h:mm", "00:05:00", "0:05", "0:05"},
		{"mm:ss.0", "01:02:03.5", "02:03.5", "01:02:03.5"},
		{"[h]:mm", "39:00:00", "39:00", "39:00"},
		{"[h]:mm", "01:30:45", "1:30", "01:30:45"},
		{"[mm]:ss", "01:30:45", "90:45", "90:45"},
		{"[hh]:mm:ss", "100:02:03", "100:02:03", "100:02:03"},
		{"[h]:mm", "2024-01-03", "2024-01-03", "2024-01-03"},
		{"d/m/yy", "n/a", "n/a", "n/a"},
	} {
		f := Parse(c.code)
		shown, exact := f.AppendDate(nil, []byte(c.iso)), f.AppendExactDate(nil, []byte(c.iso))
		if string(shown) != c.shown || string(exact) != c.exact {
			t.Errorf("%s in %s is %q and %q, want %q and %q", c.iso, c.code, shown, exact, c.shown, c.exact)
		}
	}
}

func TestUnsupportedFormatsAreNil(t *testing.T) {
	for _, code := range []string{
		"", "General", "@", "0.00E+00", "# ?/?", "[>100]0;0.0", "000-00-0000", `"open`, "[Red", `"none"`, ";;;",
		strings.Repeat("0", maxCodeBytes+1), "General.0", "0." + strings.Repeat("0", maxRequiredDecimals+1),
	} {
		if f := Parse(code); f != nil {
			t.Errorf("%.20q is %+v", code, *f)
		}
	}
}
