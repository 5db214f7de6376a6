package diagram

import (
	"slices"

	"aergo/repo"
)

// LatestFirst orders the blocks that are to be drawn: the latest first, and the higher one at equal times. If
// a block's parents join the queue when it leaves, it is drawn before them.
func LatestFirst(a, b repo.Block) bool {
	switch {
	case !a.Time.Equal(b.Time):
		return a.Time.After(b.Time)
	case a.Height != b.Height:
		return a.Height > b.Height
	default:
		return slices.Compare(a.ID[:], b.ID[:]) > 0
	}
}
