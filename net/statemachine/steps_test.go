package statemachine_test

import (
	"fmt"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// TestDelegatesKeepToTheLimitOfSteps lowers the step limit while a large batch, which would fill a turn, is
// first in the queue. That batch then fits no block, and must not hold up the batches behind it.
func TestDelegatesKeepToTheLimitOfSteps(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	_, err := r.SetContract(ctx, "bell", []byte("CREATE FUNCTION ring(n INTEGER) AS EMIT rung(n); END;"))
	must.Do(t, err)
	repotest.Apply(t, r, `{"call":"bell.ring","args":[0]}`)
	repotest.Commit(t, r, "A bell")
	one, err := r.Show(ctx, "")
	must.Do(t, err)

	defer machine(r).SuspendSealing()()
	for i, calls := range []int{1100, 1, 1, 1} {
		lines := make([]string, calls)
		for j := range lines {
			lines[j] = fmt.Sprintf(`{"call":"bell.ring","args":[%d]}`, i)
		}
		_, err = r.SubmitLines(ctx, repotest.Lines(lines...), repo.SubmitRequest{Wait: repo.UntilNow})
		must.Do(t, err)
	}
	w.Change(r, directory.Change{Limit: &directory.Limit{Name: directory.BlockSteps, Steps: 2 * one.Steps}},
		founding(directory.Network{SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}, 1))

	at, err := machine(r).Tree(ctx)
	must.Do(t, err)
	sandbox, err := machine(r).Sandbox(ctx, at)
	must.Do(t, err)
	for _, want := range []uint64{2, 1, 0} {
		if n, err := sandbox.SealBatches(ctx, time.Minute); err != nil || n != want {
			t.Fatalf("%d batches are in a block, not %d: %v", n, want, err)
		}
	}
}
