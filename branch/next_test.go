package branch

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
)

// clockRuntime can make each transaction read its block's time and identity and return them as its result,
// which puts them into the receipts.
type clockRuntime struct {
	Runtime
	deadlineMillis uint64 // the last time at which transactions apply
	readsTime      bool
	runs           atomic.Int64
}

func (c *clockRuntime) Run(tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	c.runs.Add(1)
	if err := c.Runtime.Run(tx, dict, view, m, out); err != nil || !c.readsTime {
		return err
	}

	out.Timed, out.Result = true, answerIn(view.Block())
	if view.Block().TimeMillis > c.deadlineMillis {
		out.Exclude(object.Exclusion{Reason: object.ReasonContract, Found: []byte("too late")})
	}
	return nil
}

func answerIn(b execution.Block) []byte { return object.AppendText(nil, fmt.Sprint(b)) }

// newClockedLedger returns a ledger of the newest edition, its runtime, and a pending batch with one
// transaction that was executed at the ledger's current time.
func newClockedLedger(t *testing.T, asks bool) (*testLedger, *clockRuntime, *PendingBatch) {
	b := newTestLedger(t, 2)
	c := &clockRuntime{Runtime: b.Runtime, deadlineMillis: math.MaxUint64, readsTime: asks}
	b.Edition, b.Runtime = Edition, c

	p := NewPendingBatch(b.root)
	b.SetTime(p, b.tick())
	b.addTransactions(p, NewOverlay(t.Context(), c, b.State(b.root)).WithBlock(p.Next(b.root)), put("a", num("n", 1)))
	b.write(func(w store.Writer) { must.Do(t, b.Materialise(t.Context(), w, p, b.root)) })
	return b, c, p
}

func (b *testLedger) commitAt(p *PendingBatch, head Block, now uint64) (block Block, err error) {
	b.write(func(w store.Writer) {
		block, _, err = b.Commit(b.t.Context(), w, p, CommitRequest{Branch: b.branch, Head: head, Author: b.ada, Sealer: b.ada, Now: now})
	})
	return block, err
}

// Producing, validating and tracing a block must all show its transactions the values in the block's header.
func TestTransactionsSeeTheirBlock(t *testing.T) {
	for name, clock := range map[string]struct{ moved, want int64 }{
		"later": {60_000, 60_000}, "at once": {0, 0}, "set back a little": {-5000, 0},
	} {
		b, _, p := newClockedLedger(t, true)
		block, err := b.commitAt(p, b.root, uint64(int64(p.TimeMillis)+clock.moved))
		must.Do(t, err)
		must.Do(t, b.Validate(t.Context(), block))
		if moved := int64(block.TimeMillis - p.TimeMillis); moved != clock.want {
			t.Errorf("%s: the block is %d ms later than the pool", name, moved)
		}

		var got []byte
		must.Do(t, b.Trace(t.Context(), block, func(tr TxTrace) error { got = tr.Output.Answer; return nil }))
		if want := answerIn(execution.Block{
			Height: 1, TimeMillis: block.TimeMillis, Parent: b.root.ID, Lineage: block.Lineage,
		}); !bytes.Equal(got, want) {
			t.Errorf("%s: it has seen %q, not %q", name, got, want)
		}
	}
}

func TestCommitRerunsCallsAffectedByTime(t *testing.T) {
	for name, test := range map[string]struct {
		asks  bool
		moved int64
		runs  int64
	}{
		"asks, later": {true, 1, 1}, "asks, at once": {true, 0, 0}, "does not ask": {false, 60_000, 0}, "clock set far back": {false, -60_000, 1},
	} {
		b, c, p := newClockedLedger(t, test.asks)
		c.runs.Store(0)
		_, err := b.commitAt(p, b.root, uint64(int64(p.TimeMillis)+test.moved))
		if err != nil || c.runs.Load() != test.runs {
			t.Errorf("%s: it runs %d times: %v", name, c.runs.Load(), err)
		}
	}
}

func TestACallWhoseTimeIsOverStaysPending(t *testing.T) {
	b, c, p := newClockedLedger(t, true)
	c.deadlineMillis = p.TimeMillis + 1000

	_, err := b.commitAt(p, b.root, c.deadlineMillis+1)
	var refused *ExcludedError
	if !errors.As(err, &refused) || !strings.Contains(err.Error(), "change 1 was refused: too late") || refused.Hint() == "" {
		t.Fatalf("committed too late: %v", err)
	}
	if _, err := b.PendingState(t.Context(), p, b.root); err != nil {
		t.Errorf("what is pending cannot be read any more: %v", err)
	}
	if _, err := b.commitAt(p, b.root, c.deadlineMillis); err != nil {
		t.Errorf("committed in time: %v", err)
	}
}

// A head with a time in the future pushes the time of the next block ahead. Ordinary edits can still be
// committed, but a call that reads the time is refused.
func TestNoCallSeesATimeThatHasNotCome(t *testing.T) {
	const year = 365 * 24 * 3600 * 1000

	for _, asks := range []bool{true, false} {
		b, _, p := newClockedLedger(t, asks)
		ahead, err := b.commitAt(NewPendingBatch(b.root), b.root, b.timeMillis+year)
		must.Do(t, err)
		if _, err := b.commitAt(p, ahead, b.tick()); errors.Is(err, ErrAhead) != asks || err != nil && !asks {
			t.Errorf("asks %v: %v", asks, err)
		}
	}
}

func TestRehearsalsSayWhetherTheTimeCounts(t *testing.T) {
	for _, asks := range []bool{true, false} {
		b, c, p := newClockedLedger(t, asks)
		a := b.readAccepted(b.signPending(b.ada, b.root, p, nil))
		c.deadlineMillis = b.tick()

		re := b.Rehearse(t.Context(), b.branch, b.root)
		_, excluded, err := re.Run(a.Batch, a.Chunks, []object.Run{{Count: 1}}, c.deadlineMillis+1)
		if err != nil || re.IsTimed() != asks || len(excluded) > 0 != asks {
			t.Errorf("asks %v: timed %v, excluded %v, %v", asks, re.IsTimed(), excluded, err)
		}
	}
}

func TestTenSecondsAheadIsTheBound(t *testing.T) {
	const now = 1_767_323_045_000

	for millis, want := range map[uint64]string{
		0: "", now + 10_000: "", now + 10_001: "11 seconds ahead", now + 7_200_000: "2 hours ahead", math.MaxUint64: "showed 9999-12-31",
	} {
		err := CheckTime(Block{Header: &object.Header{TimeMillis: millis}}, now)
		if want == "" && err != nil || want != "" && (!errors.Is(err, ErrAhead) || !strings.Contains(err.Error(), want)) {
			t.Errorf("at %d: %v", millis, err)
		}
	}
}
