package daemon

import (
	"context"
	"sync"
)

// changes counts how often the repositories have changed that somebody watches.
type changes struct {
	mu sync.Mutex
	of map[string]*count // by name
}

type count struct {
	n    uint64        // from 1
	next chan struct{} // closed when it rises
}

// now returns the count of a repository.
func (c *changes) now(name string) count {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil {
		c.of = map[string]*count{}
	}
	if c.of[name] == nil {
		c.of[name] = &count{1, make(chan struct{})}
	}
	return *c.of[name]
}

// add counts a change.
func (c *changes) add(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if was := c.of[name]; was != nil {
		c.of[name] = &count{was.n + 1, make(chan struct{})}
		close(was.next)
	}
}

// Watch implements exchange.Watcher.
func (s served) Watch(ctx context.Context, known uint64) (uint64, error) {
	h := s.d.hosting
	if now := h.changes.now(s.name); now.n == known {
		select {
		case <-now.next:
		case <-h.ctx.Done():
			return 0, h.ctx.Err()
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
	return h.changes.now(s.name).n, nil
}
