package linemerge

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

func lines(s string) []byte { return []byte(strings.ReplaceAll(s, "/", "\n")) }

func TestMergeMarksOnlyChangesThatTouch(t *testing.T) {
	for _, c := range [][5]string{ // base, ours, theirs, style, result
		{"a/b/c", "A/b/c", "a/b/C/", "", "A/b/C/"},
		{"a/b/x/x/", "A/b/x/", "a/b/x/", "", "A/b/x/"},
		{"a/b/", "A/b/", "a/B/", "", "<<< ours/A/b/===/a/B/>>> theirs/"},
		{"a\r/b", "a\r/c", "a\r/", "", "a\r/<<< ours\r/c\r/===\r/>>> theirs\r/"},
		{"a/", "x/b/", "x/c/", "merge", "x/<<< ours/b/===/c/>>> theirs/"},
		{"a/", "x/b/", "x/c/", "diff3", "<<< ours/x/b/||| base/a/===/x/c/>>> theirs/"},
		{"a/", "x/b/", "x/c/", "zdiff3", "x/<<< ours/b/||| base/a/===/c/>>> theirs/"},
		{"", "a/1/2/3/4/", "1/2/3/4/b/", "", "<<< ours/a/===/>>> theirs/1/2/3/4/<<< ours/===/b/>>> theirs/"},
	} {
		r := Merge(Versions{lines(c[0]), lines(c[1]), lines(c[2])})
		got := r.Marked(Markers{Size: 3, Style: Style(c[3])})
		if !bytes.Equal(got, lines(c[4])) || HasMarkers(got) != (r.Conflicts() > 0) {
			t.Errorf("%q: got %q", c, got)
		}
	}
}

func TestThousandsOfChangesMerge(t *testing.T) {
	text := func(a, b string) (out []byte) {
		for i := range 5000 {
			out = fmt.Appendf(out, "%d\n%s\n\n%s\n", i, a, b)
		}
		return out
	}
	if r := Merge(Versions{text("a", "b"), text("A", "b"), text("a", "B")}); !bytes.Equal(r.Marked(Markers{}), text("A", "B")) {
		t.Errorf("%d conflicts", r.Conflicts())
	}
}

func FuzzContrastKeepsBothSides(f *testing.F) {
	f.Add("abcabba", "cbabac", "aabbcc")
	f.Add(strings.Repeat("abc", 200), strings.Repeat("cbba", 200), "")
	f.Fuzz(func(t *testing.T, base, ours, theirs string) {
		spread := func(s string) []byte { return []byte(strings.Join(strings.Split(s, ""), "\n")) }
		v := Versions{spread(base), spread(ours), spread(theirs)}
		for _, r := range []Result{Contrast(v), narrow(&v, "")} {
			if !bytes.Equal(r.Ours(), v.Ours) || !bytes.Equal(r.Theirs(), v.Theirs) {
				t.Errorf("%q", r.Marked(Markers{}))
			}
		}
	})
}
