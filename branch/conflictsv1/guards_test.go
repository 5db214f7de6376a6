package conflictsv1

import (
	"errors"
	"testing"

	"aergo/repo/object"
)

func TestDisputesNameATransaction(t *testing.T) {
	for n, want := range []error{object.ErrMalformed, nil} {
		d := Dispute{Key: []byte("a"), Field: "v", Left: make([]ExcludedTx, n)}
		if _, err := decode(d.encode()); !errors.Is(err, want) {
			t.Errorf("%d transactions: error is %v, want %v", n, err, want)
		}
	}
}
