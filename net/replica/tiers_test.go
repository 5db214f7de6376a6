package replica

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestEveryEngineAgreesThroughCrashesAndAJoin,
		TestEraseInANetwork,
		TestNodeFarBehindCatchesUpAfterRestart,
		TestFilesAreSubmitted,
		TestFilesForWhoWasAway,
		TestFilesNobodyElseHas,
		TestFilesOfAMerge,
		TestFilesSurviveADelegate,
		TestGovernorNamesProducers,
		TestNodeSurvivesLostFilesButStopsOnDamagedJournal,
		TestHonestDelegatesContinueDespiteLyingDelegate,
		TestNodesSurviveCrashes,
		TestOnlyDelegateSurvivesAFaultAtEveryWrite,
		TestRestartedNodeProvesTheLastWrite,
		TestNodesAgreeAfterRandomFaults,
	)
	m.Run()
}
