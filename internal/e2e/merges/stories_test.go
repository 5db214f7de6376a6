package merges_test

import (
	"errors"
	"testing"

	"aergo/internal/test/stories"
)

// TestStoriesOfEdition1 plays the regression stories of edition 1's merges in edition 2. The rows may differ
// there, so a cell that a story resolves need not be in conflict. Every other step must succeed, and every
// block must verify.
func TestStoriesOfEdition1(t *testing.T) {
	stories.Each(t, "../../../merge/edition1/testdata", func(t *testing.T, steps []stories.Step) {
		p := stories.NewPlayer(t, 2)
		for i, s := range steps {
			if err := p.Do(s.Line); err != nil && !errors.Is(err, stories.ErrNotOpen) {
				t.Fatalf("step %d, %s: %v", i+1, s.Line, err)
			}
		}
		p.Verify()
	})
}
