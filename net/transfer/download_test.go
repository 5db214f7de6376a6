package transfer

import (
	"context"
	"errors"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// largeWorld returns a world whose repository is too large for a single message.
func largeWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	fill(t, w.init("up", "ada"), 0, 60000)
	repotest.Put(t, w.repos["up"], "k", "n", 1)
	w.client.limits.fastTime, w.client.limits.fastBytes = time.Hour, 1
	w.client.Attempts = 5
	return w
}

// clonesAsPacks makes a clone, and reports whether its history was copied directly from the server's packs.
func (w *world) clonesAsPacks(path string) bool {
	w.T.Helper()
	r, c := w.CloneOf(path, "bob", repo.CloneRequest{From: "test://up", CopyFromBytes: 1})
	repotest.Sound(w.T, r)
	repotest.WantField(w.T, r, "k", "n", "1")
	return c.Unexecuted != nil
}

func TestLargeCloneTransfersPacks(t *testing.T) {
	w := largeWorld(t)
	if !w.clonesAsPacks("down") {
		t.Error("it came object by object")
	}
	if c := w.clients[len(w.clients)-1]; c.source.singles.Load() > 0 {
		t.Errorf("%d objects were asked for one by one", c.source.singles.Load())
	}
	wantEmptySpool(t, w.client.Spool)
}

// TestOldServersSendNoPacks checks that a client requests no packs from a server of protocol version 3.
func TestOldServersSendNoPacks(t *testing.T) {
	w := newWorld(t)
	w.scriptServer(func(s *wire, _ Stream) {
		_ = s.send(&welcome{Version: 3, Home: repo.Home{Lineage: object.Sum([]byte("lineage"))}})
		if m, err := s.receive(1<<20, time.Minute); err == nil {
			_ = s.send(refuse(errors.New("nothing is to come")))
			t.Errorf("it is asked %+v", m)
		}
	})
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	err = c.Objects().(repo.FrameSource).Frames(context.Background(), []object.Hash{{1}}, 1, func([]byte) error {
		return errors.New("a frame")
	})
	must.Do(t, err)
	must.Do(t, c.Close())
}
