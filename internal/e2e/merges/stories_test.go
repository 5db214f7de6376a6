package merges_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/stories"
	"aergo/merge/hold"
)

// TestStoriesOfEdition1 plays the regression stories of edition 1's merges in edition 2. The rows may differ
// there, so a cell that a story resolves need not be in conflict. Every other step must succeed, and every
// block must verify.
func TestStoriesOfEdition1(t *testing.T) {
	stories.Each(t, "../../../merge/edition1/testdata", func(t *testing.T, steps []stories.Step) {
		leavesGhost := func(err error) bool { // edition 2 would make that row
			return strings.HasSuffix(t.Name(), "a_row_whose_maker_is_left_out") && errors.Is(err, hold.ErrNeedsHolds)
		}
		p := stories.NewPlayer(t, 2)
		for i, s := range steps {
			if err := p.Do(s.Line); err != nil && !errors.Is(err, stories.ErrNotOpen) && !leavesGhost(err) {
				t.Fatalf("step %d, %s: %v", i+1, s.Line, err)
			}
		}
		p.Verify()
	})
}
