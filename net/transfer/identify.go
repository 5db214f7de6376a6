package transfer

import (
	"context"
	"fmt"

	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A server knows its client by a key. A client knows its server only by an address, or by a daemon's key,
// which belongs to no identity in the Directory. So before a client lets a server request the contents of
// private files, the server must prove which person owns it. It does so by signing the stream's binding (see
// [BoundStream]) with that person's key.

// domainNode is the signing domain of an identity message.
const domainNode key.Domain = "aergo/node/v1"

// BoundStream is a Stream with a channel binding: a value that ties the stream to the server at its other
// end.
type BoundStream interface {
	Stream
	// Binding returns a value that both ends of the stream know, and that differs from the value of any
	// stream to another server.
	Binding() (object.Hash, error)
}

// Identifier is a Repository that can prove which person owns the node that serves it.
type Identifier interface {
	// NodeSigner returns the key of the person who owns the node that serves the repository, or the zero key
	// if there is none.
	NodeSigner(ctx context.Context) (key.Private, error)
}

// identify is the message that asks the server to prove which person owns it. It is answered by an identity
// message.
type identify struct{}

// identity is a message with the key of the server's owner, and that key's signature over a value that
// identifies this stream. Both are zero if the server has no such key.
type identity struct {
	Key       key.Public
	Signature key.Signature
}

func (m *identify) fields(c *coder) { c.begin(numberIdentify, 1) }

func (m *identity) fields(c *coder) {
	c.begin(numberIdentity, 3)
	c.Key(&m.Key)
	c.Signature(&m.Signature)
}

// sourceFor returns a Source with the data that the server at the other end of w may read. If the argument
// from has private files, sourceFor asks the server to prove its identity, and returns a Source that serves
// the private files which the proven key may read. Otherwise, or without a proof, it returns the argument
// unchanged.
func (c *Client) sourceFor(w *wire, from repo.Source) (repo.Source, error) {
	source, isPrivate := from.(remote.PrivateSource)
	stream, isBound := w.stream.(BoundStream)
	if !isPrivate || !isBound || !source.HasFiles() {
		return from, nil
	}

	binding, err := stream.Binding()
	if err != nil {
		return nil, err
	}
	answer, err := call[*identity](w, &identify{})
	if err != nil || answer.Key.IsZero() {
		return from, err
	}
	if key.Verify(answer.Key, domainNode, c.home.Lineage, binding, answer.Signature) != nil {
		return nil, fmt.Errorf("%w: the remote has not proved that it holds the key %s", ErrProtocol, answer.Key.Short())
	}
	return source.For(answer.Key), nil
}

// identify answers a client that asks who runs this server's copy of the repository. It sends that person's
// public key, and a signature that ties the key to this stream.
func (s *Server) identify(ctx context.Context, w *wire, r Repository) error {
	node, identifies := r.(Identifier)
	stream, isBound := w.stream.(BoundStream)
	if !identifies || !isBound {
		return w.send(&identity{})
	}

	private, err := node.NodeSigner(ctx)
	if err != nil {
		return err
	}
	if private.IsZero() {
		return w.send(&identity{})
	}
	binding, err := stream.Binding()
	if err != nil {
		return err
	}
	home, err := r.Home(ctx)
	if err != nil {
		return err
	}
	return w.send(&identity{private.Public(), private.Sign(domainNode, home.Lineage, binding)})
}
