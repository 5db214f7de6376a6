package display

import (
	"strings"
	"testing"

	"aergo/table/value"
)

func TestDiffWordsMarksTheChangedWords(t *testing.T) {
	long := strings.Repeat("word ", 200)
	for _, c := range []struct{ was, now, want string }{
		{"Leave at the back door before noon", "Leave at the front gate before noon!", "Leave at the [back door>front gate] before noon[>!]"},
		{long + "old", long + "new", "…" + long[:contextLength] + "[old>new]"},
		{strings.Repeat("東京", 20) + "都", strings.Repeat("東京", 20) + "府", strings.Repeat("東京", 20) + "[都>府]"},
		{"short text", "short test", ""},
		{"Nothing of this sentence remains at all", "Quite another thing was typed here today", ""},
		{"", long, ""},
	} {
		got := ""
		for _, p := range DiffWords(value.AppendText(nil, c.was), value.AppendText(nil, c.now)) {
			if p.Kept == "" {
				p.Kept = "[" + p.Removed + ">" + p.Added + "]"
			}
			got += p.Kept
		}
		if got != c.want {
			t.Errorf("%.20q to %.20q is %q, want %q", c.was, c.now, got, c.want)
		}
	}
}
