package locale

import "testing"

// A value that is written in a column's style is parsed back to the same value.
func TestWrittenNumbersAreRead(t *testing.T) {
	euros := Style{Decimal: ",", Group: ".", After: " €"}
	dollars := Style{Group: ",", Before: "$"}
	german := Style{True: "WAHR", False: "FALSCH"}
	for _, c := range []struct {
		w          Style
		way        Notation
		plain, out string
	}{
		{euros, Comma, "1234567.50", "1.234.567,50 €"}, {euros, Comma, "-7", "-7 €"},
		{euros, Comma, "0.05", "0,05 €"}, {euros, Comma, "100", "100 €"},
		{dollars, Point, "-1234.5", "-$1,234.5"}, {dollars, Point, "999", "$999"},
		{german, Words, "true", "WAHR"}, {german, Words, "false", "FALSCH"},
	} {
		out := c.w.Append(nil, []byte(c.plain))
		back, ok := c.way.AppendPlain(nil, out)
		if string(out) != c.out || !ok || string(back) != c.plain {
			t.Errorf("%s is written %s, want %s, and read as %s (%v)", c.plain, out, c.out, back, ok)
		}
	}
}

func TestZerosInFrontOfCodes(t *testing.T) {
	for cell, want := range map[string]string{"7": "00007", "0": "00000", "12345": "", "123456": "", "A7": "", "": "", "-7": ""} {
		got, ok := Zeros(5).AppendPlain(nil, []byte(cell))
		if string(got) != want || ok != (want != "") {
			t.Errorf("%q in a column of five digits is %q, %t; want %q", cell, got, ok, want)
		}
	}
	if got, ok := Zeros(MaxZeros).AppendPlain(nil, []byte("7")); !ok || len(got) != MaxZeros {
		t.Errorf("a code of most digits has %d, %t", len(got), ok)
	}
}

func TestExponentsHaveNoThousands(t *testing.T) {
	for cell, want := range map[string]map[byte]bool{
		"2.500E+01": {'.': true, ',': false}, "2,500E+01": {'.': false, ',': true}, "2.500": {'.': true, ',': true},
	} {
		for mark, is := range want {
			if _, ok := ReadNumeral([]byte(cell), mark); ok != is {
				t.Errorf("%s with %c before its decimals: %t", cell, mark, ok)
			}
		}
	}
}
