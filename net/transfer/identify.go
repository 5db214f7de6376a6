package transfer

import (
	"context"
	"fmt"

	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A server knows its client by a key, but a client knows its server only by an address or by the key of a
// daemon, which is nobody's in the Directory. Before a client lets a server ask for the contents of private
// files, the server proves whose node it is: it signs the stream's binding with that person's key.

// versionIdentify is the first version in which a server proves whose node it is.
const versionIdentify = 9

// domainNode is the purpose of the signature in an identity.
const domainNode key.Domain = "aergo/node/v1"

// BoundStream is a Stream that can tell its server from all others.
type BoundStream interface {
	Stream
	// Binding returns a value that both ends know, and that no stream to another server has.
	Binding() (object.Hash, error)
}

// Identifier is a Repository that can prove whose node it is.
type Identifier interface {
	// NodeSigner returns the key of the person whose node the repository is, or the zero key for none.
	NodeSigner(ctx context.Context) (key.Private, error)
}

// identify asks whose node the server is, and is answered by an identity.
type identify struct{}

// identity has a key and its signature, or zeros if the server has no key.
type identity struct {
	Key       key.Public
	Signature key.Signature
}

func (m *identify) size() int              { return 1 }
func (m *identify) append(b []byte) []byte { return head(b, m, numberIdentify) }
func (m *identify) read(*object.Reader)    {}

func (m *identity) size() int { return 3 }
func (m *identity) append(b []byte) []byte {
	return object.AppendBytes(object.AppendBytes(head(b, m, numberIdentity), m.Key[:]), m.Signature[:])
}

func (m *identity) read(r *object.Reader) {
	for _, field := range [...][]byte{m.Key[:], m.Signature[:]} {
		if n := copy(field, r.Bytes(len(field))); n != len(field) {
			r.Fail("%d bytes, want %d", n, len(field))
		}
	}
}

// address returns a source as the server of a stream may have it.
func (c *Client) address(w *wire, from repo.Source) (repo.Source, error) {
	source, isPrivate := from.(remote.PrivateSource)
	stream, isBound := w.stream.(BoundStream)
	if !isPrivate || !isBound || w.version < versionIdentify || !source.HasFiles() {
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

// identify proves whose node a repository is.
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
