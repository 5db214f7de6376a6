package transfer

import (
	"context"
	"fmt"
	"time"

	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A node that is not a delegate cannot merge a push, so it passes the push on to a delegate. The delegate
// must not take the node's word for who has pushed, since the node may have no more than read access. So a
// client signs each push. The signature covers the whole request, and the Directory of the server that it was
// meant for: a push to a colleague's clone cannot be turned into a push to the network.

// domainPush is the signing domain of a [Warrant], a pusher's signature under a request for a merge.
const domainPush key.Domain = "aergo/push/v1"

// warrantLifetime is how long a pusher's signed request ([Warrant]) is valid. It bounds how long a node can
// delay the push, or repeat it.
const warrantLifetime = 10 * time.Minute

// Warrant is a pusher's signature under a request for a merge.
type Warrant struct {
	Key         key.Public
	Directory   object.Hash // a Directory block of the repository that the pusher addressed
	UntilMillis uint64      // the expiry time, since the Unix epoch
	Signature   key.Signature
}

func (m *Warrant) fields(c *coder) {
	c.begin(numberWarrant, 5)
	c.Key(&m.Key)
	c.Hash(&m.Directory)
	c.Uint(&m.UntilMillis)
	c.Signature(&m.Signature)
}

// digest returns the hash that the pusher signs: of the merge request, the Directory and the expiry.
func (m *Warrant) digest(req repo.RemoteMerge) object.Hash {
	b := appendMessage(nil, &merge{RemoteMerge: req})
	return object.Sum(object.AppendUint(object.AppendHash(b, m.Directory), m.UntilMillis))
}

// WarrantTaker is a [Repository] that takes pushes which a peer passes on for others.
type WarrantTaker interface {
	// TakeWarrant returns the pusher, and the repository as that pusher sees it. The signature has been
	// verified; TakeWarrant checks the Directory and the expiry.
	TakeWarrant(ctx context.Context, by *Warrant) (r Repository, pusher string, err error)
}

// sendWarrant sends the signature for a merge request. It sends the given [Warrant] of another pusher or, if
// that is nil, a warrant signed by this client.
func (c *Client) sendWarrant(w *wire, req repo.RemoteMerge, by *Warrant) error {
	switch {
	case by != nil:
		return w.send(by)
	case c.opts.Signer.IsZero():
		return nil
	}

	own := &Warrant{Key: c.opts.Signer.Public(), Directory: c.home.Directory}
	own.UntilMillis = uint64(time.Now().Add(warrantLifetime).UnixMilli())
	own.Signature = c.opts.Signer.Sign(domainPush, c.home.Lineage, own.digest(req))
	return w.send(own)
}

// mergeWarranted handles a merge request that is preceded by a [Warrant], the pusher's signature under that
// request.
func (s *Server) mergeWarranted(ctx context.Context, w *wire, r Repository, peer, name string, by *Warrant) error {
	m, err := expect[*merge](w.receive(w.limits.requestBytes, w.timeouts.Turn))
	if err != nil {
		return err
	}
	home, err := r.Home(ctx)
	if err != nil {
		return err
	}
	if key.Verify(by.Key, domainPush, home.Lineage, by.digest(m.RemoteMerge), by.Signature) != nil {
		return fmt.Errorf("%w: the push is not the one that the key %s has signed", ErrProtocol, by.Key.Short())
	}

	pusher := peer
	if taker, ok := r.(WarrantTaker); ok {
		r, pusher, err = taker.TakeWarrant(ctx, by)
		if err != nil {
			return err
		}
	}
	return s.merge(ctx, w, r, pusher, mergeKeyOf(peer, name, m), m)
}
