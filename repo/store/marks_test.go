package store

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/durable"
	"aergo/repo/object"
)

func TestMarksCoverExactlyTheObjectsOfTheirSnapshot(t *testing.T) {
	from, all, _ := newSharingSource(t)
	commit := func(o sampleObject) {
		w := begin(t, from)
		put(t, w, o)
		must.Do(t, w.Commit(bg))
	}
	more := randomChunks(rand.New(rand.NewPCG(3, 3)), 2)
	commit(more[0])
	all[more[0].hash()] = more[0]
	s, err := from.Share()
	must.Do(t, err)
	if len(s.packs) == 0 || len(s.rest) == 0 {
		t.Fatalf("%d packs are linked and %d copied, want some of each", len(s.packs), len(s.rest))
	}
	commit(more[1])

	marks, unmarked := s.NewMarks(), map[object.Hash]bool{}
	for h := range all {
		if h[0]%2 == 0 || h == more[0].hash() {
			unmarked[h] = true
		} else if !marks.Mark(h) || marks.Mark(h) {
			t.Errorf("%s is not new exactly once", h.Short())
		}
	}
	if marks.Mark(more[1].hash()) {
		t.Error("an object from after the snapshot was marked")
	}
	must.Do(t, marks.EachUnmarked(func(o Info) error {
		if !unmarked[o.Hash] || o.Kind != object.KindChunk {
			t.Errorf("%+v is listed", o)
		}
		delete(unmarked, o.Hash)
		return nil
	}))
	if len(unmarked) > 0 {
		t.Errorf("%d objects are not listed", len(unmarked))
	}
	if err := marks.EachUnmarked(func(Info) error { return os.ErrClosed }); !errors.Is(err, os.ErrClosed) {
		t.Errorf("the callback's error became %v", err)
	}
}

// What a caller has checked in a snapshot does not hold for another pack of the same name and size.
func TestAPackThatWasReplacedSinceTheSnapshotIsNotLinked(t *testing.T) {
	from, _, folder := newSharingSource(t)
	s, err := from.Share()
	must.Do(t, err)
	_, _, twin := newSharingSource(t)
	for _, name := range []string{packName(1), indexName(1)} {
		must.Do(t, os.Rename(filepath.Join(twin, name), filepath.Join(folder, name)))
	}

	to := mustOpen(t, durable.Disk(t.TempDir()), smallOptions())
	if err := begin(t, to).(SharedWriter).Link(s); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("link: %v", err)
	}
	must.Do(t, to.Close())
}
