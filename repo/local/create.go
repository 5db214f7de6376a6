package local

import (
	"context"
	"errors"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/net/transfer"
	"aergo/repo"
)

// CreateAt asks a daemon to create a repository at address: a clone of from, or an empty repository if from
// is nil. The daemon's identity owns it, and the user administers it.
func CreateAt(ctx context.Context, address string, by User, from *repo.Repo) error {
	if from == nil {
		return CreateFrom(ctx, address, by, nil)
	}
	return CreateFrom(ctx, address, by, repo.AsRemote(from))
}

// CreateFrom is like [CreateAt], but the repository is a clone of a remote, which stays open.
func CreateFrom(ctx context.Context, address string, by User, offered repo.Remote) (err error) {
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

	return transfer.Create(ctx, stream, name, offered, transfer.ClientOptions{
		ExtraDial: c.extraDialer(address),
		Sent:      func(objects uint64) { c.reportProgress("sending", objects) },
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

func manageAt(ctx context.Context, address string, by User, fn func(*transfer.Client) error) (err error) {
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
	first, name, err := way.open(ctx, transfer.Protocol)
	if err != nil {
		return err
	}
	defer first.Close()

	dial := func(context.Context) (transfer.Stream, error) { return first, nil } // the request is never repeated
	client, err := transfer.Open(ctx, dial, name, transfer.ClientOptions{Spool: memfs.New(), Attempts: -1})
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }() // the client has received nothing
	return fn(client)
}
