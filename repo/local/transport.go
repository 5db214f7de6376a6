package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo/durable"
	"aergo/repo/key"
)

// MDNSVariable is the environment variable that, set to 1, lets a program look for daemons on the LAN.
const MDNSVariable = "AERGO_MDNS"

// transport connects to a repository that a daemon serves.
type transport interface {
	// open opens a stream for protocol, and returns it with the repository's name at the daemon.
	open(ctx context.Context, protocol string) (s transfer.Stream, name string, err error)
	Close() error
}

// transportFor returns the transport for an address. The other end sees the key of the signing identity, so
// that it knows whose rights apply, or a random key if the identity has none.
func (c *connector) transportFor(ctx context.Context, typed string) (transport, error) {
	private, err := c.keys.Load(ctx, c.user.Identity)
	if errors.Is(err, key.ErrNoKey) {
		private, err = key.Generate(nil)
	}
	if err != nil {
		return nil, err
	}

	if tunnel.IsAddress(typed) {
		return c.user.newWebTransport(typed, private)
	}
	return c.user.newPeerTransport(typed, private)
}

// OpenStream opens a stream of a protocol to the daemon at an address, and returns it with the name of the
// repository that the address names. It is only for aergo's own commands, and may change.
func OpenStream(ctx context.Context, address, protocol string, by User) (_ io.ReadWriteCloser, repository string, err error) {
	if by, err = by.withDefaults(); err != nil {
		return nil, "", err
	}
	return (&connector{user: by, keys: by.Keys()}).openSole(ctx, address, protocol)
}

// noRepositoryError returns the error for a daemon's address that lacks a repository name.
func noRepositoryError(address fmt.Stringer) error {
	return problem.Usagef("add the repository's name to the address: "+address.String()+"/REPOSITORY",
		"%s: the address does not name a repository", address)
}

// peerTransport connects over libp2p.
type peerTransport struct {
	*peer.Host
	to   peer.Address
	home string
}

func (u User) newPeerTransport(typed string, private key.Private) (transport, error) {
	to, err := peer.ParseAddress(typed)
	if err != nil {
		return nil, err
	}
	if to.Repository == "" {
		return nil, noRepositoryError(to)
	}
	identity, err := peer.IdentityOf(private)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(u.Home, 0o700); err != nil {
		return nil, err
	}

	host, err := peer.New(peer.Options{
		Identity: identity, Known: peer.OpenKnownPeers(durable.Disk(u.Home), knownPeersFile), Trust: u.noteNewHost,
		MDNS: u.Getenv != nil && u.Getenv(MDNSVariable) == "1",
	})
	if err != nil {
		return nil, err
	}
	return peerTransport{host, to, u.Home}, nil
}

// noteNewHost notifies the user of the first connection to a host.
func (u User) noteNewHost(hostPort string, id peer.ID) error {
	if u.Note != nil {
		u.Note(fmt.Sprintf("first connection to %s; saved its key %s", hostPort, id))
	}
	return nil
}

func (t peerTransport) open(ctx context.Context, protocol string) (transfer.Stream, string, error) {
	s, id, err := t.Open(ctx, t.to, protocol)
	if err == nil {
		return peer.Bind(s, id), t.to.Repository, nil
	}

	// Make the error show the full path of the file of known peers.
	if changed, ok := errors.AsType[*peer.ChangedKeyError](err); ok && changed.File != "" {
		changed.File = filepath.Join(t.home, changed.File)
	}
	return nil, t.to.Repository, err
}
