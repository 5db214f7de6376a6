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
		TestFilesNobodyElseHas,
		TestFilesSurviveADelegate,
		TestGovernorNamesProducers,
		TestLyingDelegate,
		TestSoak,
	)
	m.Run()
}
