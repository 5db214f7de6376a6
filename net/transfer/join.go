package transfer

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"

	"aergo/repo"
	"aergo/repo/object"
)

// In a push the server asks for objects, but only the client can dial. So a server that finds much to fetch
// sends an invite. A distant client then opens further connections, begins each with a join that has the
// invite's token, and answers on all of them until the request ends. The server uses them as a client uses
// its extra streams in a fetch.

// versionJoin is the first version in which a push can use several streams.
const versionJoin = 10

// joinToken ties further streams to a request.
type joinToken [16]byte

// invite asks a client for further streams, and is answered by an inviteReply.
type invite struct{ Token joinToken }

// inviteReply says how many streams the client will try to open.
type inviteReply struct{ Streams uint64 }

// join opens a further stream, in place of a hello.
type join struct{ Token joinToken }

func (m *invite) size() int { return 2 }
func (m *invite) append(b []byte) []byte {
	return object.AppendBytes(appendHead(b, m, numberInvite), m.Token[:])
}
func (m *invite) read(r *object.Reader) { m.Token = readToken(r) }

func (m *inviteReply) size() int { return 2 }
func (m *inviteReply) append(b []byte) []byte {
	return object.AppendUint(appendHead(b, m, numberInvited), m.Streams)
}
func (m *inviteReply) read(r *object.Reader) { m.Streams = r.UintMax(maxStreams - 1) }

func (m *join) size() int { return 2 }
func (m *join) append(b []byte) []byte {
	return object.AppendBytes(appendHead(b, m, numberJoin), m.Token[:])
}
func (m *join) read(r *object.Reader) { m.Token = readToken(r) }

func readToken(r *object.Reader) (token joinToken) {
	if n := copy(token[:], r.Bytes(len(token))); n != len(token) {
		r.Fail("a token of %d bytes", n)
	}
	return token
}

// invitationKey finds an invitation. Only the peer that has made the request may join it.
type invitationKey struct {
	peer  string
	token joinToken
}

// invitation is the server's side of the further streams of one request.
type invitation struct {
	server *Server
	key    invitationKey
	isSent bool
	extras extraStreams

	version uint64 // of the request's conversation
	places  int    // for streams that may still join; Server.mu guards it
	joined  chan *wire
	ended   chan struct{} // closed when the request no longer uses any stream
}

// newInvitation returns the invitation of a request on w, which is not sent yet. The caller must end it.
func (s *Server) newInvitation(w *wire, peer string) *invitation {
	v := &invitation{
		server: s, key: invitationKey{peer: peer}, version: w.version,
		places: maxStreams - 1, joined: make(chan *wire, maxStreams-1), ended: make(chan struct{}),
	}
	v.extras.open = func(ctx context.Context) (*wire, error) {
		select {
		case w := <-v.joined:
			return w, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return v
}

// fetchBulk is a bulkFetcher. It fetches nothing if the client opens no further stream.
func (v *invitation) fetchBulk(ctx context.Context, main *objectRequester, q *bulkQueue) error {
	if !v.isSent && q.leftBytes >= main.w.limits.streamBytes {
		if err := v.send(main); err != nil {
			return err
		}
	}
	if v.extras.limit == 0 {
		return nil
	}
	return v.extras.fetchBulk(ctx, main, q)
}

func (v *invitation) send(main *objectRequester) error {
	_, _ = rand.Read(v.key.token[:]) // it never fails
	v.isSent = true
	v.server.mu.Lock()
	v.server.invitations[v.key] = v
	v.server.mu.Unlock()

	if err := main.w.send(&invite{v.key.token}); err != nil {
		return err
	}
	answer, err := expect[*inviteReply](main.receiveAnswer(2 * maxTextBytes))
	if err == nil {
		v.extras.limit = int(answer.Streams)
	}
	return err
}

// end lets the conversations of the further streams end.
func (v *invitation) end() {
	v.server.mu.Lock()
	defer v.server.mu.Unlock()
	delete(v.server.invitations, v.key)
	close(v.ended)
}

// join lends a stream to the request that has invited it, until that ends. A stream that finds no such
// request is closed without an error, since the request may simply have been faster.
func (s *Server) join(w *wire, peer string, m *join) {
	s.mu.Lock()
	v := s.invitations[invitationKey{peer, m.Token}]
	isWelcome := v != nil && v.places > 0
	if isWelcome {
		v.places--
	}
	s.mu.Unlock()

	if isWelcome {
		w.version = v.version
		v.joined <- w
		<-v.ended
	}
}

// upload is the client's side of one request for which the server asks for objects.
type upload struct {
	c *Client
	// public is the source of further streams. Only the main stream's server has proved who it is, so they
	// lack private files, for which the server then asks on the main stream.
	public    repo.Source
	isInvited bool
	running   sync.WaitGroup

	mu      sync.Mutex
	objects uint64  // that were sent
	traffic Traffic // of further streams that have ended
}

// countSent reports the progress of all streams together.
func (u *upload) countSent(objects int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.objects += uint64(objects)
	if u.c.opts.Sent != nil {
		u.c.opts.Sent(u.objects)
	}
}

// accept answers an invite. If the server is far away, it opens further streams, which end with ctx.
func (u *upload) accept(ctx context.Context, main *wire, m *invite) error {
	if u.isInvited {
		return fmt.Errorf("%w: a second invitation for further streams", ErrProtocol)
	}
	u.isInvited = true

	var answer inviteReply
	if u.c.isFar() {
		answer.Streams = maxStreams - 1
	}
	for range answer.Streams {
		u.running.Go(func() { u.runExtra(ctx, main.version, m.Token) })
	}
	return main.send(&answer)
}

// runExtra answers on a further stream until it ends. Its errors do not matter: the server asks again on the
// main stream.
func (u *upload) runExtra(ctx context.Context, version uint64, token joinToken) {
	s, err := u.c.opts.ExtraDial(ctx)
	if err != nil {
		return
	}
	w := newWire(s, u.c.opts.Timeouts, u.c.opts.limits)
	w.version = version
	defer w.abort()
	defer w.guard(ctx)()

	if w.send(&join{token}) == nil {
		a := &objectServer{w: w, codec: u.c.codec, source: u.public, sent: u.countSent}
		_, _ = a.serve(ctx, w.limits.answerBytes, w.timeouts.Idle)
	}

	u.mu.Lock()
	defer u.mu.Unlock()
	u.traffic.add(w)
}
