package value_test

import (
	"testing"

	"aergo/table/value"
)

func TestCanonicalDate(t *testing.T) {
	for _, c := range []struct {
		typ        value.Type
		text, want string // want is "" if the text is refused
	}{
		{value.TypeDate, "2024-02-29", "2024-02-29"},
		{value.TypeDate, "0001-01-01T00:00", "0001-01-01"},
		{value.TypeDate, "2024-03-01 00:00:00", "2024-03-01"},
		{value.TypeDate, "2024-03-01 00:00:01", ""},
		{value.TypeDate, "2023-02-29", ""},
		{value.TypeDate, "0000-01-01", ""},
		{value.TypeDate, "2024-3-1", ""},
		{value.TypeDate, "2024-03-01 ", ""},
		{value.TypeDate, "01.03.2024", ""},
		{value.TypeDate, "", ""},
		{value.TypeTime, "14:30", "14:30:00"},
		{value.TypeTime, "14:30:05,250", "14:30:05.25"},
		{value.TypeTime, "14:30:05.000", "14:30:05"},
		{value.TypeTime, "14:30:05.", ""},
		{value.TypeTime, "14:30:05.1234567891", ""},
		{value.TypeTime, "24:00", ""},
		{value.TypeTime, "14:30Z", ""},
		{value.TypeTimestamp, "2024-03-01", "2024-03-01T00:00:00"},
		{value.TypeTimestamp, "9999-12-31 23:59:59.999999999", "9999-12-31T23:59:59.999999999"},
		{value.TypeTimestamp, "2024-03-01T14:30Z", ""},
		{value.TypeTimestampZ, "2024-03-01 14:30+01", "2024-03-01T14:30:00+01:00"},
		{value.TypeTimestampZ, "2024-03-01 00:10:00 -0330", "2024-03-01T00:10:00-03:30"},
		{value.TypeTimestampZ, "2024-03-01t14:30:00-00:00", "2024-03-01T14:30:00Z"},
		{value.TypeTimestampZ, "2024-03-01T14:30:00", ""},
		{value.TypeText, "2024-03-01", ""},
	} {
		got, ok := value.CanonicalDate(nil, c.typ, []byte(c.text))
		if string(got) != c.want || ok != (c.want != "") {
			t.Errorf("%q as %v is %q, %v; want %q", c.text, c.typ, got, ok, c.want)
		}
		if ok && !c.typ.Fits(value.AppendText(nil, c.want)) {
			t.Errorf("%q does not fit %v", c.want, c.typ)
		}
		fits := c.text == c.want && ok || c.typ == value.TypeText || c.typ == value.TypeTimestamp && c.text == "2024-03-01"
		if enc := value.AppendText(nil, c.text); c.typ.Fits(enc) != fits || c.typ.IsException(enc) == fits {
			t.Errorf("%q in a column of type %v: want fits = %v, and an exception otherwise", c.text, c.typ, fits)
		}
	}
}

func TestJoinOfDates(t *testing.T) {
	for _, c := range [][3]value.Type{
		{value.TypeDate, value.TypeTimestamp, value.TypeTimestamp},
		{value.TypeDate, value.TypeTime, value.TypeText},
		{value.TypeTimestamp, value.TypeTimestampZ, value.TypeText},
		{value.TypeDate, value.TypeInteger, value.TypeText},
		{value.TypeDate, value.TypeText, value.TypeText},
		{value.TypeDate, value.TypeList, value.TypeAny},
		{value.TypeDate, value.TypeAny, value.TypeAny},
	} {
		if c[0].Join(c[1]) != c[2] || c[1].Join(c[0]) != c[2] {
			t.Errorf("%v and %v join to %v, want %v", c[0], c[1], c[0].Join(c[1]), c[2])
		}
	}
}

// Of all the ways to write a date or time, only the form that AppendDate writes fits its type.
func TestOnlyCanonicalDateFitsItsType(t *testing.T) {
	for _, day := range []string{"", "2024-12-31T", "2024-12-31t", "2024-12-31 "} {
		for _, clock := range []string{"23:59", "23:59:00", "23:59:00.0", "23:59:00.05", "23:59:00,5", "23:59:00.50"} {
			for _, zone := range []string{"", "Z", "z", " Z", "+00:00", "-00:00", "+00:30", "-01:00", " +01:00", "+0100", "+01"} {
				text := day + clock + zone
				at, typ, ok := value.ParseDate([]byte(text))
				if ok != (day != "" || zone == "") {
					t.Fatalf("%q is read: %v", text, ok)
				}
				if fits := typ.Fits(value.AppendText(nil, text)); ok && fits != (string(value.AppendDate(nil, typ, at)) == text) {
					t.Errorf("%q fits %v: %v", text, typ, fits)
				}
			}
		}
	}
}
