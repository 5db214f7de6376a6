package plumbing_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestReadersSeeConsistentState)
	m.Run()
}
