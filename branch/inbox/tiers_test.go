package inbox

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestInboxesKnowReceipts)
	m.Run()
}
