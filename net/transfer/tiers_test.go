package transfer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestCloneAsksSeldom,
		TestCloneIsTakenUp,
		TestCloneOverBadLine,
		TestColumnsTravelToWhoReadsThem,
		TestCutAnywhere,
		TestDownloadOverBadLine,
		TestFlood,
		TestLargeHistoriesComeAsTheyLie,
		TestLongMessages,
		TestMemoryIsBounded,
		TestPartsOverTheWire,
		TestPushIsTakenUp,
		TestRemotes,
		TestSlowConnectionsCarryNoStates,
		TestTooLargePush,
	)
	m.Run()
}
