package store

import (
	"testing"
	"time"

	"aergo/repo/store/packfile"
)

// TestCacheEvictsIdleFrames checks that the cache evicts frames that have not been used for a while, even
// when it is not full.
func TestCacheEvictsIdleFrames(t *testing.T) {
	now := time.Unix(0, 0)
	c := cache{maxBytes: 1 << 20, now: func() time.Time { return now }}
	used, idle := &slot{}, &slot{}
	c.add(used, &packfile.Frame{})
	c.add(idle, &packfile.Frame{})
	for range 5 {
		if used.cached() == nil {
			t.Fatal("a frame that is used is gone")
		}
		now = now.Add(idleTime)
		c.add(&slot{}, &packfile.Frame{})
	}
	if idle.cached() != nil {
		t.Error("a frame that nobody uses stays")
	}
	if n := len(c.queue) - c.first; n != 2 || c.bytes != 2*(&packfile.Frame{}).MemoryBytes() {
		t.Errorf("%d frames with %d bytes are left", n, c.bytes)
	}
}

func TestCacheBoundsTheNumberOfSmallFrames(t *testing.T) {
	c, used := cache{maxBytes: 32 << 20}, &slot{}
	c.add(used, &packfile.Frame{})
	for range 3 * usualFrames {
		if used.cached() == nil {
			t.Fatal("a frame that is used is gone")
		}
		c.add(&slot{}, &packfile.Frame{})
	}
	if n := len(c.queue) - c.first; n > usualFrames {
		t.Errorf("the cache has %d frames", n)
	}
}
