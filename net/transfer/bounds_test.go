package transfer

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// endless is a repository of large chunks that are made when they are asked for, under one
// batch.
type endless struct {
	refs   repo.RemoteRefs
	batch  []byte
	number map[object.Hash]uint32
}

const endlessBytes = 900 << 10

// chunk is noise, that does not compress.
func (e *endless) chunk(n uint32) []byte {
	noise := make([]byte, endlessBytes)
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8)}).Read(noise)
	return noise
}

func newEndless(chunks int) *endless {
	e := &endless{number: map[object.Hash]uint32{}}
	b := &object.Batch{Lineage: object.Sum([]byte("l")), Author: object.Identity{Name: "ada"}, Count: uint64(chunks)}
	for i := range chunks {
		h := object.Sum(e.chunk(uint32(i)))
		e.number[h] = uint32(i)
		b.Chunks = append(b.Chunks, object.ChunkRef{Hash: h, Count: 1})
	}
	e.batch = b.Encode()
	e.refs = repo.RemoteRefs{Home: repo.Home{Lineage: b.Lineage, Directory: b.Lineage}, Head: ref.Head{Branch: "master"}}
	return e
}

func (e *endless) Home(context.Context) (repo.Home, error)       { return e.refs.Home, nil }
func (e *endless) Refs(context.Context) (repo.RemoteRefs, error) { return e.refs, nil }
func (e *endless) Objects() repo.Source                          { return e }
func (e *endless) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return repo.RemoteMergeResult{}, ErrDenied
}

func (e *endless) Get(_ context.Context, h object.Hash) ([]byte, error) {
	if h == object.Sum(e.batch) {
		return e.batch, nil
	}
	n, ok := e.number[h]
	if !ok {
		return nil, store.ErrNotFound
	}
	return e.chunk(n), nil
}

func (e *endless) Seal(context.Context, object.Hash) ([]byte, error) { return nil, nil }

// Both sides, in one process here, hold a few messages, however much goes by.
func TestMemoryIsBounded(t *testing.T) {
	const chunks = 120
	e := newEndless(chunks)
	w := newWorld(t)
	w.repos["endless"] = w.init("up", "ada")
	w.lie("endless", func(Repository) Repository { return e })
	w.client.Spool = osfs.New(t.TempDir(), osfs.WithBoundOS())
	c, err := w.open(t.Context(), "bob", "endless")
	must.Do(t, err)
	defer c.Close()
	runtime.GC()
	var before, now runtime.MemStats
	runtime.ReadMemStats(&before)
	peak := uint64(0)
	known := func(context.Context, object.Hash) (bool, error) { return false, nil }
	g, err := newGatherer(t.Context(), c.spool, repo.Walk{Heads: []object.Hash{object.Sum(e.batch)}, Known: known}, func(int) {
		if c.objects++; c.objects%20 == 0 {
			runtime.GC()
			runtime.ReadMemStats(&now)
			peak = max(peak, now.HeapAlloc)
		}
	})
	must.Do(t, err)
	must.Do(t, c.withStream(t.Context(), func(w *wire) error { return g.run(t.Context(), &objectRequester{w: w, codec: c.codec}) }))
	if c.objects != chunks+1 {
		t.Errorf("%d objects came", c.objects)
	}
	if peak > before.HeapAlloc+48<<20 {
		t.Errorf("%d MiB in use while %d went by", (peak-before.HeapAlloc)>>20, chunks*endlessBytes>>20)
	}
}

// slowSource serves nothing until it may.
type slowSource struct {
	repo.Source
	asked chan struct{}
	may   chan struct{}
}

func (s slowSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	select {
	case s.asked <- struct{}{}:
	default:
	}
	<-s.may
	return s.Source.Get(ctx, h)
}

// Who pushes slowly keeps nobody from working in the repository.
func TestSlowPushHoldsNobodyUp(t *testing.T) {
	w := newWorld(t)
	w.OnDisk = true
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.clone("test://up", "bob")
	head := repotest.Put(t, bobs, "b", "n", 2)
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	from := slowSource{repo.AsRemote(bobs).Objects(), make(chan struct{}, 1), make(chan struct{})}
	done := make(chan error, 1)
	go func() {
		_, err := c.Merge(t.Context(), from, repo.RemoteMerge{Branch: "master", Head: head})
		done <- err
	}()
	<-from.asked
	for i := range 3 {
		repotest.Put(t, up, fmt.Sprintf("local-%d", i), "n", i) // would wait for ever for the lock
	}
	close(from.may)
	must.Do(t, <-done)
	repotest.WantField(t, up, "b", "n", "2")
	repotest.WantField(t, up, "local-2", "n", "2")
	repotest.Sound(t, up)
}

// writes counts what is written: a message at a time.
type writes struct {
	Stream
	count *int
}

func (w writes) Write(b []byte) (int, error) { *w.count++; return w.Stream.Write(b) }

// A fetch of little from a long history is told little.
func TestFetchOfOneBlockIsSmall(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	for i := range 200 {
		repotest.Put(t, up, fmt.Sprintf("k-%d", i), "n", i)
	}
	bobs := w.clone("test://up", "bob")
	repotest.Put(t, up, "k-5", "n", 1000)
	w.clients = nil
	f, err := bobs.Fetch(t.Context(), "", "")
	must.Do(t, err)
	traffic := w.clients[0].Traffic()
	if all := traffic.Sent + traffic.Received; all > 2*f.Transfer.Bytes+4096 {
		t.Errorf("%d bytes on the wire for %d bytes of %d objects", all, f.Transfer.Bytes, f.Transfer.Objects)
	}
}
