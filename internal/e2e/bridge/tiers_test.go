package bridge_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestInterruptedSplitResumes,
		TestWitnessedTableFollowsItsDatabase,
		TestEveryKindConforms,
		TestNoChangedProofIsTaken,
		TestNoOrphanIsConfirmed,
		TestRangesHaveTheRowsThatAModelGivesThem,
		TestRelayedMessagesAreRefusedBeyondTheirLimits,
		TestRelaySimulationKeepsTokensAndSettlesMessagesOnce,
		TestThroughTwoHubs,
		TestFailedMessageRefundsCoinsAtEveryHop,
	)
	m.Run()
}
