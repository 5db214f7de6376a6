package transfer

import (
	"context"
	"errors"
	"fmt"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// create opens a conversation in place of a hello, and asks for a new repository. The server asks for objects as
// in a merge, until it answers with a created.
type create struct {
	Version    uint64 // the newest that the client speaks
	Repository string
	From       *refs // of the client's repository, which the new one is a clone of; nil for an empty one
}

// created says that the repository is there, or why not.
type created struct{ Failed refusal } // no code if it is

// versionCreate is the first version in which repositories can be made.
const versionCreate = 7

func (m *create) size() int { return 4 }
func (m *create) append(b []byte) []byte {
	b = object.AppendText(object.AppendUint(head(b, m, numberCreate), m.Version), m.Repository)
	if m.From == nil {
		return object.AppendArray(b, 0)
	}
	return m.From.append(object.AppendArray(b, 1))
}

func (m *create) read(r *object.Reader) {
	m.Version, m.Repository = r.Uint(), r.Text(maxPathBytes)
	if r.Array(1) == 0 {
		return
	}

	m.From = &refs{}
	if r.ArrayOf(m.From.size()); r.Uint() != numberRefs {
		r.Fail("no refs")
	}
	m.From.read(r)
}

func (m *created) size() int              { return 3 }
func (m *created) append(b []byte) []byte { return m.Failed.appendTo(head(b, m, numberCreated)) }
func (m *created) read(r *object.Reader)  { m.Failed.readFrom(r) }

// Creator is a Host that makes repositories for peers.
type Creator interface {
	// Create makes a repository by a name, which CheckRepository has passed: a clone of another one, or an empty
	// one if that is nil. It reads nothing of from unless the peer may, and otherwise fails with an error that
	// wraps ErrNoCreator. If it fails, nothing is left.
	Create(ctx context.Context, peer, name string, from repo.Remote) error
}

// Create asks the other side of a stream to make a repository, as a clone of one that is here, or empty if from is
// nil. sent is told how many objects have gone, now and then, and may be nil. The caller closes the stream.
//
// The error is a *RemoteError if the other side refuses. After ErrCut the repository may be there or not.
func Create(ctx context.Context, s Stream, name string, from repo.Remote, sent func(objects uint64)) error {
	if err := CheckRepository(name); err != nil {
		return err
	}
	codec, err := newCodec()
	if err != nil {
		return err
	}
	w := newWire(s, Timeouts{}, limits{})
	defer w.guard(ctx)()

	m := &create{Version: Version, Repository: name}
	var objects repo.Source = noObjects{}
	if from != nil {
		all, err := from.Refs(ctx)
		if err != nil {
			return err
		}
		m.From, objects = &refs{all}, from.Objects()
	}
	if len(m.append(nil)) > maxOpeningBytes {
		return fmt.Errorf("%w: %d branches and %d tags at once", ErrTooLarge, len(m.From.Branches), len(m.From.Tags))
	}
	if err := w.send(m); err != nil {
		return interrupted(ctx, err)
	}

	w.version = versionCreate // nothing that the server asks for has changed since
	c := &Client{codec: codec, opts: ClientOptions{Sent: sent}}
	came, err := c.answer(ctx, w, objects)
	if err != nil {
		return interrupted(ctx, err)
	}
	out, ok := came.(*created)
	switch {
	case !ok:
		return unexpected(came)
	case out.Failed.Code != "":
		return out.Failed.err()
	}
	return nil
}

// noObjects is the source of who asks for an empty repository.
type noObjects struct{}

func (noObjects) Get(context.Context, object.Hash) ([]byte, error)  { return nil, store.ErrNotFound }
func (noObjects) Seal(context.Context, object.Hash) ([]byte, error) { return nil, store.ErrNotFound }

// create has the host make a repository, whose objects come from the other side of the wire.
func (s *Server) create(ctx context.Context, w *wire, peer string, m *create) error {
	creator, ok := s.opts.Host.(Creator)
	switch {
	case m.Version < versionCreate:
		return fmt.Errorf("%w: version %d makes no repositories", ErrVersion, m.Version)
	case !ok:
		return fmt.Errorf("peers %w", ErrNoCreator)
	}
	if err := CheckRepository(m.Repository); err != nil {
		return err
	}
	w.version = min(m.Version, Version)

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	beat := heartbeat(w, cancel)
	failed, err := s.asking(ctx, w, "", func(objects repo.Source) error {
		if m.From == nil {
			return creator.Create(ctx, peer, m.Repository, nil)
		}
		return creator.Create(ctx, peer, m.Repository, offer{m.From.RemoteRefs, objects})
	})
	beat()

	switch {
	case failed != nil && ctx.Err() != nil:
		return context.Cause(ctx)
	case failed != nil:
		return failed
	case err != nil:
		return w.send(&created{Failed: *refuse(err)})
	}
	return w.send(&created{})
}

// offer is a client's repository while the server clones it.
type offer struct {
	refs    repo.RemoteRefs
	objects repo.Source
}

func (o offer) Home(context.Context) (repo.Home, error)       { return o.refs.Home, nil }
func (o offer) Refs(context.Context) (repo.RemoteRefs, error) { return o.refs, nil }
func (o offer) Objects() repo.Source                          { return o.objects }
func (o offer) Close() error                                  { return nil }

func (o offer) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMerged, error) {
	return repo.RemoteMerged{}, errors.ErrUnsupported
}
