package transfer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// create opens a conversation in place of a hello, and asks for a new repository. The server asks for a list,
// and for objects as in a merge, until it answers with a createReply.
type create struct {
	Version    uint64 // the newest that the client speaks
	Repository string
	Empty      bool // otherwise it is a clone of the client's
}

// createReply says that the repository is there, or why not.
type createReply struct{ Failed refusal } // no code if it is

// versionCreate is the first version in which repositories can be made.
const versionCreate = 7

func (m *create) size() int { return 4 }
func (m *create) append(b []byte) []byte {
	b = object.AppendText(object.AppendUint(head(b, m, numberCreate), m.Version), m.Repository)
	return appendBool(b, m.Empty)
}

func (m *create) read(r *object.Reader) {
	m.Version, m.Repository, m.Empty = r.Uint(), r.Text(maxPathBytes), readBool(r)
}

func (m *createReply) size() int              { return 3 }
func (m *createReply) append(b []byte) []byte { return m.Failed.appendTo(head(b, m, numberCreated)) }
func (m *createReply) read(r *object.Reader)  { m.Failed.readFrom(r) }

// Creator is a Host that makes repositories for peers.
type Creator interface {
	// Create makes a repository by a name, which CheckRepository has passed: a clone of another one, or an
	// empty one if that is nil. It reads nothing of from unless the peer may, and otherwise fails with an
	// error that wraps ErrNoCreator. If it fails, nothing is left.
	Create(ctx context.Context, peer, name string, from repo.Remote) error
}

// Create asks the other side of a stream to make a repository, as a clone of one that is here, or empty if
// from is nil. Of the options, Sent, ExtraDial and Timeouts apply. The caller closes the stream.
//
// The error is a *RemoteError if the other side refuses. After ErrCut the repository may be there or not.
func Create(ctx context.Context, s Stream, name string, from repo.Remote, opts ClientOptions) error {
	if err := CheckRepository(name); err != nil {
		return err
	}
	codec, err := newCodec()
	if err != nil {
		return err
	}
	c := &Client{codec: codec, opts: opts.withDefaults()}
	w := newWire(s, opts.Timeouts, opts.limits)
	defer w.guard(ctx)()

	w.version = versionCreate // the server does not say which version it speaks
	if err := w.send(&create{Version: Version, Repository: name, Empty: from == nil}); err != nil {
		return interrupted(ctx, err)
	}

	out, err := expect[*createReply](c.offer(ctx, w, from))
	if err != nil {
		return interrupted(ctx, err)
	}
	return out.Failed.failure()
}

// offer answers for a repository, which may be nil, until the other side says what has become of a create.
func (c *Client) offer(ctx context.Context, w *wire, from repo.Remote) (message, error) {
	began := time.Now()
	came, err := c.serveObjects(ctx, w, noObjects{}, noObjects{})
	c.roundTrip = time.Since(began)
	if _, lists := came.(*list); !lists || from == nil {
		return came, err
	}

	all, err := from.Refs(ctx)
	if err == nil {
		err = w.send(&refs{all})
	}
	if err != nil {
		w.refuse(err)
		return nil, err
	}
	source := from.Objects()
	return c.serveObjects(ctx, w, source, source)
}

// noObjects is the source of a client that has listed no refs.
type noObjects struct{}

func (noObjects) Get(context.Context, object.Hash) ([]byte, error)  { return nil, store.ErrNotFound }
func (noObjects) Seal(context.Context, object.Hash) ([]byte, error) { return nil, store.ErrNotFound }

// create asks the host to make a repository, whose objects come from the other side of the wire.
func (s *Server) create(ctx context.Context, w *wire, peer string, m *create) error {
	creator, ok := s.opts.Host.(Creator)
	switch {
	case m.Version < versionCreate:
		return hint.With(fmt.Errorf("%w: protocol version %d cannot create repositories", ErrVersion, m.Version),
			"ask the remote's operator to install a newer version of aergo, or to create the repository there")
	case !ok:
		return fmt.Errorf("peers %w", ErrNoCreator)
	}
	if err := CheckRepository(m.Repository); err != nil {
		return err
	}
	w.version = min(m.Version, Version)

	var answer createReply
	err := keepWaiting(ctx, w, func(ctx context.Context) (err error) {
		answer.Failed, err = s.withClientObjects(ctx, w, peer, "", func(from *pushedSource) error {
			if m.Empty {
				return creator.Create(ctx, peer, m.Repository, nil)
			}
			return creator.Create(ctx, peer, m.Repository, &offeredRepository{source: from})
		})
		return err
	})
	if err != nil {
		return err
	}
	return w.send(&answer)
}

// offeredRepository is a client's repository while the server clones it. It is used by one goroutine.
type offeredRepository struct {
	source *pushedSource
	listed *refs // nil until it has been asked for
}

// Refs implements repo.Remote. The client is asked once.
func (o *offeredRepository) Refs(ctx context.Context) (repo.RemoteRefs, error) {
	if o.listed != nil {
		return o.listed.RemoteRefs, nil
	}

	err := o.source.turn(ctx, func(a *objectRequester) error {
		err := a.w.send(&list{})
		if err == nil {
			o.listed, err = expect[*refs](a.message(a.w.limits.askedBytes))
		}
		return err
	})
	if err != nil {
		return repo.RemoteRefs{}, err
	}
	return o.listed.RemoteRefs, nil
}

// Home implements repo.Remote.
func (o *offeredRepository) Home(ctx context.Context) (repo.Home, error) {
	all, err := o.Refs(ctx)
	return all.Home, err
}

// Objects implements repo.Remote.
func (o *offeredRepository) Objects() repo.Source { return o.source }

// Merge implements repo.Remote: a client takes none.
func (o *offeredRepository) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return repo.RemoteMergeResult{}, errors.ErrUnsupported
}

// Close implements repo.Remote. The stream is the conversation's.
func (o *offeredRepository) Close() error { return nil }
