package daemon

import (
	"context"
	"sync/atomic"
	"time"

	"aergo/internal/backoff"
	"aergo/net/peer"
)

// trackedStream is a stream that records when it last transferred bytes, so that Stop can wait for busy
// streams.
type trackedStream struct {
	peer.Stream
	lastActive    atomic.Int64 // time of the last read or write, in Unix nanoseconds
	answerPending atomic.Bool  // a merge has finished, but its answer is not written yet
}

// streamKey is the context key for a conversation's *trackedStream.
type streamKey struct{}

func withStream(ctx context.Context, w *trackedStream) context.Context {
	return context.WithValue(ctx, streamKey{}, w)
}

// beginMerge makes Stop wait for a push or a like request of a peer, until end has been called and the answer
// has been written to the peer's stream.
func (d *Daemon) beginMerge(ctx context.Context) (end func()) {
	d.activeMerges.Add(1)
	return func() {
		if w, _ := ctx.Value(streamKey{}).(*trackedStream); w != nil {
			w.answerPending.Store(true) // before the decrement, so that drain always sees one of the two
		}
		d.activeMerges.Add(-1)
	}
}

// Read implements io.Reader.
func (w *trackedStream) Read(b []byte) (int, error) {
	n, err := w.Stream.Read(b)
	w.lastActive.Store(time.Now().UnixNano())
	return n, err
}

// Write implements io.Writer.
func (w *trackedStream) Write(b []byte) (int, error) {
	n, err := w.Stream.Write(b)
	w.lastActive.Store(time.Now().UnixNano())
	w.answerPending.Store(false)
	return n, err
}

func (d *Daemon) trackStream(s peer.Stream) *trackedStream {
	w := &trackedStream{Stream: s}
	w.lastActive.Store(time.Now().UnixNano())
	d.mu.Lock()
	defer d.mu.Unlock()
	d.streams[w] = true
	return w
}

func (d *Daemon) untrackStream(w *trackedStream) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.streams, w)
}

const (
	// idleAfter is how long a conversation must be silent to count as idle. A client that has its answer may
	// keep the conversation open while it works.
	idleAfter     = 300 * time.Millisecond
	drainInterval = 20 * time.Millisecond
)

// drain waits until no commit or merge is running and no stream is active.
func (d *Daemon) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, d.opts.Settings.StopWait)
	defer cancel()
	if port := d.postgres.Load(); port != nil {
		port.server.Drain(ctx)
	}
	for d.activeMerges.Load() > 0 || d.hasActiveStream() {
		if backoff.Sleep(ctx, drainInterval) != nil {
			return
		}
	}
}

// hasActiveStream reports whether a stream has just transferred bytes, or is about to.
func (d *Daemon) hasActiveStream() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	since := time.Now().Add(-idleAfter).UnixNano()
	for w := range d.streams {
		if w.answerPending.Load() || w.lastActive.Load() > since {
			return true
		}
	}
	return false
}
