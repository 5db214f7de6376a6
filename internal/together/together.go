// Package together lets concurrent calls share a request or a connection, without letting one caller's
// cancellation fail the others.
package together

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/lists"
)

// Context returns a context for work that serves several callers. It has the values of the first caller's
// context, and is done once all of their contexts are.
func Context(callers []context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(callers[0]))
	var gone atomic.Int64
	leave := func() {
		if gone.Add(1) == int64(len(callers)) {
			cancel()
		}
	}

	stops := lists.Map(callers, func(caller context.Context) func() bool { return context.AfterFunc(caller, leave) })
	return ctx, func() {
		for _, stop := range stops {
			stop()
		}
		cancel()
	}
}

// joinTime is how long a connection takes new users. What was checked when it was opened, such as the choice
// of the server, is therefore never older than that.
const joinTime = time.Second

// Connections lends one connection to the concurrent callers with the same key, and closes it after the last
// of them. The zero value is ready to use.
type Connections[K comparable, C any] struct {
	mu   sync.Mutex
	open map[K]*connection[C]
}

type connection[C any] struct {
	began time.Time
	users int           // guarded by Connections.mu
	ready chan struct{} // closed once the following fields are set

	value       C
	close       func()
	err         error
	isAbandoned bool // err is due to the context of the caller who has dialled
}

// Borrow returns the connection for a key, and a function to call after its use. If there is none, it calls
// dial, which returns a connection and the function that closes it.
func (s *Connections[K, C]) Borrow(ctx context.Context, key K, dial func() (C, func(), error)) (none C, done func(), _ error) {
	c, isFirst := s.join(key)
	done = func() { s.leave(key, c) }
	if isFirst {
		c.value, c.close, c.err = dial()
		c.isAbandoned = ctx.Err() != nil
		close(c.ready)
	}

	select {
	case <-c.ready:
	case <-ctx.Done():
		done()
		return none, nil, ctx.Err()
	}
	if c.err == nil {
		return c.value, done, nil
	}
	done()
	if c.isAbandoned && !isFirst {
		return dial()
	}
	return none, nil, c.err
}

func (s *Connections[K, C]) join(key K) (c *connection[C], isFirst bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	c = s.open[key]
	if c == nil || time.Since(c.began) > joinTime {
		if s.open == nil {
			s.open = map[K]*connection[C]{}
		}
		c = &connection[C]{began: time.Now(), ready: make(chan struct{})}
		s.open[key] = c
	}
	c.users++
	return c, c.users == 1
}

func (s *Connections[K, C]) leave(key K, c *connection[C]) {
	s.mu.Lock()
	c.users--
	isLast := c.users == 0
	if isLast && s.open[key] == c {
		delete(s.open, key)
	}
	s.mu.Unlock()

	if isLast && c.err == nil {
		c.close()
	}
}
