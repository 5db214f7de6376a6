package transfer

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// distantWorld returns a world with a repository of many chunks, and a client that treats every server as
// distant.
func distantWorld(t *testing.T) *world {
	w := newWorld(t)
	up := w.init("up", "ada")
	for i := range 24 {
		fill(t, up, 40*i, 40)
	}
	w.client.limits = limits{farTime: time.Nanosecond, streamBytes: 2 << 10}
	return w
}

// chunkHolder is a repository that calls hold before it serves a chunk.
type chunkHolder struct {
	Repository
	hold func()
}

func (r chunkHolder) Objects() repo.Source { return heldSource{r.Repository.Objects(), r.hold} }

type heldSource struct {
	repo.Source
	hold func()
}

func (s heldSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := s.Source.Get(ctx, h)
	if kind, _ := object.KindOf(data); kind == object.KindChunk {
		s.hold()
	}
	return data, err
}

// delayMainStream makes the first conversation serve one chunk, which the client has not reserved for other
// streams, and then block until release is called. Chunks on the other streams therefore overtake it. The
// other conversations call onChunk before each chunk.
func (w *world) delayMainStream(onChunk func()) (release func()) {
	released := make(chan struct{})
	var conversations, chunks atomic.Int32
	w.wrapRepository("up", func(r Repository) Repository {
		if conversations.Add(1) > 1 {
			return chunkHolder{r, onChunk}
		}
		return chunkHolder{r, func() {
			if chunks.Add(1) > 1 {
				<-released
			}
		}}
	})
	return sync.OnceFunc(func() { close(released) })
}

// cloneAll clones the repository, and checks that the walk has missed nothing.
func (w *world) cloneAll(t *testing.T) *Client {
	t.Helper()
	r := w.clone("test://up", "bob")
	repotest.Sound(t, r)
	c := w.clients[len(w.clients)-1]
	if got, want := repotest.Head(t, r), repotest.Head(t, w.repos["up"]); got != want || c.source.singles.Load() > 0 {
		t.Errorf("the clone is at %s, not %s, or asked for %d objects singly", got, want, c.source.singles.Load())
	}
	return c
}

func TestDistantCloneUsesSeveralStreams(t *testing.T) {
	w := distantWorld(t)
	alone := w.cloneAll(t)

	var overtaking atomic.Int32
	var release func()
	release = w.delayMainStream(func() {
		if overtaking.Add(1) == 12 {
			release()
		}
	})
	w.client.ExtraDial = w.pipe("bob")
	c := w.cloneAll(t)
	if c.objects != alone.objects || c.Traffic().Received != c.ReceivedBytes() {
		t.Errorf("%d objects came, and %d over one stream; %d of %d bytes are counted",
			c.objects, alone.objects, c.Traffic().Received, c.ReceivedBytes())
	}

	w.serving.Wait() // closing the client has ended all conversations
}

func TestExtraStreamsMayFail(t *testing.T) {
	w := distantWorld(t)

	t.Run("refused", func(t *testing.T) {
		release := w.delayMainStream(nil)
		w.client.ExtraDial = func(context.Context) (Stream, error) {
			release()
			return nil, errors.New("refused")
		}
		w.cloneAll(t)
	})

	t.Run("never answered", func(t *testing.T) {
		release := w.delayMainStream(nil)
		w.client.ExtraDial = func(ctx context.Context) (Stream, error) {
			release()
			<-ctx.Done()
			return nil, ctx.Err()
		}
		w.cloneAll(t)
	})

	t.Run("cut while chunks are awaited", func(t *testing.T) {
		cut, cutAll := context.WithCancel(t.Context())
		release := w.delayMainStream(cutAll)
		w.client.ExtraDial = func(ctx context.Context) (Stream, error) {
			s, err := w.pipe("bob")(ctx)
			context.AfterFunc(cut, func() {
				s.Close()
				release()
			})
			return s, err
		}
		w.cloneAll(t)
	})
}

func TestNearOrSmallFetchesUseOneStream(t *testing.T) {
	w := distantWorld(t)
	w.client.ExtraDial = func(context.Context) (Stream, error) {
		t.Error("a further stream was dialed")
		return nil, errors.New("refused")
	}
	for _, l := range []limits{{farTime: time.Hour, streamBytes: 2 << 10}, {farTime: time.Nanosecond}} {
		w.client.limits = l
		_, _, err := w.tryClone("test://up", "bob")
		must.Do(t, err)
	}
}
