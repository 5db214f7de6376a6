package repo_test

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// Pull and push bring missing transactions, but never overturn a verdict of the target branch, even when the
// source descends from the target.
func TestPullAndPushOverturnNothing(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	own := w.Clone("up", "own", "ada")
	repotest.Put(t, up, "a", "n", 2)
	repotest.Put(t, own, "a", "n", 3)
	pulled, err := own.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	if len(pulled.Excluded) != 1 {
		t.Fatalf("pulled %+v", pulled)
	}
	// The head of own descends from the head of up, but has excluded up's edit.
	strict, err := own.Push(ctx, repo.PushRequest{Strict: true})
	if !errors.Is(err, repo.ErrConflict) || len(strict.Excluded) != 1 {
		t.Errorf("strict push: %+v, %v", strict, err)
	}
	other := w.Clone("own", "other", "ada")
	pushed, err := own.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	if pushed.FastForward || len(pushed.Excluded) != 1 || pushed.Applied != 0 {
		t.Errorf("pushed %+v", pushed)
	}
	repotest.WantField(t, up, "a", "n", "2")
	// The clone other is where own was before the push. It has every transaction, so each pull leaves its
	// verdicts unchanged and reports the one on which up disagrees.
	must.Do(t, other.AddRemote(ctx, "up", "up"))
	before := repotest.Head(t, other)
	for range 2 {
		pulled, err = other.Pull(ctx, repo.PullRequest{Remote: "up"})
		must.Do(t, err)
		if !pulled.UpToDate || len(pulled.Overruled) != 1 || pulled.Overruled[0].Reason != object.ReasonFieldChanged ||
			repotest.Head(t, other) != before {
			t.Errorf("pulled %+v", pulled)
		}
	}
	if _, err = other.Pull(ctx, repo.PullRequest{Remote: "up", Strict: true}); !errors.Is(err, repo.ErrConflict) {
		t.Errorf("strict pull: %v", err)
	}
	again, err := other.Push(ctx, repo.PushRequest{Remote: "up"})
	must.Do(t, err)
	if !again.UpToDate || len(again.Overruled) != 1 || again.LocalMoved || repotest.Head(t, other) != before {
		t.Errorf("pushed %+v", again)
	}
	repotest.WantField(t, other, "a", "n", "3")
	repotest.Put(t, up, "b", "n", 4)
	pulled, err = other.Pull(ctx, repo.PullRequest{Remote: "up"})
	must.Do(t, err)
	if pulled.FastForward || pulled.Applied != 1 || len(pulled.Overruled) != 1 {
		t.Errorf("pulled %+v", pulled)
	}
	repotest.WantField(t, other, "a", "n", "3")
	repotest.WantField(t, other, "b", "n", "4")
	repotest.Sound(t, up)
	repotest.Sound(t, own)
	repotest.Sound(t, other)
}
