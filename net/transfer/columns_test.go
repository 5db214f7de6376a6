package transfer

import (
	"bytes"
	"testing"
	"time"

	"aergo/internal/test/repotest"
	"aergo/repo"
)

// older is a stream on which the client says that it speaks only up to an earlier version.
type older struct {
	Stream
	version byte
	greeted bool
}

func (s *older) Write(b []byte) (int, error) {
	const newestAt = 7 // in a hello: behind the frame's head, the array's, the number of the message and the lowest version
	if !s.greeted && b[newestAt] == Version {
		s.greeted = true
		b = bytes.Clone(b)
		b[newestAt] = s.version
	}
	return s.Stream.Write(b)
}

// What is stored in columns travels so, unless the other side is of a version that cannot read it.
func TestColumnsTravelToWhoReadsThem(t *testing.T) {
	w := newWorld(t)
	fill(t, w.init("up", "ada"), 0, 10000)
	repotest.Put(t, w.repos["up"], "k", "n", 1)
	w.client.limits.fastTime, w.client.limits.fastBytes = time.Hour, 1
	between := w.between
	for _, copyFrom := range []int64{0, 1} {
		clone := func(path string) uint64 {
			before := w.received()
			r, c := w.CloneOf(path, "bob", repo.CloneRequest{From: "test://up", CopyFromBytes: copyFrom})
			repotest.Sound(t, r)
			repotest.WantField(t, r, "k", "n", "1")
			if (c.Unexecuted != nil) != (copyFrom > 0) {
				t.Errorf("not executed yet: %+v", c.Unexecuted)
			}
			return w.received() - before
		}
		w.between = between
		now := clone("now")
		w.between = func(s Stream) Stream { return &older{Stream: between(s), version: versionColumns - 1} }
		if then := clone("then"); then < now*11/10 {
			t.Errorf("%d bytes came in columns, %d without", now, then)
		}
	}
}
