package hold_test

import (
	"errors"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
)

// These tests are of the edition's rule, which validators apply whatever the policy.

func holdOf(fate object.Fate, txs ...cellmerge.Tx) []object.Hold {
	return []object.Hold{{HoldCause: object.HoldCause{Fate: fate, Reason: object.ReasonHeld, Words: "later"}, Items: selectAll(txs...)}}
}

func (w *world) wantBalances(person int, want ...int64) {
	w.t.Helper()
	rows := w.Rows(person)
	got := []int64{rows["account/a"]["n"], rows["account/b"]["n"], rows["account/c"]["n"], rows["account/d"]["n"]}
	if !slices.Equal(got, want) {
		w.t.Errorf("the balances are %v, want %v", got, want)
	}
}

func (w *world) wantWaiting(person int, want ...[]cellmerge.Tx) {
	w.t.Helper()
	if got := w.waiting(person); !slices.EqualFunc(got, want, slices.Equal) {
		w.t.Errorf("the groups %x wait, want %x", got, want)
	}
}

func groupOf(txs ...cellmerge.Tx) []cellmerge.Tx { return txs }

func TestValidatorsDoNotAskWhySomethingIsHeld(t *testing.T) {
	w := newWorld(t, editions.Latest, accounts())
	shared := w.commit(0, transfer("c", 90, "d", 110))
	w.heads[1] = w.heads[0]
	ours, theirs := w.commit(0, put("account/a", "n", 1)), w.commit(1, put("account/b", "n", 2))
	restore := w.save(0)
	for tx, want := range map[cellmerge.Tx][]int64{shared: {1, 2, 100, 100}, ours: {100, 2, 90, 110}, theirs: {1, 100, 90, 110}} {
		must.Do(t, w.runUnchecked(0, object.Order{Source: w.heads[1].ID, Holds: holdOf(object.FateWaits, tx)}))
		w.wantBalances(0, want...)
		w.wantWaiting(0, groupOf(tx))

		_, err := w.order(0, object.OrderReplay, tx)
		must.Do(t, err)
		w.wantBalances(0, 1, 2, 90, 110)
		restore()
	}
}

func TestInvalidHoldsAreRefused(t *testing.T) {
	w := newWorld(t, editions.Latest, accounts())
	deposit := w.commit(0, []table.Spec{add("a", 50)})
	w.commit(0, []table.Spec{add("a", -120)})
	theirs, elsewhere := w.commit(1, put("account/b", "n", 2)), w.commit(2, put("account/c", "n", 3))
	noRow := holdOf(object.FateWaits, theirs)
	noRow[0].Row = "\x30wait"
	restore := w.save(0)
	for name, holds := range map[string][]object.Hold{
		"a rule needs it":        holdOf(object.FateWaits, deposit),
		"neither side has it":    holdOf(object.FateWaits, elsewhere),
		"it is beyond its batch": holdOf(object.FateWaits, cellmerge.Tx{Batch: theirs.Batch, Index: 1}),
		"it is named twice":      holdOf(object.FateWaits, theirs, theirs),
		"an incoming one stays":  holdOf(object.FateStays, theirs),
		"its row is in no table": noRow,
	} {
		if err := w.runUnchecked(0, object.Order{Source: w.heads[1].ID, Holds: holds}); !errors.Is(err, branch.FaultOrderHold) {
			t.Errorf("%s: %v", name, err)
		}
		restore()
	}

	last := w.commit(0, put("account/d", "n", 4))
	again := object.Order{Kind: object.OrderReplay, Items: selectAll(deposit), Holds: holdOf(object.FateWaits, last)}
	if err := w.runUnchecked(0, again); !errors.Is(err, branch.FaultNotExcluded) {
		t.Errorf("a replay with holds applies a transaction twice: %v", err)
	}
}

func TestEdition3HasNoHolds(t *testing.T) {
	w := newWorld(t, editions.Edition3, accounts())
	holds := holdOf(object.FateWaits, w.commit(1, put("account/b", "n", 2)))
	if err := w.runUnchecked(0, object.Order{Source: w.heads[1].ID, Holds: holds}); !errors.Is(err, branch.FaultOrderHold) {
		t.Errorf("the block is judged %v", err)
	}
}
