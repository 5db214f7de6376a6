package repo_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

func TestSubmissionsAreAnsweredBeforeTheirBlock(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	first := repotest.Commit(t, r, "first")

	// Both batches are based on the same head, so the second one's change to row a conflicts.
	one, two := repotest.Draft(t, r, "master", repotest.PutLine("a", 2)),
		repotest.Draft(t, r, "master", repotest.PutLine("a", 3), repotest.PutLine("b", 1))
	a, b := repotest.Submit(t, r, one), repotest.Submit(t, r, two)
	if a.Receipt.Base.Block != first.Block || a.Receipt.Position != 0 || !a.Receipt.Previous.IsZero() ||
		b.Receipt.Position != 1 || b.Receipt.Previous != a.Receipt.ID {
		t.Errorf("receipts %+v, %+v", a.Receipt.PoolReceipt, b.Receipt.PoolReceipt)
	}
	if want := []object.Run{{Count: 1, Verdict: object.VerdictExcluded}, {First: 1, Count: 1}}; !slices.Equal(b.Receipt.Runs, want) ||
		len(b.Receipt.Excluded) != 1 || b.Receipt.Excluded[0].Reason != object.ReasonFieldChanged {
		t.Errorf("the second has %+v, %+v", b.Receipt.Runs, b.Receipt.Excluded)
	}
	if got := repotest.Field(t, r, "t", "a", "n"); got != "1" {
		t.Errorf("before the block row a has %s", got)
	}
	if again := repotest.Submit(t, r, two); again.Receipt.ID != b.Receipt.ID {
		t.Error("asked again, another receipt is given")
	}

	sealed, err := r.SealSubmissions(ctx, "master")
	must.Do(t, err)
	if sealed.Batches != 2 || sealed.Changed != 0 || sealed.Refused != 0 || sealed.Height != 2 {
		t.Errorf("sealed %+v", sealed)
	}
	if repotest.Field(t, r, "t", "a", "n") != "2" || repotest.Field(t, r, "t", "b", "n") != "1" {
		t.Error("the block does not hold what was submitted")
	}
	for _, s := range []repo.SubmitResult{a, b} {
		after, err := r.Submission(ctx, "master", s.Batch, repo.UntilNow)
		must.Do(t, err)
		if after.State != repo.SubmissionSealed || after.Changed || after.Block != sealed.Block || after.Receipt.ID != s.Receipt.ID {
			t.Errorf("afterwards %+v", after)
		}
	}
	if after, err := r.Submit(ctx, two); err != nil || after.State != repo.SubmissionSealed || after.Receipt.ID != b.Receipt.ID {
		t.Errorf("submitted again: %+v, %v", after, err)
	}
	if next := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("c", 1))); next.Receipt.Base.Block != sealed.Block ||
		next.Receipt.Position != 0 {
		t.Errorf("the next receipt is %+v", next.Receipt.PoolReceipt)
	}
	if _, err := r.Verify(ctx, repo.VerifyRequest{All: true}); err != nil {
		t.Error(err)
	}
}

func TestMovedBranchChangesOutcomeOfReceipt(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	s := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("a", 2), repotest.PutLine("b", 2)))
	repotest.Apply(t, r, repotest.PutLine("a", 9))
	repotest.Commit(t, r, "in between")

	// The next batch is executed on the new head, after the batch that was already accepted.
	next := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("b", 3)))
	if next.Receipt.Position != 1 || len(next.Receipt.Excluded) != 1 {
		t.Errorf("the next receipt is %+v", next.Receipt.PoolReceipt)
	}
	sealed, err := r.SealSubmissions(ctx, "master")
	must.Do(t, err)
	if sealed.Batches != 2 || sealed.Changed != 1 {
		t.Errorf("sealed %+v", sealed)
	}
	after, err := r.Submission(ctx, "master", s.Batch, repo.UntilBlock)
	must.Do(t, err)
	if !after.Changed || len(after.Excluded) != 1 || after.Excluded[0].Index != 0 || len(after.Receipt.Excluded) != 0 {
		t.Errorf("afterwards %+v", after)
	}
	if repotest.Field(t, r, "t", "a", "n") != "9" || repotest.Field(t, r, "t", "b", "n") != "2" {
		t.Error("wrong rows")
	}
	for index, kept := range []bool{false, true} {
		story, err := r.Why(ctx, fmt.Sprintf("%s.%d", s.Batch, index))
		must.Do(t, err)
		p := story.Fates[0].Promised
		if p == nil || p.Verdict != object.VerdictApplied || p.Receipt != s.Receipt.ID || (story.Fates[0].Verdict == p.Verdict) != kept {
			t.Errorf("of transaction %d is told %+v, promised was %+v", index, story.Fates[0], p)
		}
	}
}

