package object_test

import (
	"testing"

	"aergo/repo/object"
)

func TestRevertMarkRoundTripsUnlessTruncatedOrOnACall(t *testing.T) {
	for _, restores := range []bool{false, true} {
		want := object.Revert{Original: object.Original{MarkHeight: 300, Batch: object.Hash{1}, Index: 7}, Restores: restores}
		tx := object.Transaction{Extensions: []object.Extension{want.Extension()}}
		if got, ok := tx.Revert(); !ok || got != want {
			t.Errorf("got %v, %t, want %v", got, ok, want)
		}

		call := object.Transaction{Kind: object.TransactionCall, Extensions: tx.Extensions}
		if _, ok := call.Revert(); ok {
			t.Error("a call is a revert")
		}
		data := tx.Extensions[0].Data
		for n := range data {
			tx.Extensions[0].Data = data[:n]
			if _, ok := tx.Revert(); ok {
				t.Errorf("the first %d bytes of a mark are a mark", n)
			}
		}
	}
}
