package merge

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(TestBasesOfRandomHistories, TestEveryTransactionIsAccountedForByRules, TestPlansOfRandomHistories)
	tier.NotShort(TestEveryTransactionIsAccountedForByRules)
	m.Run()
}