func TestSubmissionsThatMayNotEnterAnyMoreAreRefused(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	expires := repotest.Resign(t, "ada", repotest.Draft(t, r, "master", repotest.PutLine("b", 1)), func(b *object.Batch) { b.Expiry = 2 })
	late, fine := repotest.Submit(t, r, expires), repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("c", 1)))
	repotest.Apply(t, r, repotest.PutLine("a", 2))
	repotest.Commit(t, r, "in between")
	sealed, err := r.SealSubmissions(ctx, "master")
	must.Do(t, err)
	if sealed.Batches != 1 || sealed.Refused != 1 {
		t.Errorf("sealed %+v", sealed)
	}
	after, err := r.Submission(ctx, "master", late.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionRefused || !after.Changed || !strings.Contains(after.Refusal, "expired") {
		t.Errorf("the late one is %+v, %v", after, err)
	}
	after, err = r.Submission(ctx, "master", fine.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionSealed || after.Changed {
		t.Errorf("the other one is %+v, %v", after, err)
	}
	if _, err := r.Submit(ctx, expires); !errors.Is(err, branch.ErrInvalid) {
		t.Errorf("submitted again: %v", err)
	}
}

func TestUndoTakesSubmissionsBack(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	s := repotest.Draft(t, r, "master", repotest.PutLine("b", 1))
	given := repotest.Submit(t, r, s)
	_, err := r.SealSubmissions(ctx, "master")
	must.Do(t, err)
	_, err = r.Undo(ctx)
	must.Do(t, err)
	after, err := r.Submission(ctx, "master", given.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionTakenBack || !after.Changed {
		t.Errorf("after undo it is %+v, %v", after, err)
	}
	if sealed, err := r.SealSubmissions(ctx, "master"); err != nil || sealed.Batches != 0 {
		t.Errorf("sealed %+v, %v", sealed, err)
	}
	repotest.Submit(t, r, s)
	if sealed, err := r.SealSubmissions(ctx, "master"); err != nil || sealed.Batches != 1 || repotest.Field(t, r, "t", "b", "n") != "1" {
		t.Errorf("submitted again, sealed %+v, %v", sealed, err)
	}
}

func TestBranchesWithSubmissionsAreNotDeleted(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	_, err := r.CreateBranch(ctx, "other", "")
	must.Do(t, err)
	s := repotest.Submit(t, r, repotest.Draft(t, r, "other", repotest.PutLine("a", 2)))
	if _, err := r.DeleteBranch(ctx, "other", false); !errors.Is(err, repo.ErrUnmerged) {
		t.Errorf("deleted: %v", err)
	}
	_, err = r.DeleteBranch(ctx, "other", true)
	must.Do(t, err)
	// A new branch with the same name does not inherit the submission.
	_, err = r.CreateBranch(ctx, "other", "")
	must.Do(t, err)
	after, err := r.Submission(ctx, "other", s.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionRefused || after.Refusal != "its branch is gone" {
		t.Errorf("afterwards it is %+v, %v", after, err)
	}
}

// TestPanicReachesCallerOfSubmit checks that a panic while a batch is being accepted reaches the caller of
// Submit, and that the next submission still succeeds.
func TestPanicReachesCallerOfSubmit(t *testing.T) {
	opts, bug := repotest.Options(t), false
	tick := opts.Clock
	opts.Clock = func() time.Time {
		if bug {
			panic("a bug")
		}
		return tick()
	}
	r := repotest.Init(t, faultfs.New(), opts)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	s := repotest.Draft(t, r, "master", repotest.PutLine("a", 2))
	bug = true
	func() {
		defer func() {
			if bug := recover(); bug != "a bug" {
				t.Errorf("recovered %v", bug)
			}
		}()
		_, _ = r.Submit(t.Context(), s)
	}()
	bug = false
	repotest.Submit(t, r, s)
}

func TestFsckReadsInboxes(t *testing.T) {
	fs := faultfs.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("a", 2)))
	clean, err := r.Fsck(t.Context())
	if err != nil || len(clean.Problems) > 0 {
		t.Fatalf("%+v, %v", clean.Problems, err)
	}
	name := repo.InboxesFolder + "/master/00000001"
	data, err := util.ReadFile(fs, name)
	must.Do(t, err)
	must.Do(t, util.WriteFile(fs, name, slices.Concat(data, []byte{0, 0, 0}), 0o644))
	if f, err := r.Fsck(t.Context()); err != nil || len(f.Problems) > 0 || f.TornBytes != clean.TornBytes+3 {
		t.Errorf("with a torn tail: %+v, %v", f, err)
	}
	spoilt := slices.Concat(data, data)
	spoilt[40] ^= 1
	must.Do(t, util.WriteFile(fs, name, spoilt, 0o644))
	if f, err := r.Fsck(t.Context()); err != nil || len(f.Problems) != 1 || f.Problems[0].File != repo.InboxesFolder+"/master" {
		t.Errorf("damaged: %+v, %v", f, err)
	}
}

// TestPendingWorkDoesNotHoldUpSubmissions checks that an accepted batch is sealed even if an uncommitted
// change conflicts with it. The uncommitted change becomes stale.
func TestPendingWorkDoesNotHoldUpSubmissions(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	s := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("a", 2)))
	repotest.Apply(t, r, repotest.PutLine("a", 3))
	after, err := r.Submission(ctx, "master", s.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionSealed || after.Changed {
		t.Fatalf("it is %+v, %v", after, err)
	}
	if _, err := r.Commit(ctx, repo.CommitRequest{}); !errors.Is(err, branch.ErrStale) {
		t.Errorf("what was pending commits: %v", err)
	}
	if _, err := r.Status(ctx); err != nil {
		t.Errorf("status: %v", err)
	}
}

