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
		TestDiffIsTheModels,
		TestGroundKeysDoNotMakeEditsDear,
		TestHistoryDoesNotShow,
		TestManyEditsOfGroundKeys,
		TestReadAheadShowsWhatIsThere,
		TestReadsAreTheModels,
		TestTrackerAgreesWithGet,
		TestUpdateIsTheReferenceForRandomEdits,
	)
	tier.NotShort(
		TestDiffInParts,
		TestGroundKeysDoNotMakeEditsDear,
		TestManyWorkersAndWindows,
		TestReadsAreTheModels,
		TestTrackerAgreesWithGet,
		TestUpdateIsTheReferenceForRandomEdits,
	)
	m.Run()
}
