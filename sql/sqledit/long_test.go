//go:build long

package sqledit_test

import "testing"

// TestMoreChanges runs more scripts than TestChangesAgreeWithSQLite.
func TestMoreChanges(t *testing.T) {
	manyChanges.AtLeast(400)
	TestChangesAgreeWithSQLite(t)
}
