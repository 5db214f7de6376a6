package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Action is what a peer wants to do with a repository.
type Action string

// The actions.
const (
	Read  Action = "read"  // its refs and all its objects
	Write Action = "write" // merge into its branches
)

// Host provides the repositories that a Server serves.
type Host interface {
	// Repository returns a repository by its name, which CheckRepository has passed, or fails
	// with an error that wraps repo.ErrNoRepository. ctx ends with the conversation.
	Repository(ctx context.Context, name string) (Repository, error)
	// Allow reports whether a peer may do something with a repository: nil if so, otherwise an
	// error that wraps ErrDenied. A peer that may not read is told that there is no such repository.
	// Writing is about a branch; reading is about none.
	Allow(ctx context.Context, peer, name string, verb Action, branch ref.Name) error
}

// Repository is a repo.Remote without Close, and is safe for concurrent use. If it is also a repo.Submitter
// it accepts submissions, and if it is a repo.Attester it proves which blocks its network has made final.
type Repository interface {
	Home(ctx context.Context) (repo.Home, error)
	Refs(ctx context.Context) (repo.RemoteRefs, error)
	Objects() repo.Source
	Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error)
}

// ServerOptions configure a Server.
type ServerOptions struct {
	Host Host
	// Spool returns an existing folder for objects that are pushed to a repository, or to a new one if the
	// name is empty.
	Spool func(repository string) (billy.Filesystem, error)
	// Quota says how many bytes a push may bring to a repository, or to a new one if the name is empty, and
	// the error with which more is refused, nil for no bound. It may be nil.
	Quota func(repository string) (leftBytes int64, full error)
	// MaxPushBytes bounds what a push brings: 16 GiB if it is 0.
	MaxPushBytes int64
	// MaxConversations bounds how many go on at the same time: 256 if it is 0.
	MaxConversations int
	// MaxPerPeer bounds how many of them are one peer's: 64 if it is 0.
	MaxPerPeer int
	// Timeouts bound the waiting for clients.
	Timeouts Timeouts
	// Report is called at the end of each conversation, and may be nil. It must be safe for
	// concurrent use.
	Report func(Report)

	limits limits
}

// Report is the outcome of a conversation.
type Report struct {
	Peer       string
	Repository string // empty if it was not named
	Err        error  // nil if it ended in order
	Traffic    Traffic
	Elapsed    time.Duration
}

func (o ServerOptions) withDefaults() ServerOptions {
	if o.MaxPushBytes <= 0 {
		o.MaxPushBytes = 16 << 30
	}
	if o.MaxConversations <= 0 {
		o.MaxConversations = 256
	}
	if o.MaxPerPeer <= 0 {
		o.MaxPerPeer = 64
	}
	if o.Report == nil {
		o.Report = func(Report) {}
	}
	o.Timeouts, o.limits = o.Timeouts.withDefaults(), o.limits.withDefaults()
	return o
}

// Server answers clients. It is safe for concurrent use.
type Server struct {
	opts    ServerOptions
	codec   *codec
	answers *mergeCache

	mu          sync.Mutex
	total       int
	perPeer     map[string]int
	invitations map[invitationKey]*invitation
}

// NewServer returns a server.
func NewServer(opts ServerOptions) (*Server, error) {
	if opts.Host == nil || opts.Spool == nil {
		return nil, errors.New("transfer: a server needs a host and folders for spools")
	}
	codec, err := newCodec()
	if err != nil {
		return nil, err
	}
	opts = opts.withDefaults()
	return &Server{
		opts: opts, codec: codec, answers: newMergeCache(opts.limits.merges),
		perPeer: map[string]int{}, invitations: map[invitationKey]*invitation{},
	}, nil
}

// helloWait is how long a client may take to say what it wants.
const helloWait = 10 * time.Second

// Serve holds one conversation with a peer, which the caller has authenticated, and
// closes the stream. It returns why the conversation ended, nil if in order; ctx ends it
// at once. It does not recover from a panic in a repository.
func (s *Server) Serve(ctx context.Context, stream Stream, peer string) error {
	w := newWire(stream, s.opts.Timeouts, s.opts.limits)
	began := time.Now()
	report := Report{Peer: peer}
	stop := w.guard(ctx)
	err := s.converse(ctx, w, peer, &report)
	if err != nil {
		w.refuse(err)
		err = interrupted(ctx, err)
	}
	stop()
	stream.Close()
	report.Err, report.Elapsed, report.Traffic = err, time.Since(began), Traffic{Sent: w.sent, Received: w.got}
	s.opts.Report(report)
	return err
}

