package links

import (
	"context"

	"aergo/table"
)

// Edit is Submit for transactions that change tables.
func (c *Client) Edit(ctx context.Context, message string, transactions [][]table.Spec) error {
	return c.submitAfter(ctx, message, transactions, nil)
}
