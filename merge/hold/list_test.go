package hold

import (
	"testing"

	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// Transactions are held in the order of their rows, which need not be that of their batch.
func TestManyHoldsInNoOrderFitInAnOrder(t *testing.T) {
	const count = 100_000
	l := newList()
	for _, i := range random.New(t).Perm(count) {
		l.set(cellmerge.Tx{Index: uint64(i)}, entry{HoldCause: object.HoldCause{Fate: object.FateWaits}})
	}
	order := object.Order{Kind: object.OrderMerge, Holds: l.holds()}
	if size := len(order.Encode()); size > object.MaxSizeBytes {
		t.Errorf("the order has %d bytes", size)
	}

	again := newList()
	again.addHolds(order.Holds)
	if len(again.entries) != count {
		t.Errorf("it holds %d transactions, want %d", len(again.entries), count)
	}
}
