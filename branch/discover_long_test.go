//go:build long

package branch

import (
	"testing"

	"aergo/internal/test/random"
)

func TestLongDiscoveryMatchesSerialExecution(t *testing.T) {
	rng := random.New(t)
	for workers := 1; workers <= 16; workers++ {
		for _, rows := range []int{5 * workers, 1000 * workers} {
			checkDiscovery(t, rng, rows, 1000, workers, workers)
		}
	}
}
