package api_test

import (
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/stories"
)

// TestStoriesOfEdition1 plays the regression stories for merges of edition 1. The edition is frozen, and so
// are the expected results in testdata: if they differ from the output, the code is wrong.
func TestStoriesOfEdition1(t *testing.T) {
	t.Parallel()
	stories.Each(t, "../../../merge/edition1/testdata", func(t *testing.T, steps []stories.Step) {
		p := stories.NewPlayer(t, 1)
		for i, s := range steps {
			if err := p.Do(s.Line); err != nil {
				t.Fatalf("step %d, %s: %v", i+1, s.Line, err)
			}
			want := s.Want
			got := p.Result()
			if want == nil { // the step is a write, and no conflict may be open
				got, want = got[len(got)-1:], []string{"nothing open"}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("step %d, %s, leads to\n%s\nwant\n%s", i+1, s.Line, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
		p.Verify()
	})
}
