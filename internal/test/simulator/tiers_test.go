package simulator_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestClustersOfSeveralSizesTolerateMaximumFaults,
		TestHonestClustersViolateNoRule,
	)
	m.Run()
}
