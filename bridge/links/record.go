package links

import (
	"cmp"
	"context"
	"errors"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
)

// Revision returns the revision that the client reads. The empty revision is the checked-out branch with its
// uncommitted changes.
func (c *Client) Revision() string {
	if c.Pending {
		return ""
	}
	if c.Remote != "" {
		return c.Remote + "/" + string(c.Branch)
	}
	return cmp.Or(string(c.Branch), "HEAD")
}

// Fetch fetches the client's branch from c.Remote, if that is set. If c.Branch is empty, Fetch first sets it
// to the checked-out branch.
func (c *Client) Fetch(ctx context.Context) error {
	if c.Remote == "" {
		return nil
	}
	if c.Branch == "" {
		status, err := c.API.Status(ctx)
		if err != nil {
			return err
		}
		c.Branch = status.Branch
	}
	_, err := c.API.Fetch(ctx, c.Remote, c.Branch)
	return err
}

// Record returns a row of a table of this repository; nil if there is none, or no such table.
func (c *Client) Record(ctx context.Context, name string, key ...lang.Value) (link.Record, error) {
	schema, err := c.API.Schema(ctx, name, c.Revision())
	if err != nil || schema == nil {
		return nil, err
	}

	row, err := c.API.Get(ctx, name, link.KeyOf(key).Plain(), c.Revision())
	if errors.Is(err, repo.ErrNoRow) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return recordOf(name, schema, rowkey.Append(nil, row.Key...), row.Data)
}
