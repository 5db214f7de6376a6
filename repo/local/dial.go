package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
)

// connector connects one repository with others that daemons serve.
type connector struct {
	user       User
	repository string // folder
	keys       *key.Keyring
}

// dial opens a repository that a daemon serves. The program's network is started here, so
// that commands that stay on this machine do without.
func (c *connector) dial(ctx context.Context, typed string) (repo.Remote, error) {
	if strings.HasPrefix(typed, backend.StoreScheme) {
		return c.openStore(typed)
	}
	way, err := c.transportFor(ctx, typed)
	if err != nil {
		return nil, err
	}

	client, err := c.open(ctx, way, c.extraDialer(typed))
	if err != nil {
		_ = os.Remove(c.spoolFolder())
		return nil, errors.Join(err, way.Close())
	}
	return &daemonRemote{Client: client, way: way, user: c.user, spool: c.spoolFolder()}, nil
}

// openStore opens a repository in an object store. Its cache is in the user's home, for all who fetch from
// it.
func (c *connector) openStore(typed string) (repo.Remote, error) {
	at, err := bucket.ParseAddress(typed)
	if err != nil {
		return nil, err
	}
	cache := backend.CachePath(filepath.Join(c.user.Home, storesFolder), at)
	if err := os.MkdirAll(cache, 0o700); err != nil {
		return nil, err
	}
	files := backend.OpenBucket(at, cache, c.user.Detail)
	other := c.user
	other.Progress = nil // which is about this repository
	r, err := repo.Open(files, other.options(cache))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", typed, errors.Join(err, files.Close()))
	}
	return repo.AsRemote(r), nil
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
	if err != nil && !errors.Is(err, key.ErrNoKey) {
		return nil, err
	}
	first, name, err := to.open(ctx, transfer.Protocol)
	if err != nil {
		return nil, err
	}

	dial := func(ctx context.Context) (s transfer.Stream, err error) {
		if s, first = first, nil; s == nil {
			s, _, err = to.open(ctx, transfer.Protocol)
		}
		return s, err
	}
	client, err := transfer.Open(ctx, dial, name, transfer.ClientOptions{
		Spool:     spool,
		Signer:    signer,
		ExtraDial: extra,
		Progress:  func(objects, _ uint64) { c.reportProgress("receiving", objects) },
		Sent:      func(objects uint64) { c.reportProgress("sending", objects) },
	})
	if first != nil { // the name was refused before anything was said
		first.Close()
	}
	return client, err
}

// extraDialer returns a dialer that makes a transport for each stream, since the streams of one transport
// share a connection.
func (c *connector) extraDialer(typed string) transfer.Dialer {
	return func(ctx context.Context) (transfer.Stream, error) {
		way, err := c.transportFor(ctx, typed)
		if err != nil {
			return nil, err
		}
		s, _, err := way.open(ctx, transfer.Protocol)
		if err != nil {
			return nil, errors.Join(err, way.Close())
		}
		return soleStream{s, sync.OnceValue(way.Close)}, nil
	}
}

// soleStream is the only stream of a transport, which ends with it.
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
	way   transport
	user  User
	spool string
}

// Close implements repo.Remote.
func (d *daemonRemote) Close() error {
	sent := d.Traffic()
	err := d.Client.Close()
	_ = os.Remove(d.spool) // which keeps what a transfer that was cut has left
	if d.user.Detail != nil {
		d.user.Detail(fmt.Sprintf("%d bytes sent, %d bytes received", sent.Sent, sent.Received))
	}
	return errors.Join(err, d.way.Close())
}
