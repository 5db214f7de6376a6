package hostile

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestForgedBodies,
		TestForgedHeaders,
		TestForgedRights,
		TestForgeriesInACopiedClone,
		TestReplayedBatchesAreRefused,
	)
	m.Run()
}
