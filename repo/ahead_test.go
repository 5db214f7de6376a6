package repo_test

import (
	"errors"
	"testing"
	"time"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/stored"
	"aergo/repo"
)

// frozenClockWorld returns a World, and a pointer to the time that its clock reports. The clock moves only
// when the caller changes that time.
func frozenClockWorld(t *testing.T) (*repotest.World, *time.Time) {
	w, now := repotest.NewWorld(t), time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	w.Opts.Clock = func() time.Time { return now }
	return w, &now
}

// TestBlocksFromTheFutureStayOut checks that fetch, pull, push and merge all refuse a block whose time is too
// far ahead of the clock, and accept it once the clock has caught up.
func TestBlocksFromTheFutureStayOut(t *testing.T) {
	ctx := t.Context()
	w, now := frozenClockWorld(t)
	r := w.Init("a", "ada")
	repotest.Put(t, r, "first", "n", 1)
	c := w.Clone("a", "c", "ada")
	_, err := c.CreateBranch(ctx, "behind", "")
	must.Do(t, err)

	*now = now.Add(time.Hour)
	repotest.Put(t, c, "later", "n", 2)
	*now = now.Add(-branch.MaxAhead - time.Millisecond)

	ways := map[string]func() error{
		"fetch":             func() error { _, err := r.Fetch(ctx, "c", ""); return err },
		"pull":              func() error { _, err := r.Pull(ctx, repo.PullRequest{Remote: "c"}); return err },
		"push":              func() error { _, err := c.Push(ctx, repo.PushRequest{}); return err },
		"push a new branch": func() error { _, err := c.Push(ctx, repo.PushRequest{Branch: "new"}); return err },
		"merge":             func() error { _, err := c.Merge(ctx, repo.MergeRequest{Source: "master", Into: "behind"}); return err },
	}
	before := repotest.Head(t, r)
	for way, try := range ways {
		if err := try(); !errors.Is(err, repo.ErrAhead) || repotest.Head(t, r) != before {
			t.Errorf("%s: %v", way, err)
		}
	}

	if _, _, err := w.TryClone("d", "ada", repo.CloneRequest{From: "c"}); !errors.Is(err, repo.ErrAhead) {
		t.Errorf("clone: %v", err)
	}

	// A repository that already has the block can still verify and pull.
	_, err = c.Verify(ctx, repo.VerifyRequest{All: true})
	must.Do(t, err)
	_, err = c.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)

	*now = now.Add(time.Millisecond)
	for way, try := range ways {
		if err := try(); err != nil {
			t.Errorf("%s, ten seconds before: %v", way, err)
		}
	}
}

// Clone checks block times only in editions with BlockTime, so that older histories can still be cloned.
func TestOldBlocksFromTheFutureAreCloned(t *testing.T) {
	w, now := frozenClockWorld(t)
	*now = now.AddDate(-1, 0, 0)
	w.Open("old", "ada", stored.Edition1.Folder(t))
	repotest.Verify(t, w.Clone("old", "clone", "ada"))
}

// TestWorkOfAWrongClockIsPicked checks that a change can be cherry-picked out of a history dated in the
// future, and pushed. The block that the change was written on is transferred with it, but still cannot be
// pushed as the head of a branch.
func TestWorkOfAWrongClockIsPicked(t *testing.T) {
	ctx := t.Context()
	w, now := frozenClockWorld(t)
	w.Init("a", "ada")
	c := w.Clone("a", "c", "ada")
	_, err := c.CreateBranch(ctx, "right", "")
	must.Do(t, err)

	*now = now.Add(time.Hour)
	repotest.Put(t, c, "first", "n", 1)
	_, err = c.CreateBranch(ctx, "marked", "")
	must.Do(t, err)
	repotest.Put(t, c, "second", "n", 2)
	*now = now.Add(-time.Minute)

	_, err = c.Checkout(ctx, "right")
	must.Do(t, err)
	_, err = c.CherryPick(ctx, "master", "")
	must.Do(t, err)
	_, err = c.Push(ctx, repo.PushRequest{})
	must.Do(t, err)

	_, err = c.Checkout(ctx, "marked")
	must.Do(t, err)
	if _, err := c.Push(ctx, repo.PushRequest{}); !errors.Is(err, repo.ErrAhead) {
		t.Errorf("the block that was marked is pushed: %v", err)
	}
}

// TestCallsOfAClientAhead checks that a call signed by a client whose clock is ahead is accepted up to
// branch.MaxAhead, and refused beyond that.
func TestCallsOfAClientAhead(t *testing.T) {
	ctx := t.Context()
	w, now := frozenClockWorld(t)
	r := w.Init("a", "ada")
	_, err := r.SetContract(ctx, "log", []byte(repotest.LogContract))
	must.Do(t, err)
	repotest.Commit(t, r, "log")
	*now = now.Add(time.Hour)

	submit := func(ahead time.Duration) (repo.SubmittedLines, error) {
		opts := w.Options("ada", "a")
		opts.Clock = func() time.Time { return now.Add(ahead) }
		client, err := r.As(ctx, opts)
		must.Do(t, err)
		return client.SubmitLines(ctx, repotest.Lines(`{"call":"log.note","args":["a"]}`), repo.SubmitRequest{Wait: repo.UntilNow})
	}
	if _, err := submit(branch.MaxAhead + time.Millisecond); !errors.Is(err, repo.ErrAhead) {
		t.Errorf("too far ahead: %v", err)
	}
	accepted, err := submit(branch.MaxAhead)
	must.Do(t, err)

	sealed, err := r.Submission(ctx, "master", accepted.Batch, repo.UntilBlock)
	if err != nil || !sealed.Held() || sealed.Changed || len(sealed.Exclusions()) > 0 {
		t.Errorf("a little ahead: %+v, %v", sealed, err)
	}
	_, err = r.Verify(ctx, repo.VerifyRequest{All: true})
	must.Do(t, err)
}
