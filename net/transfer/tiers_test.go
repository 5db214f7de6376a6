package transfer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestUnpackRejectsDecompressionBombs,
		TestCloneOverBadLine,
		TestColumnsTravelToWhoReadsThem,
		TestLargeCloneTransfersPacks,
		TestLongMessages,
		TestLongMessagesAreNotRead,
		TestMessagesHaveLimits,
		TestPartsOverTheWire,
		TestPusherLearnsOfLimitsAndRights,
	)
	tier.NotShort(
		TestUnpackRejectsDecompressionBombs,
		TestCloneOverBadLine,
		TestColumnsTravelToWhoReadsThem,
		TestCutAnywhere,
		TestFetchOfOneBlockIsSmall,
		TestClientIsServedDuringFlood,
		TestLargeCloneTransfersPacks,
		TestLongMessages,
		TestMemoryIsBounded,
		TestPartsOverTheWire,
		TestRemotes,
		TestTooLargePush,
	)
	m.Run()
}
