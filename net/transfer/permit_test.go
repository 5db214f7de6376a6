package transfer

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/ref"
)

// watchingHost is a RightsWatcher whose Allow method always returns answer.
type watchingHost struct {
	Host
	answer  error
	changed chan struct{}
}

func (h *watchingHost) Allow(context.Context, string, string, Action, ref.Name) error {
	return h.answer
}
func (h *watchingHost) RightsChanged(string) <-chan struct{} { return h.changed }

// A cached permission applies only to further submissions, and expires after a short time or when the
// Directory changes.
func TestCachedPermitsEndOnTimeoutOrDirectoryChange(t *testing.T) {
	for name, c := range map[string]struct {
		unwatched, changes bool
		after              time.Duration
		request            message
		passes             bool
	}{
		"submission":      {request: &submit{}, passes: true},
		"another request": {request: &follow{}},
		"change":          {request: &submit{}, changes: true},
		"later":           {request: &submit{}, after: permitLifetime},
		"no network":      {request: &submit{}, unwatched: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				host, last := &watchingHost{}, permit{}
				if !c.unwatched {
					host.changed = make(chan struct{})
				}
				s := &Server{opts: ServerOptions{Host: host}}
				must.Do(t, s.checkRequest(t.Context(), "ada", "up", &submit{}, &last))

				host.answer = ErrDenied
				if c.changes {
					close(host.changed)
				}
				<-time.After(c.after)
				if err := s.checkRequest(t.Context(), "ada", "up", c.request, &last); (err == nil) != c.passes {
					t.Errorf("after the right was revoked: %v", err)
				}
			})
		})
	}
}
