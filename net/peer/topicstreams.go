package peer

import (
	"bytes"
	"time"

	libpeer "github.com/libp2p/go-libp2p/core/peer"
)

// The gossipsub router has two streams with a peer, one in each direction. The router sends its subscription
// to the topic once, at the start of its outbound stream, but forgets the peer's subscription when either
// stream ends. If the router noticed the end of an old stream only after the peer's new stream had begun, it
// would never send to that peer again. This file prevents that for both directions: an inbound stream ends
// before the next inbound stream is read, and a peer that has replaced its outbound stream gets the
// subscription again.

// resubscribeWait is the time limit for sending this node's subscription to a peer again. The gossipsub
// router has the same limit for its own writes.
const resubscribeWait = 30 * time.Second

// outboundStreams returns the open streams that the gossipsub router writes to.
func (v *topicHost) outboundStreams() map[libpeer.ID]*trackedStream {
	v.mu.Lock()
	defer v.mu.Unlock()
	open := make(map[libpeer.ID]*trackedStream, len(v.streams)/2)
	for s := range v.streams {
		if out, ok := s.(*trackedStream); ok {
			open[s.Conn().RemotePeer()] = out
		}
	}
	return open
}

// replaceInbound resets the previous stream from the same peer, and waits until the router has stopped
// reading it. The caller calls finish when the router has stopped reading s.
func (v *topicHost) replaceInbound(s *pacedStream) (finish func()) {
	v.mu.Lock()
	previous := v.inbound[s.from]
	v.inbound[s.from] = s
	v.mu.Unlock()
	if previous != nil {
		_ = previous.Reset()
		<-previous.done
	}

	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		if v.inbound[s.from] == s {
			delete(v.inbound, s.from)
		}
		close(s.done)
	}
}

// Write implements io.Writer, and remembers the first RPC, which is the subscription. The router writes each
// RPC with one call, so the lock lets resubscribe insert the subscription between two RPCs.
func (s *trackedStream) Write(rpc []byte) (int, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.subscription == nil {
		s.subscription = bytes.Clone(rpc)
	}
	return s.Stream.Write(rpc)
}

// resubscribe sends the subscription again, in the background because the peer may be slow to read.
func (s *trackedStream) resubscribe() {
	if s.resubscribing.Swap(true) {
		return
	}
	go func() {
		s.writing.Lock()
		defer s.writing.Unlock()
		s.resubscribing.Store(false)
		if s.subscription == nil {
			return // the router has yet to send it
		}
		_ = s.SetWriteDeadline(time.Now().Add(resubscribeWait)) // if it fails, so does the write
		if _, err := s.Stream.Write(s.subscription); err != nil {
			_ = s.Reset()
		}
	}()
}