// TestSubmitLinesSeesAcceptedBatches checks that SubmitLines bases its change on the batches that are
// accepted but not sealed yet. Each case has such a batch change the same cell.
func TestSubmitLinesSeesAcceptedBatches(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	for _, c := range []struct {
		waits, n int
		is       error
	}{{2, 3, nil}, {4, 3, nil}, {5, 5, repo.ErrNothing}, {6, 7, nil}} { // in {4, 3}, the head already has the value 3
		waiting := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("a", c.waits)))
		if waiting.State != repo.SubmissionAccepted {
			t.Fatalf("%d: %+v", c.waits, waiting)
		}
		out, err := r.SubmitLines(t.Context(), repotest.Lines(repotest.PutLine("a", c.n)), repo.SubmitRequest{Wait: repo.UntilNow})
		if !errors.Is(err, c.is) || len(out.Exclusions()) != 0 || out.Changed {
			t.Errorf("%d behind %d: %+v, %v", c.n, c.waits, out, err)
		}
		_, err = r.SealSubmissions(t.Context(), "master")
		must.Do(t, err)
		if got := repotest.Field(t, r, "t", "a", "n"); got != fmt.Sprint(c.n) {
			t.Errorf("%d behind %d: it is %s", c.n, c.waits, got)
		}
	}
}

