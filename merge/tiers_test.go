package merge

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestEveryTransactionIsAccountedForByRules)
	m.Run()
}
