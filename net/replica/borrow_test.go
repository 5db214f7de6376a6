package replica

import (
	"context"
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// lendingRemote is a remote whose node lends its turns, as a daemon does.
type lendingRemote struct {
	repo.Remote
	node *Node
}

func (r lendingRemote) Lend(ctx context.Context, name ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error) {
	if !r.node.HasTurns() {
		return repo.SubmitResult{}, ErrNoSeat
	}
	return r.node.Lend(ctx, name, sign)
}

func TestBorrowedTurnSignsItsCommitsInSeries(t *testing.T) {
	onEachEngine(t, func(t *testing.T, engine string) {
		w := newWorldWithEngine(t, engine, 3)
		w.lends = true
		w.startAll()
		m := w.member("d2")
		m.submitFinal("d0", repotest.PutLine("first", 0))
		w.awaitSameHead()
		must.Do(t, m.node.AwaitCurrent(t.Context()))

		const count, add = 8, `{"op":"incr","table":"t","key":"first","fields":{"n":1}}`
		answers := make(chan repo.SubmitResult)
		for range count {
			go func() {
				out, err := m.node.CommitBorrowing(t.Context(), "master", 0, m.signLines("d0", add))
				if err != nil || !out.Held() {
					t.Errorf("a commit ends with %q, %v", out.State, err)
				}
				answers <- out
			}()
		}
		for range count {
			<-answers
		}
		repotest.WantField(t, m.repo, "first", "n", "8")
	})
}

func TestLenderRefusesALateOrForgedBatch(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 2)
		w.startAll()
		m := w.member("d0")
		lend := func(spoil func(*repo.Submission)) (repo.SubmitResult, error) {
			return m.node.Lend(t.Context(), "master", func(object.Hash) ([]repo.Submission, error) {
				on, err := mempool.HeadStateOf(t.Context(), m.repo.Inside(), "master")
				must.Do(t, err)
				b, err := m.signLines("d0", repotest.PutLine("lent", 1))(on)
				spoil(&b.Submission)
				return []repo.Submission{b.Submission}, err
			})
		}

		if _, err := lend(func(*repo.Submission) { w.pass(2 * lendWait) }); !errors.Is(err, errSignedLate) {
			t.Errorf("a late batch: %v", err)
		}
		if out, err := lend(func(s *repo.Submission) { s.Seal[0]++ }); err == nil {
			t.Errorf("a batch with a wrong seal is %q", out.State)
		}
		w.awaitAgreement(1)
		if out, err := lend(func(*repo.Submission) {}); err != nil || !out.Held() {
			t.Errorf("a sound batch is %q, %v", out.State, err)
		}
		w.awaitAgreement(2)
	})
}

// The batch needs the exact state, and a submission waits when the turn begins.
func TestSubmissionsDoNotComeBetweenACommitAndItsState(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 1)
		w.startAll()
		m := w.member("d0")
		m.submit("before")
		out, err := m.node.Commit(t.Context(), "master", 0, m.signLines("d0", repotest.PutLine("locked", 1)))
		if err != nil || !out.Held() {
			t.Errorf("the commit is %q: %s, %v", out.State, out.Refusal, err)
		}
		w.awaitAgreement(3)
	})
}
