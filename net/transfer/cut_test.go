package transfer

import (
	"context"
	"errors"
	"io"
	"math"
	"sync"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// cutter is a stream that breaks after a given number of bytes have been read or written.
type cutter struct {
	Stream
	mu           sync.Mutex
	reads, write int
	lost         bool
}

func (c *cutter) take(budget *int, n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n = min(n, *budget)
	*budget -= n
	if *budget == 0 {
		c.lost = true
	}
	if c.lost {
		c.Stream.Close()
	}
	return n
}

func (c *cutter) Read(b []byte) (int, error) {
	n, err := c.Stream.Read(b)
	if kept := c.take(&c.reads, n); kept < n || c.lost {
		return kept, io.ErrUnexpectedEOF
	}
	return n, err
}

func (c *cutter) Write(b []byte) (int, error) {
	if kept := c.take(&c.write, len(b)); kept < len(b) {
		return 0, io.ErrClosedPipe
	}
	return c.Stream.Write(b)
}

const plenty = min(1<<40, math.MaxInt)

// cutAfter makes every new stream break after the numbers of bytes that reads and writes return.
func (w *world) cutAfter(reads, writes func() int) {
	w.wrapStream = func(s Stream) Stream { return &cutter{Stream: s, reads: reads(), write: writes()} }
}

func always(n int) func() int { return func() int { return n } }

func (w *world) received() (n uint64) {
	for _, c := range w.clients {
		n += c.Traffic().Received
	}
	return n
}

// A clone over a stream that breaks repeatedly must transfer little more than a clone without interruptions.
func TestCloneOverBadLine(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	fill(t, up, 0, 20000)
	for i := range 30 {
		repotest.Put(t, up, "k", "n", i)
	}
	w.clone("test://up", "bob")
	whole := w.received()
	w.clients = nil
	connections := 0
	w.client.Attempts = 5
	w.cutAfter(func() int { connections++; return 300 << 10 }, always(plenty))
	bobs := w.clone("test://up", "bob")
	// Each interruption may waste at most the part that was in transit.
	if got := w.received(); got > whole+uint64(connections)*partBytes/2 || connections < int(whole/(300<<10)) {
		t.Errorf("received %d bytes by %d connections, %d in one go", got, connections, whole)
	}
	repotest.Sound(t, bobs)
}

// Wherever a stream breaks, a clone or a push either completes or fails with ErrCut and can be repeated.
func TestCloneAndPushCutAnywhereSucceedOrReportTheCut(t *testing.T) {
	random := random.New(t)
	w := newWorld(t)
	up := w.init("up", "ada")
	fill(t, up, 0, 200)
	for range 25 {
		w.client.Spool = faultfs.New()
		w.client.Attempts = random.IntN(4) - 1
		w.cutAfter(func() int { return 1 + random.IntN(40<<10) }, func() int { return 1 + random.IntN(4<<10) })
		if r, _, err := w.tryClone("test://up", "bob"); err == nil {
			repotest.Sound(t, r)
		} else if !errors.Is(err, ErrCut) {
			t.Errorf("cut: %v", err)
		}
	}
	w.wrapStream = func(s Stream) Stream { return s }
	bobs := w.clone("test://up", "bob")
	for i := range 25 {
		head := repotest.Put(t, bobs, "b", "n", i)
		w.cutAfter(func() int { return 1 + random.IntN(2<<10) }, func() int { return 1 + random.IntN(16<<10) })
		w.client.Attempts = random.IntN(4) - 1
		p, err := bobs.Push(t.Context(), repo.PushRequest{})
		w.serving.Wait()
		switch {
		case err == nil && p.Target != "master":
			t.Errorf("pushed %+v", p)
		case err == nil:
			// The push has succeeded, even if its result could not be fetched back.
		case !errors.Is(err, ErrCut):
			t.Errorf("cut: %v", err)
		}
		w.wrapStream = func(s Stream) Stream { return s }
		_, err = bobs.Push(t.Context(), repo.PushRequest{})
		must.Do(t, err)
		if got, err := up.Resolve(t.Context(), head.String()); err != nil {
			t.Errorf("%s did not arrive: %v", got.ID.Short(), err)
		}
	}
	repotest.Sound(t, up)
	repotest.Sound(t, bobs)
}

// If the reply to a merge is lost, the retry must return the original result without merging again.
func TestMergeRetriedAfterLostAnswerRunsOnlyOnce(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.clone("test://up", "bob")
	repotest.Put(t, up, "a", "n", 2)
	repotest.Put(t, bobs, "a", "n", 3)
	head := repotest.Put(t, bobs, "b", "n", 4)
	merges := 0
	w.wrapRepository("up", func(r Repository) Repository { return mergeCounter{r, &merges} })
	// Break the first stream just as the reply to the merge arrives.
	w.client.Attempts = 5
	first := true
	w.wrapStream = func(s Stream) Stream {
		if !first {
			return s
		}
		first = false
		return &tap{Stream: s, lose: func(number uint64) bool { return number == numberMerged }}
	}
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	m, err := c.Merge(t.Context(), repo.AsRemote(bobs).Objects(), repo.RemoteMerge{Branch: "master", Head: head})
	must.Do(t, err)
	if merges != 1 || m.Merged.Applied != 1 || len(m.Merged.Excluded) != 1 || m.Merged.UpToDate {
		t.Errorf("%d merges, account %+v", merges, m.Merged)
	}
	// A new request with the same arguments is not a retry, so it runs again.
	if m, err = c.Merge(t.Context(), repo.AsRemote(bobs).Objects(), repo.RemoteMerge{Branch: "master", Head: head}); err != nil ||
		!m.Merged.UpToDate || merges != 2 {
		t.Errorf("again: %+v, %v, %d merges", m.Merged, err, merges)
	}
	repotest.Sound(t, up)
}

// mergeCounter counts merges.
type mergeCounter struct {
	Repository
	merges *int
}

func (c mergeCounter) Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	*c.merges++
	return c.Repository.Merge(ctx, from, req)
}

// tap is a stream that calls lose with the type number of each incoming message, and breaks if lose returns
// true.
type tap struct {
	Stream
	lose    func(number uint64) bool
	in      *wire
	pending []byte
}

func (p *tap) Read(b []byte) (int, error) {
	if p.in == nil {
		p.in = newWire(p.Stream, Timeouts{}, limits{})
	}
	if len(p.pending) == 0 {
		m, err := p.in.receive(64<<20, p.in.timeouts.Idle)
		if err != nil {
			return 0, err
		}
		r := object.NewReader(appendMessage(nil, m))
		r.Array(16)
		if p.lose(r.Uint()) {
			p.Stream.Close()
			return 0, io.ErrUnexpectedEOF
		}
		p.pending = singleFrame(m)
	}
	n := copy(b, p.pending)
	p.pending = p.pending[n:]
	return n, nil
}
