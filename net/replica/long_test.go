//go:build long

package replica

import (
	"testing"
	"time"
)

// These tests are TestNodesAgreeAfterRandomFaults and TestNodesSurviveCrashes with the real clock, so that
// slots pass while nodes compute.

func TestMoreNodesAgreeAfterRandomFaultsInRealTime(t *testing.T) {
	t.Parallel()
	soakNodes(t, 30*time.Second)
}

func TestLongNodeSurvivesCrashesInRealTime(t *testing.T) {
	t.Parallel()
	crashNode(t, 20)
}

// TestLongCrashesDuringChanges is like TestCrashesDuringAChange, but with several changes between random
// engines.
func TestLongCrashesDuringChanges(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) { crashDuringChanges(t, 4) })
}
