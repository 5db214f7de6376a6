package hostile

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestFloodsOfBytes,
		TestForgedRights,
		TestForgeriesInACopiedClone,
		TestReplays,
		TestReplaysOutsideTheWindow,
	)
	m.Run()
}
