package peer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestLimitedRelay, TestLimitsHold, TestTopicsHaveALimit)
	m.Run()
}
