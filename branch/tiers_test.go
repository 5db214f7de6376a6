package branch

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestCallsStayWithinTheStepLimit,
		TestResolvedHistoriesAreTheSameForAll,
		TestRowsGrowToTheirLimitInBlockOrder,
		TestRowsThatStayBelowTheirLimitGrowInAnyOrder,
		TestTreeOfTooManyNodesFallsBackToStages,
	)
	tier.NotShort(TestEveryTreeAndNumberOfWorkersGivesTheSameBlock, TestDiscoveryMatchesSerialExecution)
	m.Run()
}
