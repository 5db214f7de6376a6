package infer

import (
	"strings"
	"testing"

	"aergo/table/value"
)

// survey feeds the cells, which are separated by "|", to the Survey of a new column. It returns the Survey,
// and how many cells it observed before it needed no more.
func survey(cells string) (*Survey, int) {
	s := NewSurvey(Column{Name: "v"}, Rules{Typed: true})
	all := strings.Split(cells, "|")
	for i, cell := range all {
		if !s.Observe(i+1, []byte(cell)) {
			return s, i + 1
		}
	}
	return s, len(all)
}

func TestHowManyOddCellsMakeText(t *testing.T) {
	for _, c := range []struct {
		odd, gaps, values int
		want              value.Type
	}{
		{1, 0, 1, value.TypeText}, {1, 0, 2, value.TypeInteger}, {2, 0, 19, value.TypeText}, {2, 0, 20, value.TypeInteger},
		{100, 0, 999, value.TypeText}, {100, 0, 1000, value.TypeInteger}, {0, 500, 1, value.TypeInteger}, {0, 5, 0, value.TypeText},
	} {
		s, _ := survey(strings.Repeat("x|", c.odd) + strings.Repeat("n/a|", c.gaps) + strings.Repeat("5|", c.values))
		if d, q := s.Decide(Evidence{}); q != nil || d.Type != c.want {
			t.Errorf("%d odd cells, %d gaps and %d numbers are %v (%v), want %v", c.odd, c.gaps, c.values, d.Type, q, c.want)
		}
	}
}

func TestSurveyStopsEarlyOnText(t *testing.T) {
	if _, seen := survey(strings.Repeat("Ada|", 1000)); seen > 101 {
		t.Errorf("%d cells were looked at", seen)
	}
}

// The notation that one column reveals resolves the ambiguity in other columns, which reveal none.
func TestOtherColumnsSettleDoubts(t *testing.T) {
	for _, c := range [][3]string{
		{"1,234", "8,70", "1.234"}, {"1,234", "$8.70", "1234"}, {"01/02/2024", "13/01/2024", "2024-02-01"},
		{"01/02/2024", "01/13/2024", "2024-01-02"},
	} {
		doubtful, _ := survey(c[0])
		other, _ := survey(c[1])
		var e Evidence
		if d, q := doubtful.Decide(e); q == nil && d.Type != value.TypeText {
			t.Errorf("%s alone is guessed at", c[0])
		}
		e.Add(other)
		d, q := doubtful.Decide(e)
		if got, _ := d.AppendPlain(nil, []byte(c[0])); q != nil || string(got) != c[2] {
			t.Errorf("%s beside %s is %s (%v), want %s", c[0], c[1], got, q, c[2])
		}
	}
}

// For any column, a value that is written in the column's inferred notation must be read back unchanged.
func FuzzValuesComeBack(f *testing.F) {
	f.Add("$1,234.50|$(20.00)|$ -")
	f.Add("7,5 %|+15 %|3,00- %")
	f.Add("13.01.24 8:30|n/a|2024-01-13")
	f.Add("13.01.30|2024-1-1")
	f.Add("01.01.10|2024-1-3")
	f.Fuzz(func(t *testing.T, cells string) {
		s, _ := survey(cells)
		d, q := s.Decide(Evidence{})
		if q != nil || d.Type == value.TypeText {
			return
		}
		for cell := range strings.SplitSeq(cells, "|") {
			plain, ok := d.AppendPlain(nil, []byte(cell))
			enc, err := value.ParsePlain(nil, value.TypeAny, plain)
			if !ok || err != nil || !d.Type.Fits(enc) {
				continue
			}
			written := d.Written.Append(nil, plain)
			if d.Type.IsDate() {
				written = d.Written.Date.Append(nil, plain)
			}
			back, _ := d.AppendPlain(nil, written)
			if again, _ := value.ParsePlain(nil, value.TypeAny, back); !value.Equal(enc, again) {
				t.Fatalf("%q is %s, is written as %q, and read as %s", cell, plain, written, back)
			}
		}
	})
}