func (s *Server) converse(ctx context.Context, w *wire, peer string, report *Report) error {
	leave, err := s.admit(peer)
	if err != nil {
		_, _ = w.receive(2*maxTextBytes, min(time.Second, w.timeouts.Turn)) // they listen when they have said hello
		return err
	}
	defer leave()

	opening, err := w.receive(2*maxTextBytes, min(helloWait, w.timeouts.Turn))
	if isEnd(err) {
		err = fmt.Errorf("%w: %w before the handshake", ErrCut, io.ErrUnexpectedEOF)
	}
	if err != nil {
		return err
	}
	switch m := opening.(type) {
	case *create:
		return s.create(ctx, w, peer, m)
	case *join:
		s.join(w, peer, m)
		return nil
	}

	ctx, end := context.WithCancel(ctx)
	defer end()
	r, name, err := s.greet(ctx, w, peer, opening)
	report.Repository = name
	if err != nil {
		return err
	}
	return s.serveRequests(ctx, w, r, peer, name)
}

// serveRequests answers a client that has been welcomed, until the conversation ends.
func (s *Server) serveRequests(ctx context.Context, w *wire, r Repository, peer, name string) error {
	a := &objectServer{w: w, codec: s.codec, source: r.Objects()}
	var last permit
	for {
		m, err := a.serve(ctx, w.limits.askedBytes, w.timeouts.Idle)
		if isEnd(err) {
			return nil
		}
		if err != nil {
			return err
		}
		// A permission can be revoked during a conversation.
		if err := s.checkRequest(ctx, peer, name, m, &last); err != nil {
			return err
		}
		switch m := m.(type) {
		case *list:
			var all repo.RemoteRefs
			if all, err = r.Refs(ctx); err == nil {
				err = w.send(refsMessage(w.version, all))
			}
		case *identify:
			err = s.identify(ctx, w, r)
		case *attest:
			err = s.attest(ctx, w, r, m)
		case *watch:
			err = s.watch(ctx, w, r, m)
		case *ancestor:
			err = s.ancestor(ctx, w, r.Objects(), m)
		case *download:
			err = s.download(ctx, w, r.Objects(), m)
		case *linkNote:
			err = s.noteLink(ctx, w, r, m)
		case *Warrant:
			err = s.mergeWarranted(ctx, w, r, peer, name, m)
		case *merge:
			err = s.merge(ctx, w, r, peer, name, m)
		case *manage:
			err = s.manage(ctx, w, r, m)
		case *bring:
			err = s.bring(ctx, w, r, peer, name, m)
		case *submit:
			err = s.submit(ctx, w, r, func(ctx context.Context, to repo.Submitter) (repo.SubmitResult, error) {
				return submitTo(ctx, to, m.Submission)
			})
		case *follow:
			err = s.submit(ctx, w, r, func(ctx context.Context, to repo.Submitter) (repo.SubmitResult, error) {
				return to.Submission(ctx, m.Branch, m.Batch, m.Wait)
			})
		default:
			err = unexpected(m)
		}
		if err != nil {
			return err
		}
	}
}

// admit counts a conversation in, unless there are too many.
func (s *Server) admit(peer string) (leave func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total >= s.opts.MaxConversations || s.perPeer[peer] >= s.opts.MaxPerPeer {
		return nil, fmt.Errorf("%w: it has %d open connections, %d of them yours", ErrBusy, s.total, s.perPeer[peer])
	}
	s.total++
	s.perPeer[peer]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.total--
		if s.perPeer[peer]--; s.perPeer[peer] == 0 {
			delete(s.perPeer, peer)
		}
	}, nil
}

// greet shakes hands.
func (s *Server) greet(ctx context.Context, w *wire, peer string, m message) (r Repository, name string, err error) {
	h, ok := m.(*hello)
	switch {
	case !ok:
		return nil, "", unexpected(m)
	case h.Min > Version || h.Max < 1:
		return nil, "", fmt.Errorf("%w: the client supports versions %d to %d, the server 1 to %d", ErrVersion, h.Min, h.Max, Version)
	}
	if err := CheckRepository(h.Repository); err != nil {
		return nil, "", err
	}
	name = h.Repository
	if err := s.mayRead(ctx, peer, name); err != nil {
		return nil, name, err
	}
	if r, err = s.opts.Host.Repository(ctx, name); err != nil {
		if errors.Is(err, repo.ErrNoRepository) {
			err = noRepository(name, err)
		}
		return nil, name, err
	}
	home, err := r.Home(ctx)
	if err != nil {
		return nil, name, err
	}
	if !h.Lineage.IsZero() && h.Lineage != home.Lineage {
		return nil, name, &RemoteError{
			Code: CodeForeign, Text: fmt.Sprintf("unrelated repositories: %q has lineage %s, not %s",
				name, home.Lineage.Short(), h.Lineage.Short()),
		}
	}
	w.version = min(h.Max, Version)
	return r, name, w.send(&welcome{Version: w.version, Home: home})
}

