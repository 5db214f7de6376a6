//go:build long

package cellwise_test

import "testing"

// TestLongRounds plays all the rounds of the tests that other tiers cut short.
func TestLongRounds(t *testing.T) {
	t.Run("Histories", TestHistories)
}
