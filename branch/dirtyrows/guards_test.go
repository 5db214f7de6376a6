package dirtyrows

import (
	"errors"
	"testing"

	"aergo/internal/test/memstore"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// A scan that cannot read the tree must fail, and must not yield the changed rows as if they came next.
func TestScansStopAtAMissingNode(t *testing.T) {
	own := []Entry{{Key: []byte("b"), Row: Row{Exists: true}}}
	err := Scan(t.Context(), own, state.New(memstore.New(), object.Hash{1}), nil, func(k, _ []byte) (bool, error) {
		t.Errorf("the scan yields row %q", k)
		return false, nil
	})
	if !errors.Is(err, store.ErrNotFound) {
		t.Errorf("error is %v, want %v", err, store.ErrNotFound)
	}
}
