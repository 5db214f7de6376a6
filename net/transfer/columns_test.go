package transfer

import (
	"bytes"
	"testing"
	"time"

	"aergo/internal/test/repotest"
	"aergo/repo"
)

// downgradingStream is a stream on which the client says that it speaks only up to an earlier version.
type downgradingStream struct {
	Stream
	version byte
	greeted bool
}

func (s *downgradingStream) Write(b []byte) (int, error) {
	const newestAt = 7 // offset of the highest version in a hello frame
	if !s.greeted && b[newestAt] == Version {
		s.greeted = true
		b = bytes.Clone(b)
		b[newestAt] = s.version
	}
	return s.Stream.Write(b)
}

// Objects that are stored in columnar form are sent in that form, unless the receiver's version cannot read
// it.
func TestColumnsTravelToWhoReadsThem(t *testing.T) {
	w := newWorld(t)
	fill(t, w.init("up", "ada"), 0, 10000)
	repotest.Put(t, w.repos["up"], "k", "n", 1)
	w.client.limits.fastTime, w.client.limits.fastBytes = time.Hour, 1
	between := w.wrapStream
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
		w.wrapStream = between
		now := clone("now")
		w.wrapStream = func(s Stream) Stream { return &downgradingStream{Stream: between(s), version: versionColumns - 1} }
		if then := clone("then"); then < now*11/10 {
			t.Errorf("%d bytes came in columns, %d without", now, then)
		}
	}
}

func TestCloneByAnEarlierVersionChoosesNoIsolation(t *testing.T) {
	w := newWorld(t)
	w.init("up", "ada")
	w.wrapStream = func(s Stream) Stream { return &downgradingStream{Stream: s, version: versionDescribe - 1} }
	r, _ := w.CloneOf("down", "bob", repo.CloneRequest{From: "test://up"})
	if c := r.Inside().Config(); c.Isolation != "" || c.DialectOfMixed() != "aergo" {
		t.Errorf("the clone has the defaults %q and %q", c.Isolation, c.DialectOfMixed())
	}
}
