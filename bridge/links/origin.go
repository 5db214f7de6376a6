package links

import (
	"context"
	"slices"

	"aergo/repo"
)

// FindOrigin returns the name of a clone's origin remote, or "" if the repository is not a clone. Linked
// ledgers see the origin's blocks, not the clone's. The result is suitable for Client.Remote.
func (c *Client) FindOrigin(ctx context.Context) (string, error) {
	remotes, err := c.API.Remotes(ctx)
	if err != nil || len(remotes) == 0 {
		return "", err
	}
	d, err := c.API.Directory(ctx)
	if err != nil || d.Upstream.IsZero() || d.Network != nil {
		return "", err
	}

	at := slices.IndexFunc(remotes, func(r repo.RemoteInfo) bool { return r.Name == repo.DefaultRemote })
	return string(remotes[max(at, 0)].Name), nil
}
