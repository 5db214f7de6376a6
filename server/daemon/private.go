package daemon

import (
	"context"
	"errors"

	"aergo/net/transfer"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

var _ transfer.Identifier = servedRepo{}

// NodeSigner implements transfer.Identifier.
func (s servedRepo) NodeSigner(ctx context.Context) (key.Private, error) {
	return withRepo(ctx, s, func(r *repo.Repo) (key.Private, error) {
		node, err := governance.NodeKey(ctx, r.Inside())
		if err != nil {
			return key.Private{}, err
		}
		signer, err := r.Inside().Signer(ctx, r.Inside().Config().Owner)
		if err != nil || signer.Identity.Key != node {
			return key.Private{}, plumbing.Ignore(err, key.ErrNoKey)
		}
		return signer.Private, nil
	})
}

// objectsForPeer returns the objects that the peer at the other end of the connection may read. A peer that
// is a node of the network has the rights of its server's identity.
func (s servedRepo) objectsForPeer(r *repo.Repo) repo.Source {
	objects := repo.AsRemote(r).Objects()
	who := s.who
	if at, isServer := s.d.networks.lookup(s.name).locate(s.peer); isServer {
		who = at.key
	}
	return objects.(remote.PrivateSource).For(who)
}

// Binding implements transfer.BoundStream.
func (w *trackedStream) Binding() (object.Hash, error) {
	bound, ok := w.Stream.(transfer.BoundStream)
	if !ok {
		return object.Hash{}, errors.ErrUnsupported
	}
	return bound.Binding()
}
