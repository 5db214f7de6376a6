//go:build long

package repo_test

import "testing"

// TestLongRounds plays all the rounds of the tests that other tiers cut short.
func TestLongRounds(t *testing.T) {
	t.Run("RandomWork", TestRandomWork)
	t.Run("RandomHistories", TestRandomHistories)
	t.Run("ConflictsAgreeWithTheBlock", TestConflictsAgreeWithTheBlock)
}
