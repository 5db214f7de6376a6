package transfer

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"

	"aergo/repo"
)

// In a push the server requests objects, but only the client can dial. So a server that has much to fetch
// sends an invite. A distant client then opens extra connections, begins each with a join message that has
// the invite's token, and answers requests on all of them until the push ends. The server uses these streams
// in the same way as a client uses its extra streams in a fetch.

// joinToken is a random token that ties a client's extra streams to the request for which the server asked
// the client to open them.
type joinToken [16]byte

// invite is the message that asks a client to open extra streams. The client answers with an inviteReply.
type invite struct{ Token joinToken }

// inviteReply says how many streams the client will try to open.
type inviteReply struct{ Streams uint64 }

// join is the first message on an extra stream, in place of a hello.
type join struct{ Token joinToken }

func (m *invite) fields(c *coder) {
	c.begin(numberInvite, 2)
	c.Fixed(m.Token[:], "token")
}

func (m *inviteReply) fields(c *coder) {
	c.begin(numberInvited, 2)
	c.UintMax(&m.Streams, maxStreams-1)
}

func (m *join) fields(c *coder) {
	c.begin(numberJoin, 2)
	c.Fixed(m.Token[:], "token")
}

// invitationKey identifies an invitation to add further streams to a transfer. It includes the peer, so that
// only the peer that has requested the transfer can add streams.
type invitationKey struct {
	peer  string
	token joinToken
}

// invitation is the server's state for the extra streams of one request.
type invitation struct {
	server *Server
	key    invitationKey
	isSent bool
	extras extraStreams

	places int // how many more streams may join; guarded by Server.mu
	joined chan *wire
	ended  chan struct{} // closed when the request no longer uses any stream
}

// newInvitation prepares an invitation, which asks the client to open extra streams for its request. The
// invitation is not sent yet. The caller must call its method end.
func (s *Server) newInvitation(peer string) *invitation {
	v := &invitation{
		server: s, key: invitationKey{peer: peer},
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

// fetchBulk implements bulkFetcher. Once enough data is queued, it invites the client to open extra streams.
// It fetches nothing if the client opens none.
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
	answer, err := expect[*inviteReply](main.w.answer(2 * maxTextBytes))
	if err == nil {
		v.extras.limit = int(answer.Streams)
	}
	return err
}

// end stops accepting extra streams for the request, and releases the extra streams that the client has
// already opened.
func (v *invitation) end() {
	v.server.mu.Lock()
	defer v.server.mu.Unlock()
	delete(v.server.invitations, v.key)
	close(v.ended)
}

// join hands an extra stream, which a client has opened by invitation, to the running request that sent the
// invitation. It returns when that request ends. If there is no such request, the stream is closed without an
// error, since the request may simply have finished first.
func (s *Server) join(w *wire, peer string, m *join) {
	s.mu.Lock()
	v := s.invitations[invitationKey{peer, m.Token}]
	isWelcome := v != nil && v.places > 0
	if isWelcome {
		v.places--
	}
	s.mu.Unlock()

	if isWelcome {
		v.joined <- w
		<-v.ended
	}
}

// upload is the client's state for one request, such as a push, during which the server requests objects.
type upload struct {
	c *Client
	// public supplies the objects for extra streams, and withholds private files, since the server has proved
	// its identity only on the main stream. The server then requests those files on the main stream.
	public    repo.Source
	isInvited bool
	running   sync.WaitGroup

	mu      sync.Mutex
	objects uint64 // the number of objects sent on all streams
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

// accept answers the server's invitation to open extra streams for a push. If the server is far away, accept
// opens these streams, which end with ctx.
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
		u.running.Go(func() { u.runExtra(ctx, m.Token) })
	}
	return main.send(&answer)
}

// runExtra serves objects on an extra stream until the stream ends. It ignores errors, since the server
// requests any missing objects again on the main stream.
func (u *upload) runExtra(ctx context.Context, token joinToken) {
	s, err := u.c.opts.ExtraDial(ctx)
	if err != nil {
		return
	}
	w := newWire(s, u.c.opts.Timeouts, u.c.opts.limits)
	w.meter = &u.c.meter
	defer w.abort()
	defer w.guard(ctx)()

	if w.send(&join{token}) == nil {
		a := &objectServer{w: w, codec: u.c.codec, source: u.public, sent: u.countSent}
		_, _ = a.serve(ctx, w.limits.answerBytes, w.timeouts.Idle)
	}
}
