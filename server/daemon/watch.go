package daemon

import (
	"context"
	"sync"
)

// changeCounters counts the changes of each repository that a peer watches.
type changeCounters struct {
	mu sync.Mutex
	of map[string]*changeCounter // by name
}

type changeCounter struct {
	n    uint64        // from 1
	next chan struct{} // closed when it rises
}

// get returns the count of a repository.
func (c *changeCounters) get(name string) changeCounter {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil {
		c.of = map[string]*changeCounter{}
	}
	if c.of[name] == nil {
		c.of[name] = &changeCounter{1, make(chan struct{})}
	}
	return *c.of[name]
}

// increment counts a change.
func (c *changeCounters) increment(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if was := c.of[name]; was != nil {
		c.of[name] = &changeCounter{was.n + 1, make(chan struct{})}
		close(was.next)
	}
}

// Watch implements exchange.Watcher.
func (s servedRepo) Watch(ctx context.Context, known uint64) (uint64, error) {
	h := s.d.hosting
	if now := h.changes.get(s.name); now.n == known {
		select {
		case <-now.next:
		case <-h.ctx.Done():
			return 0, h.ctx.Err()
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
	return h.changes.get(s.name).n, nil
}
