package bridge_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestASplitThatDiesIsEndedByTheNext,
		TestATableIsKeptAlike,
		TestEveryKindConforms,
		TestNoChangedProofIsTaken,
		TestNoOrphanIsConfirmed,
		TestRangesHaveTheRowsThatAModelGivesThem,
		TestRelayBounds,
		TestRelaySimulation,
		TestThroughTwoHubs,
		TestValueComesBackFromEveryHop,
	)
	m.Run()
}
