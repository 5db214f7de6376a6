package maintenance

import "testing"

func TestPacksSettleOnlyWhileWritesAreRare(t *testing.T) {
	var w packWatch
	for _, look := range []struct {
		why, newest string
		total       int64
		want        bool
	}{
		{"they have grown", "1", 8 << 20, false},
		{"a join hides what was written", "2", 6 << 20, false},
		{"they have hardly grown", "2", 6<<20 + 100, true},
		{"they have been sorted", "2", 6<<20 + 100, false},
	} {
		if got := w.hasSettled(look.newest, look.total); got != look.want {
			t.Errorf("hasSettled = %t, although %s", got, look.why)
		}
	}
}
