package peer

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestLimitedRelayIsUsedOnlyForHolePunching, TestHostEnforcesLimitOfStreamsPerPeer, TestTopicsHaveALimit)
	m.Run()
}
