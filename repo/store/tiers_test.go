package store

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestCrashAtEveryOperation, TestFaultAtEveryOperation, TestConformance)
	m.Run()
}
