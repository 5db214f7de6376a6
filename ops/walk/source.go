package walk

import (
	"context"

	"aergo/ops/exchange"
	"aergo/repo/object"
)

// sourceReader reads a Source as a store.
type sourceReader struct{ exchange.Source }

// Has implements store.Reader. It gets the object to find out.
func (s sourceReader) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := s.Get(ctx, h)
	return err == nil, err
}
