package transfer

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// distantPush is a clone with many new chunks, for which its server is far away.
type distantPush struct {
	*world
	t    *testing.T
	mine *repo.Repo
	// release lets the main stream go on. After it has accepted an invite, it sends no objects until then.
	release   func()
	isInvited atomic.Bool
}

func newDistantPush(t *testing.T) *distantPush {
	p := &distantPush{world: newWorld(t), t: t}
	repotest.Put(t, p.init("up", "ada"), "a", "n", 1)
	p.mine = p.clone("test://up", "ada")
	for i := range 24 {
		fill(t, p.mine, 40*i, 40)
	}
	p.client.limits.farTime = time.Nanosecond
	p.server.opts.limits.streamBytes = 2 << 10

	released := make(chan struct{})
	p.release = sync.OnceFunc(func() { close(released) })
	isHeld := false
	p.dial = func(peer string) Dialer {
		return p.watchedPipe(peer, func(m message) {
			switch m := m.(type) {
			case *inviteReply:
				p.isInvited.Store(true)
				isHeld = m.Streams > 0
			case *objects:
				if isHeld {
					<-released
				}
			}
		})
	}
	return p
}

// watchedStream calls before with each message that it is about to send.
type watchedStream struct {
	Stream
	before func(message)
}

func (s watchedStream) Write(frame []byte) (int, error) {
	m, _ := decode(frame[headBytes:])
	s.before(m)
	return s.Stream.Write(frame)
}

func (w *world) watchedPipe(peer string, before func(message)) Dialer {
	return func(ctx context.Context) (Stream, error) {
		s, err := w.pipe(peer)(ctx)
		return watchedStream{s, before}, err
	}
}

// overtakingPipe returns a dialer whose streams release the main stream once they send objects.
func (p *distantPush) overtakingPipe() Dialer {
	return p.watchedPipe("ada", func(m message) {
		if _, ok := m.(*objects); ok {
			p.release()
		}
	})
}

// push pushes, and checks that everything has arrived and that all conversations end.
func (p *distantPush) push() {
	p.t.Helper()
	_, err := p.mine.Push(p.t.Context(), repo.PushRequest{})
	must.Do(p.t, err)
	repotest.Sound(p.t, p.repos["up"])
	if got, want := repotest.Head(p.t, p.repos["up"]), repotest.Head(p.t, p.mine); got != want {
		p.t.Errorf("the server is at %s, not %s", got, want)
	}
	p.serving.Wait()
	if len(p.server.invitations) > 0 {
		p.t.Error("an invitation has outlived its request")
	}
}

func TestDistantPushUsesSeveralStreams(t *testing.T) {
	p := newDistantPush(t)
	var reported uint64
	p.client.Sent = func(objects uint64) {
		if objects <= reported {
			t.Errorf("the progress goes from %d to %d", reported, objects)
		}
		reported = objects
	}
	p.client.ExtraDial = p.overtakingPipe()
	p.push()
	if !p.isInvited.Load() {
		t.Error("the server has sent no invite")
	}
}

func TestExtraStreamsOfAPushMayFail(t *testing.T) {
	for name, dial := range map[string]func(context.Context, *distantPush) (Stream, error){
		"refused": func(_ context.Context, p *distantPush) (Stream, error) {
			p.release()
			return nil, errors.New("refused")
		},
		"never answered": func(ctx context.Context, p *distantPush) (Stream, error) {
			p.release()
			<-ctx.Done()
			return nil, ctx.Err()
		},
		"cut while chunks are awaited": func(ctx context.Context, p *distantPush) (Stream, error) {
			s, err := p.pipe("ada")(ctx)
			return watchedStream{s, func(m message) {
				if _, ok := m.(*objects); ok {
					s.Close()
					p.release()
				}
			}}, err
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newDistantPush(t)
			p.client.ExtraDial = func(ctx context.Context) (Stream, error) { return dial(ctx, p) }
			p.push()
		})
	}
}

func TestSomePushesUseOneStream(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*distantPush)
		isInvited bool
	}{
		"near":  {func(p *distantPush) { p.client.limits.farTime = time.Hour }, true},
		"small": {func(p *distantPush) { p.server.opts.limits.streamBytes = 1 << 20 }, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := newDistantPush(t)
			p.release()
			p.client.ExtraDial = func(context.Context) (Stream, error) {
				t.Error("a further stream was dialed")
				return nil, errors.New("refused")
			}
			c.change(p)
			p.push()
			if p.isInvited.Load() != c.isInvited {
				t.Errorf("invited: %t", !c.isInvited)
			}
		})
	}
}

