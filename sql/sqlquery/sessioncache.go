package sqlquery

import (
	"context"
	"time"
)

// SessionCache reuses an SQLite connection from one short session for the next, because starting SQLite takes
// longer than finding a row. No data is carried over. The zero SessionCache is ready to use. It is not safe
// for concurrent use, but the sessions of one goroutine may overlap.
type SessionCache struct{ idle *Session }

// maxReusableDuration is the longest that a session may last for its connection to be reused. SQLite never
// releases memory, but cannot have allocated much in that time.
const maxReusableDuration = 10 * time.Millisecond

// Use calls fn with a session, as created by NewSession. memoryBytes is as in View, and must be the same in
// every call.
func (p *SessionCache) Use(
	ctx context.Context, source Source, names map[string]bool, memoryBytes int64, fn func(s *Session) error,
) (err error) {
	s := newSession(ctx, limitsOf(memoryBytes), source, "", names)
	if old := p.idle; old != nil {
		s.conn, s.vfsName = old.conn, old.vfsName
		*old = *s // the functions registered with SQLite refer to this address
		s, p.idle = old, nil
		s.conn.SetInterrupt(ctx)
	}

	keep := false
	defer func() {
		if !keep {
			s.Close()
			return
		}
		s.indexes.Close()
		p.idle = s
	}()

	began := time.Now()
	err = fn(s)
	keep = err == nil && p.idle == nil && s.conn != nil && time.Since(began) < maxReusableDuration
	return err
}

// Close closes the cached connection, if any.
func (p *SessionCache) Close() {
	if p.idle != nil {
		p.idle.Close()
		p.idle = nil
	}
}
