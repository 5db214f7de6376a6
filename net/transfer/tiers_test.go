package transfer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestBombs,
		TestCloneOverBadLine,
		TestColumnsTravelToWhoReadsThem,
		TestLargeHistoriesComeAsTheyLie,
		TestLongMessages,
		TestLongMessagesAreNotRead,
		TestMessagesHaveLimits,
		TestPartsOverTheWire,
		TestPusherLearnsOfLimitsAndRights,
	)
	tier.NotShort(
		TestBombs,
		TestCloneOverBadLine,
		TestColumnsTravelToWhoReadsThem,
		TestCutAnywhere,
		TestFetchOfOneBlockIsSmall,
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