// creatingWorld is a host that makes repositories.
type creatingWorld struct{ *world }

func (w creatingWorld) Create(ctx context.Context, _, name string, from repo.Remote) (err error) {
	w.World.Dial = func(context.Context, string, string) (repo.Remote, error) { return from, nil }
	w.repos[name], _, err = w.TryClone(name, "ada", repo.CloneRequest{From: "test://offered"})
	return err
}

func TestDistantCreateUsesSeveralStreams(t *testing.T) {
	p := newDistantPush(t)
	p.server.opts.Host = creatingWorld{p.world}
	p.client.ExtraDial = p.overtakingPipe()
	s, err := p.dial("ada")(t.Context())
	must.Do(t, err)
	defer s.Close()

	must.Do(t, Create(t.Context(), s, "new", repo.AsRemote(p.mine), p.client))
	if got, want := repotest.Head(t, p.repos["new"]), repotest.Head(t, p.mine); got != want || !p.isInvited.Load() {
		t.Errorf("the new repository is at %s, not %s, or the server has sent no invite", got, want)
	}
}

func TestOnlyInvitedStreamsJoin(t *testing.T) {
	w := newWorld(t)
	v := w.server.newInvitation("ada")
	v.key.token = joinToken{1}
	w.server.invitations[v.key] = v
	defer v.end()

	joins := func(peer string, token joinToken) bool {
		s, err := w.pipe(peer)(t.Context())
		must.Do(t, err)
		must.Do(t, newWire(s, Timeouts{}, limits{}).send(&join{token}))
		closed := make(chan struct{})
		go func() {
			_, _ = io.Copy(io.Discard, s)
			close(closed)
		}()
		select {
		case <-v.joined:
			return true
		case <-closed:
			return false
		}
	}
	if joins("mallory", joinToken{1}) || joins("ada", joinToken{2}) {
		t.Error("a stream has joined for another peer, or with another token")
	}
	for i := range maxStreams {
		if got := joins("ada", joinToken{1}); got != (i < maxStreams-1) {
			t.Errorf("further stream %d has joined: %t", i+1, got)
		}
	}
}

// fixedSource answers for every hash with its own text.
type fixedSource string

func (s fixedSource) Get(context.Context, object.Hash) ([]byte, error) { return []byte(s), nil }
func (fixedSource) Seal(context.Context, object.Hash) ([]byte, error)  { return nil, nil }

func TestClientDistrustsAnInvite(t *testing.T) {
	accepted := make(chan net.Conn, maxStreams)
	dial := func(context.Context) (Stream, error) {
		here, there := net.Pipe()
		accepted <- there
		return here, nil
	}
	codec, err := newCodec()
	must.Do(t, err)
	c := &Client{codec: codec, opts: ClientOptions{ExtraDial: dial}.withDefaults(), roundTrip: time.Hour}
	s, _ := dial(t.Context())
	main := newWire(<-accepted, Timeouts{}, limits{})
	ended := make(chan error, 1)
	go func() {
		_, err := c.serveObjects(t.Context(), newWire(s, Timeouts{}, limits{}), fixedSource("private"), fixedSource("public"))
		ended <- err
	}()

	_, err = call[*inviteReply](main, &invite{})
	must.Do(t, err)
	extra := newWire(<-accepted, Timeouts{}, limits{})
	_, err = expect[*join](extra.answer(extra.limits.answerBytes))
	must.Do(t, err)
	got, err := call[*objects](extra, &want{[]object.Hash{{1}}})
	must.Do(t, err)
	if string(got.Stored) != "public" {
		t.Errorf("a further stream has sent %q", got.Stored)
	}

	if _, err := call[*inviteReply](main, &invite{}); !errors.Is(err, ErrProtocol) {
		t.Errorf("a second invite: %v", err)
	}
	if err := <-ended; !errors.Is(err, ErrProtocol) {
		t.Errorf("the request ends with %v", err)
	}
}

func TestInvitesAreBounded(t *testing.T) {
	short := object.AppendBytes(object.AppendUint(object.AppendArray(nil, 2), numberJoin), []byte("short"))
	for _, b := range [][]byte{short, appendMessage(nil, &inviteReply{Streams: maxStreams})} {
		if m, err := decode(b); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%x is read as %+v, %v", b, m, err)
		}
	}
}
