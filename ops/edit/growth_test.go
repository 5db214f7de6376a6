package edit_test

import (
	"fmt"
	"runtime"
	"testing"

	"aergo/internal/test/repotest"
)

// A chunk lists the files that its transactions refer to among its names, just like their fields.
func TestTransactionsThatEachBringANameCostLinearWork(t *testing.T) {
	countBytes := func(count int) float64 {
		r, lines := repotest.New(t), []string{}
		for i := range count {
			lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"k%d","fields":{"n%[1]d":1}}`, i))
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		repotest.Apply(t, r, lines...)
		runtime.ReadMemStats(&after)
		repotest.Commit(t, r, "names")
		repotest.Verify(t, r)
		return float64(after.TotalAlloc - before.TotalAlloc)
	}
	if ratio := countBytes(2000) / countBytes(500); ratio > 4.8 {
		t.Errorf("4 times as many cost %.1f times as much", ratio)
	}
}
