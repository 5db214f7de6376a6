package linetable

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"aergo/table"
	"aergo/table/value"
)

// rows is a table, with the fields of each place.
type rows map[string]map[string][]byte

func (r rows) lines() (all Lines) {
	for _, place := range slices.Sorted(maps.Keys(r)) {
		var fields []value.Field
		for _, name := range slices.Sorted(maps.Keys(r[place])) {
			fields = append(fields, value.Field{Name: name, Enc: r[place][name]})
		}
		all = append(all, Line{place, TextOf(fields)})
	}
	return all
}

// save gives the table a text, and returns the number of operations.
func (r rows) save(t *testing.T, text string) int {
	t.Helper()
	ops := slices.Concat(r.lines().Edit("t", []byte(text))...)
	for _, op := range ops {
		place := op.Key[0].String()
		if r[place] == nil {
			r[place] = map[string][]byte{}
		}
		for _, f := range op.Fields {
			r[place][f.Name] = f.Enc
		}

		if op.Code == table.Del {
			delete(r, place)
		}
	}
	if got := r.lines().Bytes(); string(got) != text {
		t.Fatalf("got %.200q, want %.200q", got, text)
	}
	return len(ops)
}

func FuzzTableHasTheLastText(f *testing.F) {
	f.Add("a\nb", "a\nb\n", "x\r\na\n\n\xff", "m")
	f.Add("", "\x00\n\x01", "\n", "")
	f.Add("a\n", "a\n\n", "a\n\nb\n", "~")
	f.Add(strings.Repeat("a\n", 2500), strings.Repeat("b\n", 1500), "", "0")
	f.Fuzz(func(t *testing.T, first, second, third, byHand string) {
		r := rows{}
		r.save(t, first)
		r.save(t, second)
		if utf8.ValidString(byHand) {
			r[byHand] = map[string][]byte{TextField: Encode("")}
		}
		r.save(t, third)
	})
}

func TestInsertionsAtOneSpotLeaveOtherLinesAlone(t *testing.T) {
	for _, pattern := range []string{"%[1]s%[2]d\n", "%[2]d\n%[1]s"} {
		r, middle := rows{}, ""
		r.save(t, "top\nend\n")
		for i := range 500 {
			middle = fmt.Sprintf(pattern, middle, i)
			if n := r.save(t, "top\n"+middle+"end\n"); n != 2 {
				t.Fatalf("insertion %d takes %d operations", i, n)
			}
		}
	}
}
