package merges_test

import (
	"fmt"
	"runtime"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state/key"
)

// allocatedBy returns the bytes that fn allocates. Its test must not run in parallel.
func allocatedBy(t *testing.T, fn func() error) uint64 {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	must.Do(t, fn())
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestARowIsExchangedAtItsOwnCostBesideWaitingTransactions(t *testing.T) {
	const few, many = 300, 3000
	var costs [2]uint64
	for i, n := range [...]int{few, many} {
		w := repotest.NewWorld(t)
		write := func(r *repo.Repo, side int) {
			lines := make([]string, n)
			for key := range lines {
				lines[key] = fmt.Sprintf(atomicEdit, key, side)
			}
			repotest.Apply(t, r, lines...)
			repotest.Commit(t, r, "Write")
		}
		home := w.Init("home", "ada")
		write(home, 0)
		clone := w.Clone("home", "clone", "ada")
		write(home, 1)
		write(clone, 2)
		_, err := clone.Push(t.Context(), repo.PushRequest{})
		must.Do(t, err)

		repotest.Put(t, home, "a", "n", 1)
		repotest.Put(t, clone, "b", "n", 1)
		costs[i] = allocatedBy(t, func() error {
			pulled, err := clone.Pull(t.Context(), repo.PullRequest{})
			if err == nil && (pulled.Open != uint64(n) || pulled.FastForward) {
				t.Fatalf("%d of %d wait after the pull, or it is no merge", pulled.Open, n)
			}
			return err
		})
		repotest.Put(t, home, "c", "n", 1)
		costs[i] += allocatedBy(t, func() error {
			_, err := clone.Push(t.Context(), repo.PushRequest{})
			return err
		})
		repotest.WantField(t, home, "b", "n", "1")
	}
	if costs[1] > 2*costs[0] {
		t.Errorf("beside %d a pull and a push allocate %d bytes, and beside %d only %d", many, costs[1], few, costs[0])
	}
}

// Their rows are scanned and the rival's commit is read, but the graph of groups must not take them.
func TestAConflictIsResolvedWithLittleWorkForOtherWaitingTransactions(t *testing.T) {
	const few, many, maxBytesEach = 300, 3000, 16_000
	var costs [2]uint64
	for i, n := range [...]int{few, many} {
		r := withConflicts(t, n, false, loggedEdit)
		costs[i] = allocatedBy(t, func() error {
			done, err := r.Decide(t.Context(), repo.ResolveRequest{Table: "t", Key: "7", Side: object.ModeTheirs})
			if err == nil && (len(done.Done) != 1 || len(done.Suspended) != 1) {
				t.Fatalf("it applies %d changes in place of %d", len(done.Done), len(done.Suspended))
			}
			return err
		})
	}
	if each := (costs[1] - costs[0]) / (many - few); each > maxBytesEach {
		t.Errorf("each other waiting transaction allocates %d bytes", each)
	}
}

// The listing and its trial of a choice must share one scan of the waiting transactions.
func TestAConflictIsListedWithLittleWorkForOtherWaitingTransactions(t *testing.T) {
	const few, many, maxBytesEach = 300, 3000, 13_500
	var costs [2]uint64
	for i, n := range [...]int{few, many} {
		r := withConflicts(t, n, false, loggedEdit)
		req := repo.OpenCellsRequest{Rows: &exchange.RowList{Keys: []exchange.RowKey{{Table: "t", Key: []key.Component{key.Int(7)}}}}}
		req.TriesChoices = true
		isTried := false
		costs[i] = allocatedBy(t, func() error {
			return r.OpenCells(t.Context(), req, func(c repo.OpenCell) error {
				isTried = c.Others[0].IsTried
				return nil
			})
		})
		if !isTried {
			t.Fatal("the choice is not tried")
		}
	}
	if each := (costs[1] - costs[0]) / (many - few); each > maxBytesEach {
		t.Errorf("each other waiting transaction allocates %d bytes", each)
	}
}
