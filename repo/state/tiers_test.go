package state

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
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
