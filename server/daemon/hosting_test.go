package daemon

import (
	"context"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/daemon/service"
)

// changeRecorder is a service that sends the name of each changed repository to a channel and then panics.
type changeRecorder struct {
	changes chan string
	ended   bool
}

func (s *changeRecorder) Start(host service.Host) error {
	host.OnChange(func(_ context.Context, repository string) {
		s.changes <- repository
		panic("a bug of a service")
	})
	host.Go(func(ctx context.Context) {
		<-ctx.Done()
		s.ended = true
	})
	return nil
}

func TestServicesHearOfChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("team/a")
	s := &changeRecorder{changes: make(chan string, 16)}
	d := w.start(func(o *Options) { o.Settings.Services = append(o.Settings.Services, s) })
	clone, err := w.clone(d, "ada", "team/a")
	must.Do(t, err)

	for _, row := range []string{"first", "second"} {
		repotest.Put(t, clone, row, "n", 1)
		_, err = clone.Push(t.Context(), repo.PushRequest{})
		must.Do(t, err)
		if got := <-s.changes; got != "team/a" {
			t.Errorf("it has heard of %q", got)
		}
	}

	must.Do(t, d.Stop(t.Context()))
	if !s.ended {
		t.Error("the daemon has not waited for its service")
	}
}
