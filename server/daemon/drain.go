package daemon

import (
	"context"
	"sync/atomic"
	"time"

	"aergo/net/peer"
)

// watched is a stream that notes when bytes have moved last.
type watched struct {
	peer.Stream
	moved atomic.Int64 // nanoseconds since 1970
	owes  atomic.Bool  // the answer to a merge that has ended
}

// streamKey is the key of a conversation's context under which its stream is.
type streamKey struct{}

func withStream(ctx context.Context, w *watched) context.Context {
	return context.WithValue(ctx, streamKey{}, w)
}

// owe notes that a merge has ended whose answer is not written yet.
func owe(ctx context.Context) {
	if w, _ := ctx.Value(streamKey{}).(*watched); w != nil {
		w.owes.Store(true)
	}
}

// Read implements io.Reader.
func (w *watched) Read(b []byte) (int, error) {
	n, err := w.Stream.Read(b)
	w.moved.Store(time.Now().UnixNano())
	return n, err
}

// Write implements io.Writer.
func (w *watched) Write(b []byte) (int, error) {
	n, err := w.Stream.Write(b)
	w.moved.Store(time.Now().UnixNano())
	w.owes.Store(false)
	return n, err
}

func (d *Daemon) watch(s peer.Stream) *watched {
	w := &watched{Stream: s}
	w.moved.Store(time.Now().UnixNano())
	d.mu.Lock()
	defer d.mu.Unlock()
	d.streams[w] = true
	return w
}

func (d *Daemon) unwatch(w *watched) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.streams, w)
}

const (
	// quiet is how long a conversation must be silent to count as idle. A client that has its answer may keep
	// the conversation open while it works.
	quiet      = 300 * time.Millisecond
	drainEvery = 20 * time.Millisecond
)

// drain waits until no merge goes on and no conversation moves.
func (d *Daemon) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, d.opts.Settings.StopWait)
	defer cancel()
	tick := time.NewTicker(drainEvery)
	defer tick.Stop()
	for d.merging.Load() > 0 || d.moves() {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// moves says whether a conversation has moved just now, or is about to.
func (d *Daemon) moves() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	since := time.Now().Add(-quiet).UnixNano()
	for w := range d.streams {
		if w.owes.Load() || w.moved.Load() > since {
			return true
		}
	}
	return false
}
