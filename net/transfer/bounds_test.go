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

// generatedRepo is a repository with one batch, whose large chunks are generated on demand.
type generatedRepo struct {
	refs   repo.RemoteRefs
	batch  []byte
	number map[object.Hash]uint32
}

const generatedChunkBytes = 900 << 10

// chunk returns the nth chunk, which is incompressible pseudorandom data.
func (e *generatedRepo) chunk(n uint32) []byte {
	noise := make([]byte, generatedChunkBytes)
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8)}).Read(noise)
	return noise
}

func newGeneratedRepo(chunks int) *generatedRepo {
	e := &generatedRepo{number: map[object.Hash]uint32{}}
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

func (e *generatedRepo) Home(context.Context) (repo.Home, error)       { return e.refs.Home, nil }
func (e *generatedRepo) Refs(context.Context) (repo.RemoteRefs, error) { return e.refs, nil }
func (e *generatedRepo) Objects() repo.Source                          { return e }
func (e *generatedRepo) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return repo.RemoteMergeResult{}, ErrDenied
}

func (e *generatedRepo) Get(_ context.Context, h object.Hash) ([]byte, error) {
	if h == object.Sum(e.batch) {
		return e.batch, nil
	}
	n, ok := e.number[h]
	if !ok {
		return nil, store.ErrNotFound
	}
	return e.chunk(n), nil
}

func (e *generatedRepo) Seal(context.Context, object.Hash) ([]byte, error) { return nil, nil }

// The client and the server, which share this process, must hold only a few messages in memory, however much
// data is transferred.
func TestMemoryIsBounded(t *testing.T) {
	const chunks = 120
	e := newGeneratedRepo(chunks)
	w := newWorld(t)
	w.repos["endless"] = w.init("up", "ada")
	w.wrapRepository("endless", func(Repository) Repository { return e })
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
		c.objects++
		if c.objects%20 == 0 {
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
		t.Errorf("%d MiB in use while %d went by", (peak-before.HeapAlloc)>>20, chunks*generatedChunkBytes>>20)
	}
}

// slowSource blocks every Get until release is closed.
type slowSource struct {
	repo.Source
	asked   chan struct{}
	release chan struct{}
}

func (s slowSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	select {
	case s.asked <- struct{}{}:
	default:
	}
	<-s.release
	return s.Source.Get(ctx, h)
}

// A slow push must not block local changes to the repository.
func TestSlowPushBlocksNoOtherClient(t *testing.T) {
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
		repotest.Put(t, up, fmt.Sprintf("local-%d", i), "n", i) // would hang if the push held the lock
	}
	close(from.release)
	must.Do(t, <-done)
	repotest.WantField(t, up, "b", "n", "2")
	repotest.WantField(t, up, "local-2", "n", "2")
	repotest.Sound(t, up)
}

// writeCounter counts the calls of Write on a stream. Each call carries one message.
type writeCounter struct {
	Stream
	count *int
}

func (w writeCounter) Write(b []byte) (int, error) { *w.count++; return w.Stream.Write(b) }

// Fetching one block from a long history must cause little traffic beyond that block's objects.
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
