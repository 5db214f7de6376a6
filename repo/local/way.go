package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo/durable"
	"aergo/repo/key"
)

// way leads to a repository of a daemon.
type way interface {
	// open opens a stream of a protocol, and returns it with the name that the repository has there.
	open(ctx context.Context, protocol string) (s transfer.Stream, name string, err error)
	Close() error
}

// wayTo returns the way to an address. The other end sees the key of the signing identity, so that it knows
// whose rights apply, or a random key if the identity has none.
func (c *connector) wayTo(ctx context.Context, typed string) (way, error) {
	private, err := c.keys.Load(ctx, c.user.Identity)
	if errors.Is(err, key.ErrNoKey) {
		private, err = key.Generate(nil)
	}
	if err != nil {
		return nil, err
	}

	if tunnel.IsAddress(typed) {
		return c.user.webWay(typed, private)
	}
	return c.user.peerWay(typed, private)
}

// unnamed is the error for the address of a daemon that names no repository.
func unnamed(address fmt.Stringer) error {
	return problem.Usagef("add its name to the address: "+address.String()+"/REPOSITORY", "%s: no repository is named", address)
}

// peerWay leads over libp2p.
type peerWay struct {
	*peer.Host
	to   peer.Address
	home string
}

func (u User) peerWay(typed string, private key.Private) (way, error) {
	to, err := peer.ParseAddress(typed)
	if err != nil {
		return nil, err
	}
	if to.Repository == "" {
		return nil, unnamed(to)
	}
	identity, err := peer.IdentityOf(private)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(u.Home, 0o700); err != nil {
		return nil, err
	}

	host, err := peer.New(peer.Options{Identity: identity, Known: peer.OpenKnown(durable.Disk(u.Home), knownPeersFile), Trust: u.trust})
	if err != nil {
		return nil, err
	}
	return peerWay{host, to, u.Home}, nil
}

// trust tells the user about a host that is met for the first time.
func (u User) trust(hostPort string, id peer.ID) error {
	if u.Note != nil {
		u.Note(fmt.Sprintf("%s is new here: from now on only its key %s is accepted", hostPort, id))
	}
	return nil
}

func (w peerWay) open(ctx context.Context, protocol string) (transfer.Stream, string, error) {
	s, _, err := w.Open(ctx, w.to, protocol)

	// The error is to name the file of known peers by its path.
	var changed *peer.ChangedKeyError
	if errors.As(err, &changed) && changed.File != "" {
		changed.File = filepath.Join(w.home, changed.File)
	}
	return s, w.to.Repository, err
}
