package hostile

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestForgedBodiesAreRefusedByFetchAndPush,
		TestForgedHeadersAreRefusedByFetchAndPush,
		TestForgedRightsAreRefusedByFetchAndPush,
		TestForgeriesAreRefusedByALargeClone,
		TestReplayedBatchesAreRefused,
	)
	m.Run()
}
