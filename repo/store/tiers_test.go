package store

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestConformanceInObjectStores,
		TestCrashAtEveryOperation,
		TestEveryDamageIsFound,
		TestFailedWrite,
		TestFaultAtEveryOperation,
		TestNamedTailsAreKept,
		TestRepairSetsBitsRight,
	)
	tier.NotShort(TestCrashAtEveryOperation, TestFaultAtEveryOperation, TestConformance)
	m.Run()
}
