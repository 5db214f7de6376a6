package statemachine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"aergo/branch"
	"aergo/repo/object"
)

// A delegate raises the number of transactions per turn while its blocks finish in time, and lowers it when
// they do not.
func TestPaceOfTurns(t *testing.T) {
	t.Parallel()
	var p blockSizer
	p.record(1000, time.Hour) // ignored: there is no time limit before the first turn
	for _, step := range []struct {
		transactions uint64
		took         time.Duration
		room         uint64 // expected capacity after the step
	}{
		{10, time.Millisecond, 1024}, // too small a sample to change the capacity
		{600, time.Millisecond, 1536},
		{1000, time.Second, 750},
		{10, time.Second, minTurnTransactions},
		{200, smallBlockSlack * 100 * time.Millisecond, 384}, // small blocks may take longer
		{380, smallBlockSlack*100*time.Millisecond + 1, 285},
		{firstTurnTransactions + 1, 100*time.Millisecond + 1, minTurnTransactions},
	} {
		p.startTurn(100 * time.Millisecond)
		p.record(step.transactions, step.took)
		if room := p.startTurn(100 * time.Millisecond); room != step.room {
			t.Errorf("%+v: room for %d", step, room)
		}
	}
	for range 100 {
		p.record(maxTurnTransactions, 0)
	}
	if p.capacity != maxTurnTransactions {
		t.Errorf("room for %d at most", p.capacity)
	}
}

// A delegate takes its own batches and relayed batches in the order of their arrival.
func TestOrderOfTurns(t *testing.T) {
	t.Parallel()
	batch := func(id byte, own bool) *branch.AcceptedBatch {
		a := &branch.AcceptedBatch{Batch: branch.Batch{ID: object.Hash{id}}}
		if own {
			a.Receipt.PoolReceipt = &object.PoolReceipt{}
		}
		return a
	}
	var got []string
	for _, a := range mergeByArrival([]*branch.AcceptedBatch{batch(1, true), batch(2, true), batch(3, true)},
		[]*branch.AcceptedBatch{batch(7, false), batch(2, false), batch(8, false), batch(3, false)}) {
		got = append(got, fmt.Sprint(a.Batch.ID[0], a.Receipt.PoolReceipt != nil))
	}
	if want := []string{"1 true", "7 false", "2 true", "8 false", "3 true"}; !slices.Equal(got, want) {
		t.Errorf("they are taken as %q, want %q", got, want)
	}
}
