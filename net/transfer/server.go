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

// Action is a kind of access to a repository.
type Action string

// The actions that a client may be allowed to perform on a repository.
const (
	Read  Action = "read"  // read its refs and all its objects
	Write Action = "write" // merge into its branches
)

// Host provides the repositories that a Server serves.
type Host interface {
	// Repository returns the named repository for a peer, or an error that wraps repo.ErrNoRepository. The
	// name has passed CheckRepository. ctx ends when the exchange with the client ends.
	Repository(ctx context.Context, peer, name string) (Repository, error)
	// Allow returns nil if a peer may perform an action on a repository, and otherwise an error that wraps
	// ErrDenied. branch is the target of a write, and empty for a read. A peer that may not read is told that
	// the repository does not exist.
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
	// Quota returns the number of bytes that a push may add to a repository, or to a new one if the name is
	// empty, and the error for exceeding it. A nil error means no quota. Quota may be nil.
	Quota func(repository string) (leftBytes int64, full error)
	// MaxPushBytes limits the size of a push; 0 means 16 GiB.
	MaxPushBytes int64
	// MaxConversations limits the number of concurrent conversations; 0 means 256.
	MaxConversations int
	// MaxPerPeer limits the number of streams that one peer may have served at the same time; 0 means 64.
	MaxPerPeer int
	// Timeouts limit the waits for clients.
	Timeouts Timeouts
	// Report is called at the end of each conversation, and may be nil. It must be safe for
	// concurrent use.
	Report func(Report)

	limits limits
}

// Report is the outcome of serving one stream of requests from a peer.
type Report struct {
	Peer       string
	Repository string // empty if the peer named no repository
	Err        error  // nil if the conversation ended cleanly
	Traffic    Traffic
	Elapsed    time.Duration
}

func (o ServerOptions) withDefaults() ServerOptions {
	o.MaxPushBytes = cmp.Or(o.MaxPushBytes, 16<<30)
	o.MaxConversations = cmp.Or(o.MaxConversations, 256)
	o.MaxPerPeer = cmp.Or(o.MaxPerPeer, 64)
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

// helloWait limits how long a client may take to send its first message.
const helloWait = 10 * time.Second

// Serve conducts one conversation with a peer, which the caller has authenticated, and then closes the
// stream. It returns nil if the conversation ended cleanly. Cancelling ctx aborts it. Serve does not recover
// from a panic in a repository.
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
	report.Err, report.Elapsed, report.Traffic = err, time.Since(began), w.meter.read()
	s.opts.Report(report)
	return err
}

