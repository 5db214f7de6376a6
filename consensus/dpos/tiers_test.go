package dpos

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(TestRecordsStayShort, TestWithholdingAtMostAboutDoublesShareOfFirstPlaces)
	m.Run()
}
