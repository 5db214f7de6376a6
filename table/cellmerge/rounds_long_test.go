//go:build long

package cellmerge_test

import "testing"

// TestLongRounds plays all the rounds of the tests that other tiers cut short.
func TestLongRounds(t *testing.T) {
	t.Run("Histories", TestHistories)
}
