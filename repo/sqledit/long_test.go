//go:build long

package sqledit_test

import "testing"

// TestLongChanges runs more scripts than TestChangesAgreeWithSQLite.
func TestLongChanges(t *testing.T) {
	*manyChanges = max(*manyChanges, 400)
	TestChangesAgreeWithSQLite(t)
}
