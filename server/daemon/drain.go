package daemon

import (
	"context"
	"sync/atomic"
	"time"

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

// markAnswerPending records that a merge which a peer requested has ended, and that the response has not been
// written to the peer's stream yet.
func markAnswerPending(ctx context.Context) {
	if w, _ := ctx.Value(streamKey{}).(*trackedStream); w != nil {
		w.answerPending.Store(true)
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

// drain waits until no merge is running and no stream is active.
func (d *Daemon) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, d.opts.Settings.StopWait)
	defer cancel()
	tick := time.NewTicker(drainInterval)
	defer tick.Stop()
	for d.activeMerges.Load() > 0 || d.hasActiveStream() {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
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
