package local

import (
	"context"
	"errors"

	"aergo/net/transfer"
	"aergo/repo"
)

// CreateAt asks a daemon to create the repository at an address: a clone of a local one, or an empty one if
// from is nil. The daemon's identity owns it, and the user administers it.
func CreateAt(ctx context.Context, address string, by User, from *repo.Repo) (err error) {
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

	var offered repo.Remote
	if from != nil {
		offered = repo.AsRemote(from)
	}
	return transfer.Create(ctx, stream, name, offered, func(objects uint64) { c.reportProgress("sending", objects) })
}
