package api_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestALargeModule,
		TestAPushThatIsKilledHoldsNobodyUp,
		TestCallsTouchWhatIsForeseen,
		TestCollectionBetweenStoreAndRow,
		TestEraseIsFinishedLater,
		TestEraseWhatIsOpen,
		TestManyFilesAreAsFewFiles,
		TestMergeLogicKeepsRules,
		TestMergesKeepRules,
		TestMergesKeepTheirPromises,
		TestPendingBehindItsPremise,
		TestRewritingNeverCountsASaleTwice,
		TestScansOfAModuleAgreeWithAMap,
		TestSlowFile,
		TestStoriesOfEdition1,
	)
	m.Run()
}
