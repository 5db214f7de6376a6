package optimistic

import (
	"testing"

	"aergo/dtt"
	"aergo/internal/test/random"
)

// An accessLog finds exactly the units that were added since its last reset.
func TestAccessLogFindsUnitsSinceReset(t *testing.T) {
	rng := random.New(t)
	var log accessLog[int]
	for round := range 500 {
		log.reset()
		want := map[dtt.Unit]int{}
		most := 1 + rng.Uint64N(1<<rng.Uint64N(9))
		for range rng.Uint64N(2 * most) {
			u := dtt.Unit(rng.Uint64N(most)) << rng.Uint64N(3)
			i, ok := want[u]
			if got := log.find(u); ok && got != i || !ok && got != -1 {
				t.Fatalf("round %d: unit %d is found at %d, want %d (%v)", round, u, got, i, ok)
			}
			if !ok {
				want[u] = len(want)
				log.add(u, int(u))
			}
		}
		for u, i := range want {
			if log.find(u) != i || log.entries[i] != int(u) || log.units[i] != u {
				t.Fatalf("round %d: unit %d is not at %d", round, u, i)
			}
		}
	}
}
