package walk

import (
	"context"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// sourceReader adapts a Source to store.Reader.
type sourceReader struct{ exchange.Source }

// Has implements store.Reader by fetching the object.
func (s sourceReader) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := s.Get(ctx, h)
	return err == nil, plumbing.Ignore(err, store.ErrNotFound)
}
