package replica

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestEngines,
		TestEraseInANetwork,
		TestFarBehind,
		TestFilesAreSubmitted,
		TestFilesForWhoWasAway,
		TestFilesNeedAQuorumThatTakesThem,
		TestFilesNobodyElseHas,
		TestFilesOfAMerge,
		TestFilesSurviveADelegate,
		TestGovernorNamesProducers,
		TestLostFiles,
		TestLyingDelegate,
		TestNodesSurviveCrashes,
		TestSoak,
	)
	m.Run()
}
