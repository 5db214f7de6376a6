package gateway

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestDocumentedExamples,
		TestEveryLinkLeadsSomewhere,
		TestExclusionsAreSettled,
		TestFilesAreSafeToShow,
		TestFilesAreServed,
		TestHeadersOfEveryAnswer,
		TestHistoryGoesOn,
		TestLinesAndPagesHaveTheSameItems,
		TestListsGoOnWhereTheyStopped,
		TestPagesShowSoMuch,
		TestPagesShowWhatTheyAreFor,
		TestPrivateRepositoriesGiveNothingAway,
		TestQueriesAreBounded,
		TestQueriesSeeWhatTheirReaderMay,
		TestRequestsAtATimeAreBounded,
		TestTagsSpareTheWork,
		TestUpload,
		TestWideHistoriesGoOn,
	)
	m.Run()
}
