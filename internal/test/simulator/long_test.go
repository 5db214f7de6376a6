//go:build long

package simulator_test

import "testing"

// TestMoreSeeds runs more clusters than anybody waits for who changes a line.
func TestMoreSeeds(t *testing.T) {
	*replay = 10
	eachEngine(t, func(t *testing.T, engine string) {
		clusters := 40 // engines that wait for no slot send several times as many messages
		if engine == "dpos" {
			clusters = 400
		}
		runSeeds(t, engine, max(clusters, seeds.For(t)))
	})
}

func TestLongSizes(t *testing.T) { runSizes(t, 5, 6, 8, 9, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20) }