func (s *Server) converse(ctx context.Context, w *wire, peer string, report *Report) error {
	leave, err := s.admit(peer)
	if err != nil {
		_, _ = w.receive(2*maxTextBytes, min(time.Second, w.timeouts.Turn)) // the client reads only after its hello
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
		return s.create(ctx, w, peer, m, nil)
	case *succeed:
		return s.create(ctx, w, peer, &create{Version: m.Version, Repository: m.Repository}, m)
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

// serveRequests answers the requests of a client that has completed the handshake, until the conversation
// ends.
func (s *Server) serveRequests(ctx context.Context, w *wire, r Repository, peer, name string) error {
	a := &objectServer{w: w, codec: s.codec, source: r.Objects()}
	var last permit
	for {
		m, err := a.serve(ctx, w.limits.requestBytes, w.timeouts.Idle)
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
		case *describe:
			var all repo.RemoteRefs
			if all, err = r.Refs(ctx); err == nil {
				all.IsEncrypted = all.IsEncrypted && w.version >= versionEncrypted
				err = w.send(newDescription(all))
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
			err = w.send(&noFrames{})
		case *linkNote:
			err = s.noteLink(ctx, w, r, m)
		case *Warrant:
			err = s.mergeWarranted(ctx, w, r, peer, name, m)
		case *merge:
			err = s.merge(ctx, w, r, peer, mergeKeyOf(peer, name, m), m)
		case *manage:
			err = s.manage(ctx, w, r, m)
		case *borrow:
			err = s.lend(ctx, w, r, m)
		case *commit:
			err = s.commit(ctx, w, r, peer, name, m)
		case *reinstate:
			err = s.reinstate(ctx, w, r, peer, name, m)
		case *bring:
			err = s.bring(ctx, w, r, peer, name, m)
		case *submit, *submitGroup, *follow:
			err = s.submit(ctx, w, r, m)
		default:
			err = unexpected(m)
		}
		if err != nil {
			return err
		}
	}
}

// admit registers a new conversation with a peer, or fails with ErrBusy if there are too many. The caller
// must call release when the conversation ends.
func (s *Server) admit(peer string) (release func(), err error) {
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
		s.perPeer[peer]--
		if s.perPeer[peer] == 0 {
			delete(s.perPeer, peer)
		}
	}, nil
}

// greet handles the client's hello: it checks the version and the peer's permission, opens the repository,
// and sends the welcome.
func (s *Server) greet(ctx context.Context, w *wire, peer string, m message) (r Repository, name string, err error) {
	h, ok := m.(*hello)
	if !ok {
		return nil, "", unexpected(m)
	}
	if err := checkVersions("client", h.Min, h.Max); err != nil {
		return nil, "", err
	}
	if err := CheckRepository(h.Repository); err != nil {
		return nil, "", err
	}
	name = h.Repository
	if err := s.mayRead(ctx, peer, name); err != nil {
		return nil, name, err
	}
	if r, err = s.opts.Host.Repository(ctx, peer, name); err != nil {
		if errors.Is(err, repo.ErrNoRepository) {
			err = &absentError{name, err}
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
	if home.Rotates && h.Max == oldestVersion { // it would take the Directory for damaged
		return nil, name, fmt.Errorf("%w: the client runs aergo 0.7, and the network of %q needs 0.8 or later", ErrVersion, name)
	}
	w.version = min(h.Max, Version)
	return r, name, w.send(&welcome{Version: w.version, Home: home})
}

// mayRead checks that a peer may read a repository. A denial is reported as a missing repository, so that it
// does not reveal which names exist.
func (s *Server) mayRead(ctx context.Context, peer, name string) error {
	err := s.opts.Host.Allow(ctx, peer, name, Read, "")
	if errors.Is(err, ErrDenied) {
		return &absentError{name, err}
	}
	return err
}

// absentError reports a missing or forbidden repository. The peer sees the same text for both causes.
type absentError struct {
	name  string
	cause error
}

// Error returns the real cause, for the log. The peer does not see it.
func (e *absentError) Error() string { return fmt.Sprintf("repository %q: %v", e.name, e.cause) }
func (e *absentError) Unwrap() error { return e.cause }

// As lets errors.As convert e to the [RemoteError] that is sent to the peer.
func (e *absentError) As(target any) bool {
	out, ok := target.(**RemoteError)
	if ok {
		*out = &RemoteError{Code: CodeNoRepository, Text: fmt.Sprintf("repository %q not found", e.name)}
	}
	return ok
}

func mergeKeyOf(peer, name string, m *merge) mergeKey {
	return mergeKey{peer, name, m.Nonce, object.Sum(appendMessage(nil, m))}
}

// merge handles a merge request, fetching the objects from the client.
func (s *Server) merge(ctx context.Context, w *wire, r Repository, pusher string, key mergeKey, m *merge) error {
	if err := s.opts.Host.Allow(ctx, pusher, key.repository, Write, m.Branch); err != nil {
		return err
	}

	var answer *mergeReply
	err := keepWaiting(ctx, w, func(ctx context.Context) (err error) {
		answer, err = s.mergeOnce(ctx, w, r, key, m.RemoteMerge)
		return err
	})
	if err != nil {
		return err
	}
	return w.send(answer)
}

// mergeOnce makes a merge, or returns the stored outcome if the same request was made before. A failed merge
// is reported in the reply; the error is for failures that end the conversation.
func (s *Server) mergeOnce(ctx context.Context, w *wire, r Repository, key mergeKey, req repo.RemoteMerge) (*mergeReply, error) {
	attempt, err := s.answers.begin(ctx, key)
	if err != nil {
		return nil, err
	}
	defer attempt.end()
	if attempt.answer != nil {
		return attempt.answer, nil
	}

	answer := &mergeReply{}
	answer.Failed, err = s.withClientObjects(ctx, w, key.peer, key.repository, func(from *pushedSource) (err error) {
		answer.RemoteMergeResult, err = r.Merge(ctx, from, req)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(appendMessage(nil, answer)) <= s.opts.limits.mergeBytes {
		attempt.answer = answer
	}
	return answer, nil
}

// takeFromClient is like withClientObjects, but keeps the client waiting meanwhile.
func (s *Server) takeFromClient(
	ctx context.Context, w *wire, peer, repository string, fn func(context.Context, *pushedSource) error,
) (failed refusal, err error) {
	err = keepWaiting(ctx, w, func(ctx context.Context) (err error) {
		failed, err = s.withClientObjects(ctx, w, peer, repository, func(from *pushedSource) error { return fn(ctx, from) })
		return err
	})

	return failed, err
}

// withClientObjects calls fn with a source of the client's objects. It returns fn's error as a refusal for
// the client, or the zero refusal if fn has succeeded. If err is not nil, the exchange with the client must
// end.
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
		sp.capacityBytes, sp.errFull = s.opts.Quota(repository)
	}

	v := s.newInvitation(peer)
	defer v.end()
	from := newPushedSource(sp, objectRequester{w: w, codec: s.codec}, v.fetchBulk)
	err = fn(from)
	_ = sp.close(from.keepSpool) // a leftover file is harmless, and does not affect the outcome
	if err == nil {
		return refusal{}, nil
	}
	return *refuse(err), cmp.Or(from.failed, ctx.Err())
}

// keepWaiting calls fn, and meanwhile sends periodic keep-alives to the client. If the client has stopped
// listening, the context of fn is canceled, and an error from fn is replaced by that cause.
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

// heartbeat sends keepAlive messages periodically until stop is called. If a send fails, it calls cancel with
// the error.
func heartbeat(w *wire, cancel context.CancelCauseFunc) (stop func()) {
	every := min(w.limits.heartbeat, w.timeouts.Turn/4)
	var mu sync.Mutex
	var timer *time.Timer
	stopped := false
	mu.Lock()
	timer = time.AfterFunc(every, func() { // cheaper than a goroutine, as most answers come before it fires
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
