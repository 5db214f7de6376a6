package sqlquery_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestAllWaysOfReadingAgree,
		TestQueriesAgreeWithSQLite,
		TestScriptsAreBounded,
	)
	m.Run()
}
