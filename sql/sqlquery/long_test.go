//go:build long

package sqlquery_test

import "testing"

// TestMoreQueries asks more queries than TestQueriesAgreeWithSQLite.
func TestMoreQueries(t *testing.T) {
	*manyQueries = max(*manyQueries, 2_000)
	TestQueriesAgreeWithSQLite(t)
}

// TestMoreWaysOfReading asks more queries than TestAllWaysOfReadingAgree.
func TestMoreWaysOfReading(t *testing.T) {
	*manyQueries = max(*manyQueries, 4_000)
	TestAllWaysOfReadingAgree(t)
}
