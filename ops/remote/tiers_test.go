package remote_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestFetchIsIncremental, TestClonesInOneFileSystemSharePacks)
	m.Run()
}
