package branch

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestEveryTreeAndNumberOfWorkersGivesTheSameBlock, TestDiscoveryIsOneAfterAnother)
	m.Run()
}
