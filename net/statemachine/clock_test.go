package statemachine_test

import (
	"errors"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// TestDelegatesWaitForTheTime has a client sign a call with a clock that is five seconds ahead of the
// delegate's, so the delegate must wait before it includes the call. A node whose clock is a minute behind
// must refuse the proposal as too early, but accept it once it is final.
func TestDelegatesWaitForTheTime(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, now := repotest.NewWorld(t), time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	w.Opts.Clock = func() time.Time { return now }
	r := w.Init("origin", "ada")
	_, err := r.SetContract(ctx, "log", []byte(repotest.LogContract))
	must.Do(t, err)
	repotest.Commit(t, r, "log")
	w.Change(r, founding(directory.Network{SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}, 1))
	other, _, err := repo.Replicate(ctx, w.Folder(), w.Options("bob", "other"), "origin", 0)
	must.Do(t, err)
	defer other.Close()
	at, err := machine(r).Tree(ctx)
	must.Do(t, err)
	sandbox, err := machine(r).Sandbox(ctx, at)
	must.Do(t, err)
	defer machine(r).SuspendSealing()()

	now = now.Add(time.Hour)
	opts := w.Options("ada", "origin")
	opts.Clock = func() time.Time { return now.Add(5 * time.Second) }
	client, err := r.As(ctx, opts)
	must.Do(t, err)
	for _, line := range []string{`{"call":"log.note","args":["a"]}`, repotest.PutLine("behind the call", 1)} {
		_, err = client.SubmitLines(ctx, repotest.Lines(line), repo.SubmitRequest{Wait: repo.UntilNow})
		must.Do(t, err)
	}
	for _, want := range []uint64{0, 2} {
		if n, err := sandbox.SealBatches(ctx, time.Minute); err != nil || n != want {
			t.Fatalf("at %v %d batches are in a block, not %d: %v", now, n, want, err)
		}
		now = now.Add(5 * time.Second)
	}
	next, err := sandbox.Commit(ctx)
	must.Do(t, err)

	now = now.Add(-time.Minute)
	examiner, err := machine(other).Sandbox(ctx, at)
	must.Do(t, err)
	producer, from := repotest.Key("ada").Public(), repotest.Chain(r).Objects
	if err := examiner.ProcessProposal(ctx, next, producer, from); !errors.Is(err, repo.ErrAhead) || errors.Is(err, directorytree.ErrInvalid) {
		t.Errorf("proposed: %v", err)
	}
	if err := examiner.ProcessFinal(ctx, next, producer, from); err != nil {
		t.Errorf("final: %v", err)
	}
}
