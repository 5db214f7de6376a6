package store

import (
	"sync"
	"sync/atomic"
	"time"

	"aergo/repo/store/packfile"
)

// slot holds the position and size of one frame (a group of objects that are compressed together) in a pack.
// While the frame is cached, the slot also holds it in decompressed form. Reading a cached frame takes no
// lock.
type slot struct {
	offset int64
	bytes  int
	frame  atomic.Pointer[packfile.Frame]
	used   atomic.Bool
}

// cached returns the frame if it is in the cache.
func (s *slot) cached() *packfile.Frame {
	f := s.frame.Load()
	if f != nil && !s.used.Load() {
		s.used.Store(true)
	}
	return f
}

// cache bounds the memory of decompressed frames with the second-chance algorithm (F. J. Corbató, 1968).
// Frames are evicted in FIFO order, but a frame that has been used since it was last queued moves to the end
// of the queue instead. Idle frames are also dropped after a while, so that a daemon's memory follows its
// workload and not its uptime.
type cache struct {
	maxBytes int64
	now      func() time.Time // nil for the system's clock

	mu    sync.Mutex
	bytes int64
	queue []*slot
	first int // index of the oldest live entry in queue
	swept time.Time
}

// idleTime is the minimum time between two passes that drop unused frames (decompressed groups of objects)
// from the cache. A frame is dropped by the second pass after its last use.
const idleTime = 30 * time.Second

// add caches f in s, unless another goroutine has already filled s, and returns the frame that s holds.
func (c *cache) add(s *slot, f *packfile.Frame) *packfile.Frame {
	c.mu.Lock()
	defer c.mu.Unlock()
	if first := s.frame.Load(); first != nil {
		return first
	}
	c.sweep()
	for size := f.MemoryBytes(); c.first < len(c.queue) && (c.bytes+size > c.maxBytes || isCrowded(c)); {
		c.evict()
	}
	s.used.Store(false)
	s.frame.Store(f)
	c.bytes += f.MemoryBytes()
	c.queue = append(c.queue, s)
	return f
}

// startPass reports whether idleTime has gone by since the last pass, and if so sets last to the present.
func (c *cache) startPass(last *time.Time) bool {
	now := time.Now
	if c.now != nil {
		now = c.now
	}
	at := now()
	if last.IsZero() {
		*last = at
	}
	if at.Sub(*last) < idleTime {
		return false
	}
	*last = at
	return true
}

// sweep drops the frames that have not been used since the previous sweep, if that was at least idleTime ago.
func (c *cache) sweep() {
	if !c.startPass(&c.swept) {
		return
	}
	left := make([]*slot, 0, len(c.queue)-c.first)
	for _, s := range c.queue[c.first:] {
		if s.used.Swap(false) {
			left = append(left, s)
			continue
		}
		c.bytes -= s.frame.Load().MemoryBytes()
		s.frame.Store(nil)
	}
	c.queue, c.first = left, 0
}

func (c *cache) evict() {
	for {
		s := c.queue[c.first]
		c.queue[c.first] = nil
		c.first++
		if s.used.Swap(false) {
			c.queue = append(c.queue, s)
			continue
		}
		c.bytes -= s.frame.Load().MemoryBytes()
		s.frame.Store(nil)
		if c.first > len(c.queue)/2 {
			c.queue = append(c.queue[:0], c.queue[c.first:]...)
			c.first = 0
		}
		return
	}
}

// clear drops every frame.
func (c *cache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.queue[c.first:] {
		s.frame.Store(nil)
	}
	c.queue, c.bytes, c.first = nil, 0, 0
}

// usualFrames is the number of full frames that a cache of the default size holds.
const usualFrames = 2048

// isCrowded reports whether c has as many frames as it would if they were full. Each commit leaves a small
// frame that is soon of no use, and these would otherwise take all the memory of a busy daemon's cache.
func isCrowded(c *cache) bool { return int64(len(c.queue)-c.first) >= max(usualFrames, c.maxBytes>>14) }
