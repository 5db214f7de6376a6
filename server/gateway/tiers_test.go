package gateway

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestDocumentedExamplesMatchAPIResponses,
		TestEveryLinkLeadsSomewhere,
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
		TestUploadedFileSurvivesGCOnceASubmittedRowRefersToIt,
		TestWideHistoriesHaveShortPageLinks,
	)
	m.Run()
}
