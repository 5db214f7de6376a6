package cellwise_test

import (
	"errors"
	"testing"

	"aergo/internal/test/stories"
)

// TestStoriesOfEdition1 plays the stories in which merges of edition 1 went wrong once. Rows may differ here,
// and so a cell that a story decides may not be open. Every other step works, and every block verifies.
func TestStoriesOfEdition1(t *testing.T) {
	stories.Each(t, "../edition1/testdata", func(t *testing.T, steps []stories.Step) {
		p := stories.NewPlayer(t, 2)
		for i, s := range steps {
			if err := p.Do(s.Line); err != nil && !errors.Is(err, stories.ErrNotOpen) {
				t.Fatalf("step %d, %s: %v", i+1, s.Line, err)
			}
		}
		p.Verify()
	})
}
