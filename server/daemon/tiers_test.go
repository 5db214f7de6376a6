package daemon

import (
	"testing"

	"aergo/cmd/aergo-evm/evmtest"
	"aergo/cmd/aergo-evm/machine"
	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestConversationsHaveALimit, TestPushesHaveALimit, TestTokensHaveALimit)
	tier.NotShort(
		TestAMergeWaitsForARevocation,
		TestDelegates,
		TestDelegatesVoteForAnEdition,
		TestEthereumInANetwork,
		TestGatheredRequests,
		TestHealth,
		TestPeopleInANetwork,
		TestPostgresInANetwork,
		TestQuotas,
		TestRightsTable,
	)
	evmtest.Main(m, machine.Serve)
}
