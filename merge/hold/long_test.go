//go:build long

package hold_test

import "testing"

func TestLongAllHistoriesOfSixStepsKeepTheirTotals(t *testing.T) { enumerate(t, 6) }

// In two histories the total is right, but the balances include a transfer that is listed as waiting.
func TestLongEdition3RefusesTheMergesThatWouldBeWrong(t *testing.T) {
	judgeEdition3(t, 5, map[string]int{"transfers": 1, "equal-transfers": 1})
}
