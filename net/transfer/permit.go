package transfer

import (
	"context"
	"time"
)

// RightsWatcher is a Host that can signal changes of the permissions in a repository. A server then need not
// call Allow for each of the many submissions that arrive over one stream.
type RightsWatcher interface {
	// RightsChanged returns a channel that is closed when the repository's Directory next changes, or nil if
	// the host would not learn of that.
	RightsChanged(name string) <-chan struct{}
}

// permitLifetime limits how long a permit is valid. Permissions can also end without a change of the
// Directory, for example when a key expires.
const permitLifetime = 250 * time.Millisecond

// permit caches a host's decision that the connected peer may read the repository. The zero permit is not
// valid.
type permit struct {
	changed   <-chan struct{}
	grantedAt time.Time
}

func (p *permit) isValid() bool {
	select {
	case <-p.changed:
		return false
	default:
		return p.changed != nil && time.Since(p.grantedAt) < permitLifetime
	}
}

// checkRequest checks that the peer who sent the request m may still read the repository. Only for a
// submission may it reuse last, the result of the previous check: a submission reads no objects, and the
// rights of its author are checked in any case.
func (s *Server) checkRequest(ctx context.Context, peer, name string, m message, last *permit) error {
	watcher, watches := s.opts.Host.(RightsWatcher)
	_, isOne := m.(*submit)
	_, isGroup := m.(*submitGroup)
	if !isOne && !isGroup || !watches {
		return s.mayRead(ctx, peer, name)
	}
	if last.isValid() {
		return nil
	}

	next := permit{changed: watcher.RightsChanged(name), grantedAt: time.Now()} // before the check, so that no change is missed
	if err := s.mayRead(ctx, peer, name); err != nil {
		return err
	}
	*last = next
	return nil
}
