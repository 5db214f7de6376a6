package store

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestConformanceInCarriers,
		TestConformanceInObjectStores,
		TestCrashAtEveryOperation,
		TestEveryDamageIsFound,
		TestFailedWriteMakesLaterGetsAndCommitFail,
		TestFaultAtEveryOperation,
		TestNamedTailsAreKept,
		TestRepairCorrectsFlippedBits,
	)
	tier.NotShort(TestCrashAtEveryOperation, TestFaultAtEveryOperation, TestConformance, TestConformanceInCarriers)
	m.Run()
}
