package law_test

import (
	"flag"
	"testing"

	"aergo/internal/test/book"
	"aergo/internal/test/random"
)

var (
	histories = flag.Int("histories", 6667, "how many random histories of each kind")
	mirrored  = flag.Int("mirrored", 8, "in one of how many histories each merge is made the other way round, too")
	shown     = flag.Int("shown", 3, "after how many histories with a fault a kind ends")
)

// TestHistories holds the law to the book, in random histories of three to five people.
func TestHistories(t *testing.T) {
	for name, opts := range map[string]book.Options{"plain": {}, "back": {Back: true}, "groups": {Groups: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, merges, faults := random.Seed(t), 0, 0
			for seed := first; seed < first+uint64(*histories) && faults < *shown; seed++ {
				opts.Mirrored = seed%uint64(*mirrored) == 0
				n, err := book.Play(newWorld, seed, opts)
				if merges += n; err != nil {
					faults++
					t.Error(err)
				}
			}
			t.Logf("%d merges", merges)
		})
	}
}
