package replay

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestGitHistoriesReplayToRecordedStatesAndMerges)
	m.Run()
}
