package transfer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestUnpackRejectsDecompressionBombs,
		TestCloneOverBadLine,
		TestColumnsTravelAsTheyAreStored,
		TestLongMessagesArriveIntactUpToTheLimit,
		TestLongMessagesAreNotRead,
		TestMessagesHaveLimits,
		TestPartsOverTheWire,
		TestPusherLearnsOfLimitsAndRights,
	)
	tier.NotShort(
		TestUnpackRejectsDecompressionBombs,
		TestCloneOverBadLine,
		TestColumnsTravelAsTheyAreStored,
		TestCloneAndPushCutAnywhereSucceedOrReportTheCut,
		TestFetchOfOneBlockIsSmall,
		TestClientIsServedDuringFlood,
		TestLongMessagesArriveIntactUpToTheLimit,
		TestMemoryIsBounded,
		TestPartsOverTheWire,
		TestRemotesBehaveAlikeOverEveryTransport,
		TestTooLargePush,
	)
	m.Run()
}
