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
		TestHistoryGoesOn,
		TestListsGoOnWhereTheyStopped,
		TestWideHistoriesGoOn,
	)
	m.Run()
}
