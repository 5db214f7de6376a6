package daemon

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/repo"
)

// The number of concurrent connections is limited, and one peer may have at most half of them.
func TestConversationsHaveALimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("open")
	_, err := w.ring.Create(t.Context(), "cyd", nil)
	must.Do(t, err)
	d := w.start(func(o *Options) { o.Settings.Readable, o.Settings.Conversations = []string{"open"}, 2 })
	for _, step := range []struct {
		who string
		in  bool
	}{{"ada", true}, {"ada", false}, {"bob", true}, {"cyd", false}} {
		if _, err := w.connect(d, step.who, "open"); step.in && err != nil || !step.in && !errors.Is(err, transfer.ErrBusy) {
			t.Errorf("%s: %v", step.who, err)
		}
	}
}

// A push larger than PushBytes is refused.
func TestPushesHaveALimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("a")
	d := w.start(func(o *Options) { o.Settings.PushBytes = 20000 })
	clone, err := w.clone(d, "ada", "a")
	must.Do(t, err)
	repotest.Put(t, clone, "small", "n", 1)
	_, err = clone.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	for i := range 20 {
		repotest.Put(t, clone, strings.Repeat("large", 100)+strconv.Itoa(i), "n", 1)
	}
	if _, err := clone.Push(t.Context(), repo.PushRequest{}); !errors.Is(err, transfer.ErrTooLarge) {
		t.Errorf("%v", err)
	}
}
