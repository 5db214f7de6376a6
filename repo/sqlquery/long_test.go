//go:build long

package sqlquery_test

import "testing"

// TestLongQueries asks more queries than TestQueriesAgreeWithSQLite.
func TestLongQueries(t *testing.T) {
	*manyQueries = max(*manyQueries, 2_000)
	TestQueriesAgreeWithSQLite(t)
}
