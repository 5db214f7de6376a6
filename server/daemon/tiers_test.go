package daemon

import (
	"testing"

	"aergo/cmd/aergo-evm/machine"
	"aergo/internal/test/evmtest"
	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestConversationsHaveALimit, TestPushesHaveALimit, TestTokensHaveALimit)
	tier.NotShort(
		TestAMergeWaitsForARevocation,
		TestChangeAtAnyDelegateReachesAllDelegates,
		TestDelegatesVoteForAnEdition,
		TestEthereumInANetwork,
		TestGatheredRequestsGiveEachValidLineItsOwnTransaction,
		TestHealthReportsLossAndReturnOfQuorum,
		TestPeopleInANetwork,
		TestPostgresInANetwork,
		TestQuotasRefuseExcessWritesButAllowRevoking,
		TestEveryEntranceEnforcesTheRightsTable,
	)
	evmtest.Main(m, machine.Serve)
}
