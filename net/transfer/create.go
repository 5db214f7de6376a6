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

// create is the message that requests a new repository. It opens a conversation in place of a hello. The
// server then requests the client's refs and objects, as in a merge, and finally answers with a createReply.
type create struct {
	Version    uint64 // the newest version that the client supports
	Repository string
	Empty      bool // create an empty repository, not a clone of the client's
}

// succeed is like create, but requests a successor of the client's repository; see [Origin].
type succeed struct {
	Version    uint64
	Repository string
	IsRestore  bool   // it is the message restore, which also has the next field
	BackedUp   uint64 // see [Origin]; in Unix seconds
}

// Origin is a repository whose copy on a host is to take its place, with its proposals, people, grants and
// protections. Create offers it as such, and the server passes it to its Creator.
type Origin struct {
	repo.Remote
	BackedUp time.Time // the time of the backup from which it is restored, or zero
}

// createReply reports whether the repository was created.
type createReply struct{ Failed refusal } // Code is empty on success

func (m *create) fields(c *coder) {
	c.begin(numberCreate, 4)
	c.Uint(&m.Version)
	c.Text(&m.Repository, maxPathBytes)
	c.Bool(&m.Empty)
}

func (m *succeed) fields(c *coder) {
	if m.IsRestore {
		c.begin(numberRestore, 4)
		c.Uint(&m.BackedUp)
	} else {
		c.begin(numberSucceed, 3)
	}
	c.Uint(&m.Version)
	c.Text(&m.Repository, maxPathBytes)
}

func (m *createReply) fields(c *coder) {
	c.begin(numberCreated, 3)
	c.refusal(&m.Failed)
}

// Creator is a Host that makes repositories for peers.
type Creator interface {
	// Create creates a repository with the given name, which has passed CheckRepository. The repository is a
	// clone of the remote in the parameter from, or is empty if that parameter is nil. If the peer may not
	// create repositories, Create reads nothing from the peer, and fails with an error that wraps
	// ErrNoCreator. A failure leaves nothing behind.
	Create(ctx context.Context, peer, name string, from repo.Remote) error
}

// Create asks the server at the other end of s to create a repository, as a clone of from, or empty if from
// is nil. Of the options, Sent, ExtraDial and Timeouts apply. The caller closes the stream.
//
// The error is a *RemoteError if the server refuses. After ErrCut the repository may or may not exist.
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

	var request message = &create{Version: Version, Repository: name, Empty: from == nil}
	o, isOrigin := from.(Origin)
	if isOrigin {
		request = &succeed{Version: Version, Repository: name, IsRestore: !o.BackedUp.IsZero(), BackedUp: uint64(o.BackedUp.Unix())}
	}
	if err := w.send(request); err != nil {
		return interrupted(ctx, err)
	}

	out, err := expect[*createReply](c.offer(ctx, w, from))
	if errors.Is(err, ErrVersion) && !o.BackedUp.IsZero() {
		return hint.With(fmt.Errorf("%w: a restore needs a host of aergo 0.8", ErrVersion), "upgrade the host")
	}
	if err != nil {
		return interrupted(ctx, err)
	}
	return out.Failed.failure()
}

// offer serves the refs and objects of the repository from, which may be nil, until the server reports
// whether it has created the new repository. It returns the server's message.
func (c *Client) offer(ctx context.Context, w *wire, from repo.Remote) (message, error) {
	began := time.Now()
	m, err := c.serveObjects(ctx, w, noObjects{}, noObjects{})
	c.roundTrip = time.Since(began)
	if err != nil {
		return nil, err
	}
	if err := checkKnown(m); err != nil {
		return nil, err
	}
	if _, lists := m.(*list); lists {
		err := checkVersions("server", 0, oldestVersion-1)
		w.refuse(err)
		return nil, err
	}
	if _, describes := m.(*describe); !describes || from == nil {
		return m, nil
	}

	all, err := from.Refs(ctx)
	if err == nil {
		// The host's operator chooses its encryption, and keeps the key without which its backups are lost.
		all.IsEncrypted = false
		err = w.send(newDescription(all))
	}
	if err != nil {
		w.refuse(err)
		return nil, err
	}
	source := from.Objects()
	return c.serveObjects(ctx, w, source, source)
}

// noObjects is an empty source of objects. It stands for a client that has listed no refs.
type noObjects struct{}

func (noObjects) Get(context.Context, object.Hash) ([]byte, error)  { return nil, store.ErrNotFound }
func (noObjects) Seal(context.Context, object.Hash) ([]byte, error) { return nil, store.ErrNotFound }

// create handles a create or succeed request: it has the host create a repository from the client's objects.
func (s *Server) create(ctx context.Context, w *wire, peer string, m *create, origin *succeed) error {
	if err := checkVersions("client", 0, m.Version); err != nil {
		return err
	}
	creator, ok := s.opts.Host.(Creator)
	if !ok {
		return fmt.Errorf("peers %w", ErrNoCreator)
	}
	if err := CheckRepository(m.Repository); err != nil {
		return err
	}

	failed, err := s.takeFromClient(ctx, w, peer, "", func(ctx context.Context, from *pushedSource) error {
		switch {
		case m.Empty:
			return creator.Create(ctx, peer, m.Repository, nil)
		case origin != nil && origin.IsRestore:
			return creator.Create(ctx, peer, m.Repository, Origin{&offeredRepository{source: from}, time.Unix(int64(origin.BackedUp), 0)})
		case origin != nil:
			return creator.Create(ctx, peer, m.Repository, Origin{Remote: &offeredRepository{source: from}})
		}
		return creator.Create(ctx, peer, m.Repository, &offeredRepository{source: from})
	})
	if err != nil {
		return err
	}

	return w.send(&createReply{failed})
}

// offeredRepository is a client's repository while the server clones it. It is used by one goroutine.
type offeredRepository struct {
	source *pushedSource
	listed *description // nil until the refs have been requested
}

// Refs implements repo.Remote. It asks the client only once, and caches the answer.
func (o *offeredRepository) Refs(ctx context.Context) (repo.RemoteRefs, error) {
	if o.listed != nil {
		return o.listed.RemoteRefs, nil
	}

	err := o.source.withRequester(ctx, func(a *objectRequester) error {
		err := a.w.send(&describe{})
		if err == nil {
			o.listed, err = expect[*description](a.w.answer(a.w.limits.requestBytes))
		}
		return err
	})
	if err != nil {
		return repo.RemoteRefs{}, err
	}
	o.listed.Boundary = nil // a host takes only a whole history
	return o.listed.RemoteRefs, nil
}

// Home implements repo.Remote.
func (o *offeredRepository) Home(ctx context.Context) (repo.Home, error) {
	all, err := o.Refs(ctx)
	return all.Home, err
}

// Objects implements repo.Remote.
func (o *offeredRepository) Objects() repo.Source { return o.source }

// Merge implements repo.Remote. It always fails, because a client accepts no merges.
func (o *offeredRepository) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return repo.RemoteMergeResult{}, errors.ErrUnsupported
}

// Close implements repo.Remote. It leaves the stream open, because the conversation owns it.
func (o *offeredRepository) Close() error { return nil }
