// These tests play the judge of totals on tables that come from files, through the commands that people type.
package filetables_test

import (
	"flag"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/internal/test/totals"
)

var (
	histories = tier.Flag("histories", 21, "how many random histories to play of each trade and kind of key")
	steps     = flag.Int("steps", 32, "the length of a random history")
	asIs      = flag.Bool("as-is", true, "in random histories, add with --as-is a save that may look like an outdated copy")
)

// eachKeying runs a test for each kind of key that suits a trade. newWorld replaces the world that it last
// made.
func eachKeying(t *testing.T, trade totals.Trade, test func(t *testing.T, newWorld func() totals.World)) {
	for _, key := range []keying{guessed, hidden, stated} {
		if key == stated && strings.Contains(trade.Name, "corrected") { // with another stated key, it is another row
			continue
		}
		t.Run(string(key), func(t *testing.T) {
			t.Parallel()
			root := filepath.Join(t.TempDir(), "team")
			test(t, func() totals.World { return newTeam(t, root, trade, key) })
		})
	}
}

func TestWrittenHistories(t *testing.T) {
	scripts, err := totals.ReadScripts("testdata/histories.txt")
	must.Do(t, err)
	for _, s := range scripts {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			eachKeying(t, s.Trade, func(t *testing.T, newWorld func() totals.World) {
				must.Do(t, totals.PlayScript(newWorld(), s.Trade, s.Steps...))
			})
		})
	}
}

// One person makes a move, and the other another. Then both sync.
func TestAllPairsOfMoves(t *testing.T) {
	for _, trade := range totals.FileTrades() {
		t.Run(trade.Name, func(t *testing.T) {
			t.Parallel()
			eachKeying(t, trade, func(t *testing.T, newWorld func() totals.World) {
				for i := 0; i < len(trade.Moves)*len(trade.Moves); i += pairStride(t, len(trade.Moves)) {
					first, second := trade.Moves[i/len(trade.Moves)], trade.Moves[i%len(trade.Moves)]
					script := []string{"0 " + first.Name, "0 syncs", "1 " + second.Name, "1 syncs", "0 syncs"}
					if err := totals.PlayScript(newWorld(), trade, script...); err != nil {
						t.Error(err)
					}
				}
			})
		})
	}
}

// pairStride returns the tier's stride, or the next one with which the second move is not always the same.
func pairStride(t *testing.T, moves int) int {
	stride := tier.Stride(t)
	if stride%moves == 0 {
		return stride + 1
	}
	return stride
}

func TestRandomHistories(t *testing.T) {
	first, count, exemptions := random.Seed(t), uint64(histories.For(t)), exempt.NewCounter(t)
	for _, trade := range totals.FileTrades() {
		t.Run(trade.Name, func(t *testing.T) {
			t.Parallel()
			eachKeying(t, trade, func(t *testing.T, newWorld func() totals.World) {
				for seed, faults := first, 0; seed < first+count && faults < 3; seed++ {
					counter := exemptions
					counted := func() totals.World {
						w := newWorld().(*team)
						w.addsAsIs = *asIs
						w.exempt, counter = counter, nil // further worlds only shrink a failure
						return w
					}
					if err := totals.PlayRandom(counted, trade, *steps, seed); err != nil {
						t.Error(err)
						faults++
					}
				}
			})
		})
	}
}