// TestSubmitOnTheNewestBlock commits and immediately submits a batch based on the new block, while other
// goroutines submit continuously.
func TestSubmitOnTheNewestBlock(t *testing.T) {
	r := repotest.New(t)
	repotest.Put(t, r, "a", "n", 0)
	ctx, stop := context.WithCancel(t.Context())
	var busy sync.WaitGroup
	busy.Go(func() { _ = r.KeepSealing(ctx, repo.SealPolicy{Interval: time.Hour, Batches: 1 << 20}) })
	var drafts [2][]repo.Submission
	for who := range drafts {
		for i := range 400 {
			drafts[who] = append(drafts[who], repotest.Draft(t, r, "master", repotest.PutLine(fmt.Sprintf("%d.%d", who, i), i)))
		}
	}
	for _, list := range drafts {
		busy.Go(func() {
			for _, s := range list {
				if _, err := r.Submit(t.Context(), s); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for i := range 20 {
		repotest.Put(t, r, "a", "n", i+1)
		repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("mine", i)))
	}
	stop()
	busy.Wait()
}

func TestKeepSealingSealsAtOnceForLoneWaiter(t *testing.T) {
	r := repotest.New(t)
	repotest.Put(t, r, "a", "n", 0)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	var sealer sync.WaitGroup
	defer sealer.Wait()
	defer stop()

	repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("left", 1)))
	sealed := make(chan error, 4)
	policy := repo.SealPolicy{Interval: time.Hour, Report: func(_ repo.SealedSubmissions, err error) { sealed <- err }}
	sealer.Go(func() { _ = r.KeepSealing(ctx, policy) })
	must.Do(t, <-sealed) // the sealer is running
	for i := range 3 {
		s := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("b", i)))
		_, err := r.Submission(ctx, "master", s.Batch, repo.UntilBlock)
		must.Do(t, err)
	}
}

// TestKeepSealingPutsEachBatchInExactlyOneBlock submits from many goroutines while KeepSealing runs, and
// checks that each batch ends up in exactly one block.
func TestKeepSealingPutsEachBatchInExactlyOneBlock(t *testing.T) {
	const clients, each = 8, 5
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	repotest.Commit(t, r, "first")
	left := repotest.Submit(t, r, repotest.Draft(t, r, "master", repotest.PutLine("left", 1))) // as if left by an earlier process

	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- r.KeepSealing(ctx, repo.SealPolicy{Interval: 1, Batches: 3}) }()
	answers := make(chan error, clients)
	for c := range clients {
		var drafts []repo.Submission
		for i := range each {
			drafts = append(drafts, repotest.Draft(t, r, "master", repotest.PutLine(fmt.Sprintf("%d.%d", c, i), i)))
		}
		go func() {
			for _, s := range drafts {
				out, err := r.Submit(t.Context(), s)
				if err == nil {
					out, err = r.Submission(t.Context(), "master", out.Batch, repo.UntilBlock)
				}
				if err == nil && (out.State != repo.SubmissionSealed || out.Changed) {
					err = fmt.Errorf("became %+v", out)
				}
				if err != nil {
					answers <- err
					return
				}
			}
			answers <- nil
		}()
	}
	for range clients {
		must.Do(t, <-answers)
	}
	stop()
	must.Do(t, <-ended)
	if out, err := r.Submission(t.Context(), "master", left.Batch, repo.UntilNow); err != nil || out.State != repo.SubmissionSealed {
		t.Errorf("what was left is %+v, %v", out, err)
	}
	checkOnce(t, r, clients*each+2)
}

// checkOnce verifies the repository, and checks that the blocks of the checked-out branch hold the given
// number of batches, each only once.
func checkOnce(t *testing.T, r *repo.Repo, batches int) {
	t.Helper()
	held := map[object.Hash]int{}
	must.Do(t, r.Log(t.Context(), "", 0, func(b repo.Block) error {
		for _, batch := range b.Batches {
			held[batch.ID]++
		}
		return nil
	}))
	for id, n := range held {
		if n != 1 {
			t.Errorf("batch %s is in %d blocks", id.Short(), n)
		}
	}
	if len(held) != batches {
		t.Errorf("%d batches are in blocks, not %d", len(held), batches)
	}
	if _, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil {
		t.Error(err)
	}
}
