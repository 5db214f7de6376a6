package cache

import "testing"

func TestBoundedKeepsTheNewestEntryAndAsManyOthersAsFit(t *testing.T) {
	c := NewBounded[int, int](100)
	for i := range 50 {
		c.Add(i, 0, 5)
		c.Add(i, i, 10)
		held := 0
		for k := range 50 {
			if _, ok := c.Get(k); ok {
				held++
			}
		}
		if v, ok := c.Get(i); !ok || v != i || held != min(i+1, 10) {
			t.Fatalf("entry %d is %d, among %d entries", i, v, held)
		}
	}
}
