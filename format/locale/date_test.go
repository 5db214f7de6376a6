package locale

import (
	"strings"
	"testing"

	"aergo/table/value"
)

// The date layout that is inferred from a column's cells parses them all, and formats each value back to its
// original text.
func TestDatesAreReadAndWrittenBack(t *testing.T) {
	for _, c := range []struct {
		cells  string
		typ    value.Type
		layout Layout
		first  string
	}{
		{"2024-01-13|2024-02-29", value.TypeDate, "", "2024-01-13"},
		{"03.01.2024|04.02.2024", value.TypeDate, "%d.%m.%Y", "2024-01-03"},
		{"3. 1. 2024|24. 12. 2024", value.TypeDate, "%-d. %-m. %Y", "2024-01-03"},
		{"01/02/2024|13/02/2024", value.TypeDate, "%d/%m/%Y", "2024-02-01"},
		{"1/12/24|1/13/69", value.TypeDate, "%-m/%-d/%y", "2024-01-12"},
		{"2024/1/2", value.TypeDate, "%Y/%-m/%-d", "2024-01-02"},
		{"02-Jan-68|13-May-24", value.TypeDate, "%d-%b-%y", "2068-01-02"},
		{"January 2, 2024", value.TypeDate, "%B %-d, %Y", "2024-01-02"},
		{"8:30|17:05", value.TypeTime, "%-H:%M", "08:30:00"},
		{"12:30:15 AM|12:00:00 PM|01:00:00 PM", value.TypeTime, "%H:%M:%S %p", "00:30:15"},
		{"1/13/2024 8:30 pm", value.TypeTimestamp, "%-m/%-d/%Y %-H:%M %P", "2024-01-13T20:30:00"},
		{"2024-01-13 08:30:00,50", value.TypeTimestamp, "%Y-%m-%d %H:%M:%S,%2f", "2024-01-13T08:30:00.5"},
		{"2024-01-13T08:30:00.000Z", value.TypeTimestampZ, "%Y-%m-%dT%H:%M:%S.%3f%Ez", "2024-01-13T08:30:00Z"},
		{"2024-01-13 00:30:00 -0330", value.TypeTimestampZ, "%Y-%m-%d %H:%M:%S %z", "2024-01-13T00:30:00-03:30"},
		{"2024-01-13 08:30 UTC", value.TypeTimestampZ, "%Y-%m-%d %H:%M %Z", "2024-01-13T08:30:00Z"},
		{"2024-01-13T08:30:00+00:00", value.TypeTimestampZ, "%Y-%m-%dT%H:%M:%S%:z", "2024-01-13T08:30:00Z"},
	} {
		var d Dates
		cells := strings.Split(c.cells, "|")
		for i, cell := range cells {
			d.Observe(i, []byte(cell))
		}
		typ, n := d.Type()
		order, agreed := d.Order()
		r := d.Parser(typ, order)
		if typ != c.typ || n != len(cells) || !agreed || r.Layout != c.layout {
			t.Errorf("%s: %d of type %v in layout %q, agreed: %t; want %v and %q", c.cells, n, typ, r.Layout, agreed, c.typ, c.layout)
		}
		for i, cell := range cells {
			iso, ok := r.AppendISO(nil, []byte(cell))
			if back := r.Layout.Append(nil, iso); !ok || i == 0 && string(iso) != c.first || string(back) != cell {
				t.Errorf("%s is read as %s (%t) and written as %s", cell, iso, ok, back)
			}
		}
	}
}

func TestObserveRejectsNonDates(t *testing.T) {
	for _, cell := range []string{
		"", "1.2.10", "12-10-05", "31.02.2024", "13/13/2024", "2024-01", "1-2", "2:1", "25:30", "13:00 PM", "45304", "Mayo 2, 2024",
		"10.0.0.1", "0000-01-01", "1 2 2024", "2024-01-13x", "2024-01-13 08:30 CET", "2024-01/13", "08:30:00.1234567891", "1/2/20245",
	} {
		if new(Dates).Observe(1, []byte(cell)) {
			t.Errorf("%q is taken for a date", cell)
		}
	}
}

func TestOrderIsNotGuessed(t *testing.T) {
	for _, cells := range []string{"01/02/2024|03/04/2024", "13/01/2024|01/13/2024", "01-02-2024|2024-01-13"} {
		var d Dates
		for cell := range strings.SplitSeq(cells, "|") {
			d.Observe(1, []byte(cell))
		}
		if order, agreed := d.Order(); agreed {
			t.Errorf("%s: agreed on %q", cells, order)
		}
	}
	if iso, ok := (DateParser{Type: value.TypeDate}).AppendISO(nil, []byte("01/02/2024")); ok {
		t.Errorf("01/02/2024 is read as %s without an order", iso)
	}
}

func TestLayoutsLoseNothing(t *testing.T) {
	for _, c := range [][3]string{
		{"%d.%m.%y", "1950-01-02", "02.01.1950"},
		{"%d.%m.%Y", "2024-01-02T00:00:00", "02.01.2024"},
		{"%d.%m.%Y", "2024-01-02T08:30:05.25+01:00", "02.01.2024 08:30:05.25+01:00"},
		{"%Y-%m-%d %H:%M %Z", "2024-01-02T08:30:00", "2024-01-02 08:30"},
		{"%d.%m.%Y", "08:30:00", "08:30:00"},
		{"%H:%M", "2024-01-02", "2024-01-02"},
		{"%d.%m.%Y", "n/a", "n/a"},
		{"days", "2024-01-13", "45304"},
		{"days", "1900-03-01", "1900-03-01"},
		{"days", "2024-01-13T08:30:00", "2024-01-13T08:30:00"},
		{"%Y%m%d", "2024-01-13", "20240113"},
		{"%Y%-%", "2024-01-13", "2024%"},
	} {
		if got := Layout(c[0]).Append(nil, []byte(c[1])); string(got) != c[2] {
			t.Errorf("%s in the layout %s is %s, want %s", c[1], c[0], got, c[2])
		}
	}
}

func FuzzDatesComeBack(f *testing.F) {
	f.Add("1/13/24 8:30:05.250 PM +01")
	f.Add("29/02/2000 23:59:59Z")
	f.Add("2024-02-29T00:00:00")
	f.Add("13. Sept 2024, 08:30")
	f.Fuzz(func(t *testing.T, cell string) {
		// Recording the layout must not change the result.
		fast, slow := dateScanner{}, dateScanner{form: []byte{}}
		isDate := slow.scan([]byte(cell))
		if fast.scan([]byte(cell)) != isDate ||
			isDate && (fast.clock != slow.clock || fast.pair != slow.pair || fast.year != slow.year || fast.typ != slow.typ) {
			t.Fatalf("%q is %+v, and the fast way %+v", cell, slow.dateParts, fast.dateParts)
		}
		var d Dates
		if !d.Observe(1, []byte(cell)) {
			return
		}
		typ, _ := d.Type()
		order, agreed := d.Order()
		if !agreed {
			order = MonthFirst
		}
		r := d.Parser(typ, order)
		iso, ok := r.AppendISO(nil, []byte(cell))
		back, _ := r.AppendISO(nil, r.Layout.Append(nil, iso))
		if !ok || !typ.Fits(value.AppendText(nil, string(iso))) || string(back) != string(iso) {
			t.Fatalf("%q is read as %s (%t), and in the layout %q as %s", cell, iso, ok, r.Layout, back)
		}
	})
}