// mayRead tells a peer that may not read that there is no such repository.
func (s *Server) mayRead(ctx context.Context, peer, name string) error {
	err := s.opts.Host.Allow(ctx, peer, name, Read, "")
	if errors.Is(err, ErrDenied) {
		return noRepository(name, err)
	}
	return err
}

// absentError reaches the other side with the same text, whatever its cause.
type absentError struct {
	name  string
	cause error
}

func noRepository(name string, cause error) error { return &absentError{name, cause} }

// Error returns the real cause, for the log. The peer does not see it.
func (e *absentError) Error() string { return fmt.Sprintf("repository %q: %v", e.name, e.cause) }
func (e *absentError) Unwrap() error { return e.cause }

// As yields the error that is sent to the peer.
func (e *absentError) As(target any) bool {
	out, ok := target.(**RemoteError)
	if ok {
		*out = &RemoteError{Code: CodeNoRepository, Text: fmt.Sprintf("repository %q not found", e.name)}
	}
	return ok
}

// merge makes a merge, whose objects come from the other side of the wire.
func (s *Server) merge(ctx context.Context, w *wire, r Repository, peer, name string, m *merge) error {
	if err := s.opts.Host.Allow(ctx, peer, name, Write, m.Branch); err != nil {
		return err
	}

	var answer *mergeReply
	err := keepWaiting(ctx, w, func(ctx context.Context) (err error) {
		answer, err = s.mergeOnce(ctx, w, r, mergeKey{peer, name, m.Nonce, object.Sum(m.append(nil))}, m.RemoteMerge)
		return err
	})
	if err != nil {
		return err
	}
	if w.version < versionWords {
		answer = answer.forOldClient()
	}
	return w.send(answer)
}

// mergeOnce makes a merge, or returns what became of it when it was asked for before. The
// error is one that ends the conversation.
func (s *Server) mergeOnce(ctx context.Context, w *wire, r Repository, key mergeKey, req repo.RemoteMerge) (*mergeReply, error) {
	turn, err := s.answers.begin(ctx, key)
	if err != nil {
		return nil, err
	}
	defer turn.end()
	if turn.answer != nil {
		return turn.answer, nil
	}

	answer := &mergeReply{}
	answer.Failed, err = s.withClientObjects(ctx, w, key.peer, key.repository, func(from *pushedSource) (err error) {
		answer.RemoteMergeResult, err = r.Merge(ctx, from, req)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(answer.append(nil)) <= s.opts.limits.mergeBytes {
		turn.answer = answer
	}
	return answer, nil
}

// withClientObjects calls fn with the objects of the client, and returns its error as a refusal, which is
// zero if it has succeeded. err ends the conversation.
func (s *Server) withClientObjects(
	ctx context.Context, w *wire, peer, repository string, fn func(from *pushedSource) error,
) (_ refusal, err error) {
	folder, err := s.opts.Spool(repository)
	if err != nil {
		return refusal{}, err
	}
	sp, err := openSpool(folder, s.opts.MaxPushBytes, s.opts.limits.spoolFiles, s.codec)
	if err != nil {
		return refusal{}, err
	}
	if s.opts.Quota != nil {
		sp.capacityBytes, sp.full = s.opts.Quota(repository)
	}

	from := newPushedSource(sp, objectRequester{w: w, codec: s.codec})
	if w.version >= versionJoin {
		v := s.newInvitation(w, peer)
		defer v.end()
		from.fetchBulk = v.fetchBulk
	}
	err = fn(from)
	_ = sp.close(from.cut) // a file that stays does no harm, and changes nothing about the outcome
	if err == nil {
		return refusal{}, nil
	}
	return *refuse(err), cmp.Or(from.failed, ctx.Err())
}

// keepWaiting calls fn, and meanwhile tells the client from time to time that the server is working. If the
// client no longer listens, the context of fn ends, and an error of fn is replaced by the cause.
func keepWaiting(ctx context.Context, w *wire, fn func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer heartbeat(w, cancel)()

	err := fn(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// heartbeat sends a keepAlive message at intervals until stop is called. It cancels if that fails.
func heartbeat(w *wire, cancel context.CancelCauseFunc) (stop func()) {
	every := min(w.limits.heartbeat, w.timeouts.Turn/4)
	var mu sync.Mutex
	var timer *time.Timer
	stopped := false
	mu.Lock()
	timer = time.AfterFunc(every, func() { // a timer costs less than a goroutine: most answers come before it ends
		mu.Lock()
		defer mu.Unlock()
		if stopped {
			return
		}
		if err := w.send(&keepAlive{}); err != nil {
			cancel(err)
			return
		}
		timer.Reset(every)
	})
	mu.Unlock()
	return func() {
		timer.Stop()
		mu.Lock()
		defer mu.Unlock()
		stopped = true
	}
}

var _ Repository = repo.Remote(nil)
