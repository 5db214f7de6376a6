package state

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestAPartOfATreeIsSmallAndSaysWhatIsNotThere,
		TestAPartOfATreeReadsAsTheWhole,
		TestBriefCacheShrinks,
		TestCorruptNodesGiveErrorsNotPanics,
		TestDiffMatchesModel,
		TestAdversarialKeysKeepEditsCheap,
		TestRootIsIndependentOfEditOrder,
		TestManyEditsOfGroundKeys,
		TestReadAheadReturnsRowsBeforeMissingLeaf,
		TestReadsMatchModel,
		TestTrackerAgreesWithGet,
		TestUpdateIsTheReferenceForRandomEdits,
	)
	tier.NotShort(
		TestDiffInParts,
		TestAdversarialKeysKeepEditsCheap,
		TestManyWorkersAndWindows,
		TestReadsMatchModel,
		TestTrackerAgreesWithGet,
		TestUpdateIsTheReferenceForRandomEdits,
	)
	m.Run()
}
