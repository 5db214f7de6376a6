package cellwise

import (
	"errors"
	"testing"
)

func TestLoopGuardEndsOnlyLoopsThatStopGrowing(t *testing.T) {
	for name, c := range map[string]struct {
		size      func(round int) int
		isEndless bool
	}{
		"grows":        {func(n int) int { return n }, false},
		"grows slowly": {func(n int) int { return n / maxIdleRounds }, false},
		"stands still": {func(n int) int { return min(n, 5) }, true},
		"goes round":   {func(n int) int { return n % 3 }, true},
	} {
		var guard LoopGuard
		var err error
		for n := 0; n < 1000 && err == nil; n++ {
			err = guard.Check(c.size(n))
		}
		if errors.Is(err, ErrEndless) != c.isEndless {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}
