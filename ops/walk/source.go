package walk

import (
	"context"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// SourceReader adapts a Source to store.Reader.
type SourceReader struct{ exchange.Source }

// Has implements store.Reader by fetching the object.
func (s SourceReader) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := s.Get(ctx, h)
	return err == nil, plumbing.Ignore(err, store.ErrNotFound)
}
