package daemon

import (
	"context"
	"sync"
)

// changeCounters counts the changes of each repository that a peer watches.
type changeCounters struct {
	mu     sync.Mutex
	byName map[string]*changeCounter // keyed by repository name
}

type changeCounter struct {
	n    uint64        // starts at 1
	next chan struct{} // closed at the next change
}

// get returns the counter of a repository's changes, and starts counting if necessary.
func (c *changeCounters) get(name string) changeCounter {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil {
		c.byName = map[string]*changeCounter{}
	}
	if c.byName[name] == nil {
		c.byName[name] = &changeCounter{1, make(chan struct{})}
	}
	return *c.byName[name]
}

// increment counts a change.
func (c *changeCounters) increment(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if was := c.byName[name]; was != nil {
		c.byName[name] = &changeCounter{was.n + 1, make(chan struct{})}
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
