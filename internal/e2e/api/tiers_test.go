package api_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestALargeModule,
		TestKilledPushBlocksNoLaterPush,
		TestCallsStayWithinDeclaredRows,
		TestCollectionBetweenStoreAndRow,
		TestEraseIsFinishedLater,
		TestEraseCoversConflictsAndHiddenRows,
		TestPutFilesInPortionsGivesSameState,
		TestMergeLogicKeepsRules,
		TestMergesKeepRules,
		TestMergesOfEdition1KeepOneSidedChanges,
		TestPoolSchedulesTransactionsAfterNewContractOrRule,
		TestRewritingNeverCountsASaleTwice,
		TestScansOfAModuleAgreeWithAMap,
		TestSlowFileInputDoesNotBlockOtherWriters,
		TestStoriesOfEdition1,
	)
	m.Run()
}
