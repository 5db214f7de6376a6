//go:build long

package sqlquery_test

import "testing"

// TestLongQueries asks more queries than TestQueriesAgreeWithSQLite.
func TestLongQueries(t *testing.T) {
	*manyQueries = max(*manyQueries, 2_000)
	TestQueriesAgreeWithSQLite(t)
}

// TestLongWaysOfReading asks more queries than TestAllWaysOfReadingAgree.
func TestLongWaysOfReading(t *testing.T) {
	*manyQueries = max(*manyQueries, 4_000)
	TestAllWaysOfReadingAgree(t)
}
