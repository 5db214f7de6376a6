package exempt

import "testing"

// recorder is a test that only notes whether it has failed.
type recorder struct {
	testing.TB
	end       func()
	hasFailed bool
}

func (r *recorder) Cleanup(end func())    { r.end = end }
func (r *recorder) Errorf(string, ...any) { r.hasFailed = true }

func TestOnlyAnExcessBeyondLuckFails(t *testing.T) {
	for _, c := range []struct {
		uses, chances int
		percent       float64
		fails         bool
	}{
		{0, 1000, 0, false},
		{1, 1000, 0, true},
		{3, 3, 10, false},
		{10, 10, 10, true},
		{150, 1000, 10, false},
		{170, 1000, 10, true},
		{1000, 1000, 100, false},
	} {
		test := &recorder{TB: t}
		counter := NewCounter(test)
		for i := range c.chances {
			counter.Allows("never used", 0, false)
			if isUsed := i < c.uses; counter.Allows("tested", c.percent, isUsed) != isUsed {
				t.Fatal("Allows does not return its condition")
			}
		}
		test.end()
		if test.hasFailed != c.fails {
			t.Errorf("%+v: the test has failed: %t", c, test.hasFailed)
		}
	}
}
