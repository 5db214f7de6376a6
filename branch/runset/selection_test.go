package runset

import (
	"slices"
	"testing"

	"aergo/repo/object"
)

func TestSelectionsJoinNeighboursAndKeepOrderOnRemoval(t *testing.T) {
	a, b := object.Hash{1}, object.Hash{2}
	item := func(batch object.Hash, first, count uint64) object.Selection {
		return object.Selection{Batch: batch, First: first, Count: count}
	}

	var items []object.Selection
	for _, s := range []object.Selection{item(a, 5, 1), item(a, 6, 2), item(b, 8, 1), item(a, 0, 2)} {
		items = Extend(items, s)
	}
	if want := []object.Selection{item(a, 5, 3), item(b, 8, 1), item(a, 0, 2)}; !slices.Equal(items, want) {
		t.Errorf("only neighbours of one batch are joined: %v", items)
	}

	for index, want := range []bool{true, true, false, false, false, true, true, true, false} {
		if Has(ByBatch(items)[a], uint64(index)) != want {
			t.Errorf("transaction %d is selected: %v", index, !want)
		}
	}

	rest := Without(items, []object.Selection{item(a, 6, 1), item(a, 8, 1), item(a, 0, 2)})
	if want := []object.Selection{item(a, 5, 1), item(a, 7, 1), item(b, 8, 1)}; !slices.Equal(rest, want) {
		t.Errorf("what is left keeps its order: %v", rest)
	}
}

func TestWithoutSortsTheOthersOnce(t *testing.T) {
	const n = 500
	var items, others []object.Selection
	for i := range uint64(n) {
		first := (n - i) * 4
		items, others = append(items, object.Selection{First: first, Count: 2}), append(others, object.Selection{First: first, Count: 1})
	}
	var rest []object.Selection
	allocations := testing.AllocsPerRun(1, func() { rest = Without(items, others) })
	if left := SetOf(rest); len(rest) != n || !left.Has(object.Hash{}, 5) || left.Has(object.Hash{}, 4) || allocations > 3*n {
		t.Errorf("%d of %d are left, with %v allocations", len(rest), n, allocations)
	}
}
