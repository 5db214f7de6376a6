package journal

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestFailedWritesChangeNothing, TestFramesHaveALimit)
	m.Run()
}
