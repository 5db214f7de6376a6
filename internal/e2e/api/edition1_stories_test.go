package api_test

import (
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/stories"
)

// TestStoriesOfEdition1 plays stories in which merges went wrong once. The edition is frozen, and so are the
// results in testdata: where they differ from what comes out, the code is wrong.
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
			if want == nil { // a write where nothing is in dispute
				got, want = got[len(got)-1:], []string{"nothing open"}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("step %d, %s, leads to\n%s\nwant\n%s", i+1, s.Line, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
		p.Verify()
	})
}
