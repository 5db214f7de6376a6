package gateway

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestDocumentedExamples,
		TestEveryLinkLeadsSomewhere,
		TestSettleRouteResolvesConflicts,
		TestFilesAreSafeToShow,
		TestFilesAreServed,
		TestHeadersOfEveryAnswer,
		TestHistoryPagesListEachBlockOnce,
		TestLinesAndPagesHaveTheSameItems,
		TestPagingIsStableWhileBranchMoves,
		TestPagesLimitTheirItems,
		TestPagesContainTheirMainInformation,
		TestPrivateRepositoriesGiveNothingAway,
		TestQueriesAreBounded,
		TestQueriesCannotReachUnreadableBranch,
		TestRequestsAtATimeAreBounded,
		TestMatchingETagGives304,
		TestUpload,
		TestWideHistoriesHaveShortPageLinks,
	)
	m.Run()
}
