package keyguess_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table/keyguess"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// parse returns rows by their numbers, which count from 1. A dash leaves a number out.
func parse(t *testing.T, text string) map[string][]byte {
	rows := map[string][]byte{}
	for i, line := range strings.Fields(text) {
		if line == "-" {
			continue
		}
		var fields []value.Field
		for at, cell := range strings.Split(line, ",") {
			fields = append(fields, value.Field{Name: fmt.Sprint(at), Enc: value.AppendText(nil, cell)})
		}
		row, err := rowcodec.Append(nil, fields)
		must.Do(t, err)
		rows[fmt.Sprint(i+1)] = row
	}
	return rows
}

func TestShiftsFollowTheContents(t *testing.T) {
	const people, amounts = "Ann,Ulm,no Bob,Rome,no Cy,Rome,yes Di,Bern,no", "5,no 7,no 9,yes 4,no"
	for _, c := range []struct{ name, before, after, want string }{
		{"a row is removed", people, "Bob,Rome,no Cy,Rome,yes Di,Bern,no", "[[1 2 3 4]]"},
		{"a row is inserted", people, "Ann,Ulm,yes Bob,Rome,no Ed,Graz,no Cy,Rome,yes Di,Bern,no", "[[3 4 5]]"},
		{"two rows are swapped", people, "Di,Bern,no Bob,Rome,yes Cy,Rome,yes Ann,Ulm,no", "[[1 4]]"},
		{"a moved row is edited", people, "Ann,Ulm,no Bob,Rome,no Di,Bern,yes", "[[3 4]]"},
		{"a row is typed over", people, "Ann,Ulm,no Bob,Rome,no Cy,Rome,yes Ed,Graz,no", "[[4]]"},
		{"rows without names move", amounts, "7,no 9,yes 4,no", "[[1 2 3 4]]"},
		{"a name is corrected", people, "Anna,Graz,yes Rob,Rome,no Cy,Rome,yes Di,Bern,no", "[]"},
		{"two people swap towns", people, "Ann,Bern,no Bob,Rome,no Cy,Rome,yes Di,Ulm,no", "[]"},
		{"amounts are swapped", amounts, "7,no 5,no 9,yes 4,no", "[]"},
		{"a row gets a free key", people, "- Bob,Rome,no Cy,Rome,yes Di,Bern,no Ann,Ulm,no", "[]"},
	} {
		before, after := parse(t, c.before), parse(t, c.after)
		var edits []keyguess.Edit
		for k := range strings.SplitSeq("12345", "") {
			edits = append(edits, keyguess.Edit{Key: k, Old: before[k], New: after[k]})
		}
		if got := fmt.Sprint(keyguess.Survey(slices.Collect(maps.Values(before))).FindShifts(edits)); got != c.want {
			t.Errorf("%s: the shifts are %s, want %s", c.name, got, c.want)
		}
	}
}

func TestRowThatKeepsAWordAsItsKeyIsNotTypedOver(t *testing.T) {
	rows := parse(t, "Ann,Ulm Bob,Rome")
	columns := keyguess.Survey(slices.Collect(maps.Values(rows)))
	for k, want := range map[key.Component]int{key.Text("chair"): 0, key.Text("A-7"): 1, key.Int(7): 1} {
		edit := keyguess.Edit{Tuple: key.Append(nil, k), Old: rows["1"], New: rows["2"]}
		if got := columns.FindShifts([]keyguess.Edit{edit}); len(got) != want {
			t.Errorf("the key %v has %d shifts, want %d", k, len(got), want)
		}
	}
}
