package local

import (
	"context"
	"errors"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/repo"
)

var errDecrypted = problem.New("local.decrypted", "the repository is encrypted, but a host stores it plain unless its operator has turned encryption on")

// CreateFrom asks a daemon to create a repository at address: a clone of offered, which stays open, or an
// empty repository if offered is nil. The daemon's identity owns it, and the user administers it.
func CreateFrom(ctx context.Context, address string, by User, offered repo.Remote) error {
	if offered != nil && !by.Decrypts {
		all, err := offered.Refs(ctx)
		if err != nil {
			return err
		}
		if all.IsEncrypted {
			return errDecrypted
		}
	}
	return withStream(ctx, address, by, func(c *connector, stream transfer.Stream, name string) error {
		return transfer.Create(ctx, stream, name, offered, transfer.ClientOptions{
			ExtraDial: c.extraDialer(address),
			Sent:      func(objects uint64) { c.reportProgress("sending", objects) },
		})
	})
}

// DeleteAt asks a daemon to delete the repository at an address, which the user must administer.
func DeleteAt(ctx context.Context, address string, by User) error {
	return manageAt(ctx, address, by, func(c *transfer.Client) error { return c.DeleteRepository(ctx) })
}

// RenameAt asks a daemon to give the repository at an address another name. The user must administer it, and
// be allowed to create repositories there.
func RenameAt(ctx context.Context, address, name string, by User) error {
	return manageAt(ctx, address, by, func(c *transfer.Client) error { return c.RenameRepository(ctx, name) })
}

func manageAt(ctx context.Context, address string, by User, fn func(*transfer.Client) error) error {
	return withStream(ctx, address, by, func(_ *connector, first transfer.Stream, name string) error {

		dial := func(context.Context) (transfer.Stream, error) { return first, nil } // the request is never repeated
		client, err := transfer.Open(ctx, dial, name, transfer.ClientOptions{Spool: memfs.New(), Attempts: -1})
		if err != nil {
			return err
		}
		defer func() { _ = client.Close() }() // the client has received nothing
		return fn(client)
	})
}

// withStream calls fn with a stream to the daemon at address, and the name of the repository there.
func withStream(ctx context.Context, address string, by User, fn func(*connector, transfer.Stream, string) error) (err error) {
	if by, err = by.withDefaults(); err != nil {
		return err
	}
	if _, err := by.Key(ctx); err != nil {
		return err
	}

	c := &connector{user: by, keys: by.options("").Keys}
	way, err := c.transportFor(ctx, address)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, way.Close()) }()
	stream, name, err := way.open(ctx, transfer.Protocol)
	if err != nil {
		return err
	}
	defer stream.Close()
	return fn(c, stream, name)
}
