//go:build long

package simulator_test

import "testing"

// TestMoreSeeds runs more clusters than anybody waits for who changes a line.
func TestMoreSeeds(t *testing.T) {
	asked := *seeds
	eachEngine(t, func(t *testing.T, engine string) {
		*seeds, *replay = max(asked, 40), 10 // engines that wait for no slot send several times as many messages
		if engine == "dpos" {
			*seeds = max(asked, 400)
		}
		runSeeds(t, engine)
	})
}

func TestLongSizes(t *testing.T) { runSizes(t, 5, 6, 8, 9, 11, 12, 14, 15, 17, 18, 20) }
