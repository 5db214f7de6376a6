//go:build long

package sqlquery_test

import "testing"

// TestMoreQueries asks more queries than TestQueriesAgreeWithSQLite.
func TestMoreQueries(t *testing.T) {
	manyQueries.AtLeast(2_000)
	TestQueriesAgreeWithSQLite(t)
}

// TestMoreWaysOfReading asks more queries than TestAllWaysOfReadingAgree.
func TestMoreWaysOfReading(t *testing.T) {
	manyQueries.AtLeast(4_000)
	TestAllWaysOfReadingAgree(t)
}
