package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
	"aergo/repo/store/bucket/site"
)

// connector connects a local repository to remotes that daemons or object stores serve.
type connector struct {
	user       User
	repository string // path of the local repository's folder
	keys       *key.Keyring

	mu      sync.Mutex
	fetched map[string]*bucket.FS // the git remotes that the command has opened, by address
}

// dial opens the remote repository at the address typed. Networking is started only here, so purely local
// commands do not pay for it.
func (c *connector) dial(ctx context.Context, typed string) (repo.Remote, error) {
	if backend.IsStore(typed) {
		return c.openStore(typed)
	}
	if err := backend.CheckNotGit(typed, ""); err != nil {
		return nil, err
	}
	if c.isKnownSite(typed) {
		if other, err := c.openSite(ctx, typed); !errors.Is(err, site.ErrAbsent) {
			return other, err
		}
	}
	way, err := c.transportFor(ctx, typed)
	if err != nil {
		return nil, err
	}

	client, err := c.open(ctx, way, c.extraDialer(typed))
	if err != nil {
		_ = os.Remove(c.spoolFolder())
		err = errors.Join(err, way.Close())
		if errors.Is(err, tunnel.ErrIntercepted) {
			return c.openOtherServer(ctx, typed, err)
		}
		return nil, err
	}
	return &daemonRemote{Client: client, transport: way, user: c.user, spool: c.spoolFolder(), path: c.repository}, nil
}

// open connects to a repository over a transport.
func (c *connector) open(ctx context.Context, to transport, extra transfer.Dialer) (*transfer.Client, error) {
	if err := os.MkdirAll(c.spoolFolder(), 0o777); err != nil {
		return nil, err
	}
	spool, err := SpoolFiles(c.spoolFolder(), c.keys)
	if err != nil {
		return nil, err
	}
	signer, err := c.keys.Load(ctx, c.user.Identity)
	if web, ok := to.(webTransport); ok && web.token != "" { // a push is signed by whoever has signed in
		signer, err = key.OfToken(web.token)
	}
	if err != nil && !errors.Is(err, key.ErrNoKey) {
		return nil, err
	}
	first, name, err := to.open(ctx, transfer.Protocol)
	if err != nil {
		return nil, err
	}

	dial := func(ctx context.Context) (s transfer.Stream, err error) {
		if first != nil {
			s, first = first, nil
			return s, nil
		}
		s, _, err = to.open(ctx, transfer.Protocol)
		return s, err
	}
	client, err := transfer.Open(ctx, dial, name, transfer.ClientOptions{
		Spool:     spool,
		Signer:    signer,
		ExtraDial: extra,
		Progress:  func(objects, _ uint64) { c.reportProgress("receiving", objects) },
		Sent:      func(objects uint64) { c.reportProgress("sending", objects) },
	})
	if first != nil { // Open rejected the name without using the stream
		first.Close()
	}
	return client, err
}

// extraDialer returns a dialer that makes a transport for each stream, since the streams of one transport
// share a connection.
func (c *connector) extraDialer(typed string) transfer.Dialer {
	return func(ctx context.Context) (transfer.Stream, error) {
		s, _, err := c.openSole(ctx, typed, transfer.Protocol)
		return s, err
	}
}

// openSole opens a stream on a transport of its own, and returns it with the repository's name at the daemon.
func (c *connector) openSole(ctx context.Context, address, protocol string) (transfer.Stream, string, error) {
	way, err := c.transportFor(ctx, address)
	if err != nil {
		return nil, "", err
	}

	s, name, err := way.open(ctx, protocol)
	if err != nil {
		return nil, "", errors.Join(err, way.Close())
	}
	return soleStream{s, sync.OnceValue(way.Close)}, name, nil
}

// soleStream is the only stream of a transport. Closing it closes the transport.
type soleStream struct {
	transfer.Stream
	closeTransport func() error
}

// Close implements transfer.Stream.
func (s soleStream) Close() error { return errors.Join(s.Stream.Close(), s.closeTransport()) }

func (c *connector) reportProgress(phase string, objects uint64) {
	if c.user.Progress != nil {
		c.user.Progress(repo.Progress{Phase: phase, Done: objects})
	}
}

func (c *connector) spoolFolder() string { return filepath.Join(c.repository, repo.SpoolFolder) }

// daemonRemote is a repository that a daemon serves.
type daemonRemote struct {
	*transfer.Client
	transport transport
	user      User
	spool     string
	path      string // of the local repository's folder
}

// Merge implements repo.Remote. A clone that has lost its token sends nothing: the host would leave out the
// commits of an ended token, and the clone could not merge the result.
func (d *daemonRemote) Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	if err := d.user.CheckToken(d.path); err != nil {
		return repo.RemoteMergeResult{}, err
	}
	return d.Client.Merge(ctx, from, req)
}

// Close implements repo.Remote.
func (d *daemonRemote) Close() error {
	sent := d.Traffic()
	err := d.Client.Close()
	_ = os.Remove(d.spool) // fails if an interrupted transfer has left files to resume from
	if d.user.Detail != nil {
		d.user.Detail(fmt.Sprintf("%d bytes sent, %d bytes received", sent.Sent, sent.Received))
	}
	return errors.Join(err, d.transport.Close())
}
