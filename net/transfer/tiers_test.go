package transfer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestCloneOverBadLine,
		TestColumnsTravelToWhoReadsThem,
		TestCutAnywhere,
		TestFlood,
		TestLargeHistoriesComeAsTheyLie,
		TestLongMessages,
		TestMemoryIsBounded,
		TestPartsOverTheWire,
		TestRemotes,
		TestTooLargePush,
	)
	m.Run()
}
