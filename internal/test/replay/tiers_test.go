package replay

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestSameEverywhere, TestHistories)
	m.Run()
}
