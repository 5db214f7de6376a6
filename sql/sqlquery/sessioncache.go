package sqlquery

import (
	"context"
	"time"
)

// SessionCache keeps an SQLite from one short session for the next, since starting one takes longer than
// finding a row. No data is carried over. The zero SessionCache is ready to use. It is for one goroutine,
// whose sessions may overlap.
type SessionCache struct{ kept *Session }

// briefly is how long a session may last for its SQLite to be kept. SQLite never returns memory, but cannot
// have taken much in that time.
const briefly = 10 * time.Millisecond

// Use calls fn with a session like those of NewSession. memoryBytes is as in View, and must be the same in
// every call.
func (p *SessionCache) Use(
	ctx context.Context, source Source, names map[string]bool, memoryBytes int64, fn func(s *Session) error,
) (err error) {
	s := newSession(ctx, limitsOf(memoryBytes), source, "", names)
	if old := p.kept; old != nil {
		s.conn, s.files = old.conn, old.files
		*old = *s // at the address that SQLite's functions know
		s, p.kept = old, nil
		s.conn.SetInterrupt(ctx)
	}

	keep := false
	defer func() {
		if !keep {
			s.Close()
			return
		}
		s.indexes.Close()
		p.kept = s
	}()

	began := time.Now()
	err = fn(s)
	keep = err == nil && p.kept == nil && s.conn != nil && time.Since(began) < briefly
	return err
}

// Close frees the SQLite that is kept.
func (p *SessionCache) Close() {
	if p.kept != nil {
		p.kept.Close()
		p.kept = nil
	}
}
