package ui

import (
	"fmt"
	"strings"
	"testing"
)

func TestMarkdownKeepsValuesAsText(t *testing.T) {
	for text, want := range map[string]string{
		"Zoë 7": "Zoë 7", "-1.50": "-1.50", "@team #1": "`@team #1`", "<img src=x>": "`<img src=x>`", "www.example.com": "`www.example.com`",
		"a\nb": "`a\\nb`", "a\\|b": "<code>a&#92;&#124;b</code>", "`</code>": "<code>&#96;&#60;&#47;code&#62;</code>",
	} {
		if got := markdownText(text); got != want {
			t.Errorf("markdownText(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestMarkdownCountsRowsPastItsLimit(t *testing.T) {
	var out strings.Builder
	s := &Streams{Out: &out}
	end := s.BeginMarkdown()
	for i := range 900 {
		s.PrintRowDiff(RowDiff{Table: fmt.Sprint(i), Key: "k", Kind: Added})
	}
	end()
	want := fmt.Sprintf("|\n\nRows not shown: %d\n", 900-strings.Count(out.String(), "added"))
	if out.Len() > markdownBytes+len(want) || !strings.HasSuffix(out.String(), want) {
		t.Errorf("%d bytes end with %q, want %q", out.Len(), out.String()[out.Len()-40:], want)
	}
}
