package api_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestScansOfAModuleAgreeWithAMap, TestALargeModule, TestCallsTouchWhatIsForeseen)
	m.Run()
}
