package transfer

import (
	"context"
	"time"
)

// RightsWatcher is a Host that learns when the rights in a repository change. A server then need not ask it
// again for each of the many submissions that come over one stream.
type RightsWatcher interface {
	// RightsChanged returns a channel that is closed when the repository's Directory next changes, or nil if
	// the host would not learn of that.
	RightsChanged(name string) <-chan struct{}
}

// permitLifetime bounds how long a permit holds. Rights also end without a change of the Directory, as when a
// key expires.
const permitLifetime = 250 * time.Millisecond

// permit is a host's answer that the peer of a conversation may read. The zero permit does not hold.
type permit struct {
	changed <-chan struct{}
	given   time.Time
}

func (p *permit) holds() bool {
	select {
	case <-p.changed:
		return false
	default:
		return p.changed != nil && time.Since(p.given) < permitLifetime
	}
}

// checkRequest checks that the peer of a conversation may still read. Only a submission may rely on the last
// permit: it reads no objects, and the rights of its author are checked in any case.
func (s *Server) checkRequest(ctx context.Context, peer, name string, m message, last *permit) error {
	watcher, watches := s.opts.Host.(RightsWatcher)
	if _, submits := m.(*submit); !submits || !watches {
		return s.mayRead(ctx, peer, name)
	}
	if last.holds() {
		return nil
	}

	next := permit{changed: watcher.RightsChanged(name), given: time.Now()} // first, so that no change is missed
	if err := s.mayRead(ctx, peer, name); err != nil {
		return err
	}
	*last = next
	return nil
}
