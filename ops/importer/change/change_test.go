package change_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// list parses changes in a notation such as "a n:1>2, +b n:>3, -c n:4>", in which row a is changed, row b is
// added and row c is removed.
func list(t *testing.T, text string) (all change.List) {
	number := func(text string) []byte {
		if text == "" {
			return nil
		}
		enc, err := value.ParseJSON([]byte(text))
		must.Do(t, err)
		return enc
	}
	for row := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		words := strings.Fields(row)
		c := format.Change{Added: words[0][0] == '+', Removed: words[0][0] == '-'}
		c.Tuple = key.Append(nil, key.Text(strings.TrimLeft(words[0], "+-")))
		for _, cell := range words[1:] {
			name, values, _ := strings.Cut(cell, ":")
			before, after, _ := strings.Cut(values, ">")
			c.Fields = append(c.Fields, format.FieldChange{Name: name, Before: number(before), After: number(after)})
		}
		all = append(all, c)
	}
	return all
}

func want(t *testing.T, what string, got change.List, text string) {
	t.Helper()
	if wanted := list(t, text); fmt.Sprint(got) != fmt.Sprint(wanted) {
		t.Errorf("%s is %v, want %q: %v", what, got, text, wanted)
	}
}

func TestSuccessiveChangesCombine(t *testing.T) {
	for _, c := range [][3]string{
		{"b n:1>2", "a n:3>4", "a n:3>4, b n:1>2"},
		{"a n:1>2", "a m:5>6 n:2>3", "a m:5>6 n:1>3"},
		{"+a n:>1", "a n:1>2", "+a n:>2"},
		{"+a n:>1", "-a n:1>", ""},
		{"a n:1>2", "-a n:2>", "-a n:1>"},
		{"-a n:1>", "+a n:>2", "a n:1>2"},
	} {
		first := list(t, c[0])
		want(t, c[0]+" and then "+c[1], first.Then(list(t, c[1])), c[2])
		want(t, c[0]+" and back", first.Then(first.Inverse()), "")
		want(t, "the first list afterwards", first, c[0])
	}
}

func TestMergeNeverChoosesBetweenValues(t *testing.T) {
	for _, c := range []struct{ name, file, table, forFile, forTable, disputed string }{
		{"other rows", "a n:1>2", "b n:3>4", "b n:3>4", "a n:1>2", "[]"},
		{"other cells", "a n:1>2", "a m:3>4", "a m:3>4", "a n:1>2", "[]"},
		{"the same edit", "a n:1>2", "a n:1>2", "", "", "[]"},
		{"the same deletion", "-a n:1>", "-a n:1>", "", "", "[]"},
		{"two values", "a n:1>2", "a n:1>3", "", "a n:3>2", `[a n is "2" in the file and "3" in the table]`},
		{"a deletion and an edit", "-a n:1>", "a n:1>3", "", "-a n:3>", "[row a is deleted in the file and changed in the table]"},
		{"a counter", "a stock:10>7", "a stock:10>15", "a stock:7>12", "a stock:15>12", "[]"},
		{"a counter, by as much", "a stock:10>9", "a stock:10>9", "a stock:9>8", "a stock:9>8", "[]"},
	} {
		m := change.Merge(list(t, c.file), list(t, c.table), change.Counters{Columns: map[string]bool{"stock": true}})
		want(t, c.name+": for the file", m.ForFile, c.forFile)
		want(t, c.name+": for the table", m.ForTable, c.forTable)
		if got := fmt.Sprint(m.Disputed); got != c.disputed {
			t.Errorf("%s: disputed are %s, want %s", c.name, got, c.disputed)
		}
	}
}

func TestOnesOwnAdditionCountsOnce(t *testing.T) {
	edit := list(t, "a stock:10>9")
	m := change.Merge(edit, edit, change.Counters{Columns: map[string]bool{"stock": true}, Own: true})
	want(t, "for the file", m.ForFile, "")
	want(t, "for the table", m.ForTable, "")
}

func TestWithoutLeavesOutCellsAndRows(t *testing.T) {
	all := list(t, "a m:1>2 n:3>4, b n:5>6, -c n:7>")
	want(t, "the rest", all.Without(change.Cells{{Key: "a", Field: "n"}, {Key: "b", Field: "n"}, {Key: "c"}}), "a m:1>2")
}
