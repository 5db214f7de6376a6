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
	strict    = flag.Bool("strict", false, "a question too many is a fault, which shows its history")
)

// TestHistories holds the law to the book, in random histories of three to five people.
func TestHistories(t *testing.T) {
	for name, opts := range map[string]book.Options{"plain": {}, "back": {Back: true}, "groups": {Groups: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, merges, asking, faults := random.Seed(t), 0, 0, 0
			for seed := first; seed < first+uint64(*histories) && faults < *shown; seed++ {
				opts.Mirrored, opts.Strict = seed%uint64(*mirrored) == 0, *strict
				result, err := book.Play(newWorld, seed, opts)
				if merges += result.Merges; result.AsksTooMuch {
					asking++
				}
				if err != nil {
					faults++
					t.Error(err)
				}
			}
			t.Logf("%d merges; %d histories have a question too many", merges, asking)
			if asking > 1+*histories/500 {
				t.Error("that is more than one in 500")
			}
		})
	}
}
