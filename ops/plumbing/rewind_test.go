package plumbing_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

func errorOf[T any](_ T, err error) error { return err }

func hintOf(err error) string {
	var hinted interface{ Hint() string }
	if errors.As(err, &hinted) {
		return hinted.Hint()
	}
	return ""
}

// shop is a clone of the repository hub, with one unpublished commit that decrements a stock of 20 by 2.
type shop struct {
	*repo.Repo
	world *repotest.World
	hub   *repo.Repo
}

const sellTwo = `{"op":"incr","table":"t","key":"stock","fields":{"n":-2}}`

func newShop(t *testing.T) shop {
	w := repotest.NewWorld(t)
	hub := w.Init("hub", "ada")
	repotest.Put(t, hub, "stock", "n", 20)
	s := shop{Repo: w.Clone("hub", "shop", "ada"), world: w, hub: hub}
	repotest.Apply(t, s, sellTwo)
	repotest.Commit(t, s, "Sell two")
	return s
}

// rewrites holds the commands that drop the newest commit, by name.
var rewrites = map[string]func(context.Context, *repo.Repo) error{
	"amend": func(ctx context.Context, r *repo.Repo) error {
		return errorOf(r.Amend(ctx, repo.CommitRequest{Message: "Better"}, false))
	},
	"reset": func(ctx context.Context, r *repo.Repo) error {
		return errorOf(r.Reset(ctx, repo.ResetRequest{To: "HEAD^"}))
	},
	"hard reset": func(ctx context.Context, r *repo.Repo) error {
		return errorOf(r.Reset(ctx, repo.ResetRequest{To: "HEAD^", Hard: true}))
	},
	"undo": func(ctx context.Context, r *repo.Repo) error {
		for e, err := range r.Operations(ctx) {
			if err == nil && e.Verb == "commit" {
				return errorOf(r.UndoMany(ctx, repo.UndoRequest{To: e.N - 1}))
			}
		}
		return errors.New("no commit in the log")
	},
}

func TestPublishedCommitIsNeverDropped(t *testing.T) {
	ctx := t.Context()
	for way, publish := range map[string]func(shop) error{
		"push":  func(s shop) error { return errorOf(s.Push(ctx, repo.PushRequest{})) },
		"clone": func(s shop) error { s.world.Clone("shop", "copy", "ada"); return nil },
		"pull":  func(s shop) error { return errorOf(s.hub.Pull(ctx, repo.PullRequest{Remote: "shop"})) },
		"push to a path": func(s shop) error {
			return errors.Join(errorOf(s.RemoveRemote(ctx, "origin")), errorOf(s.Push(ctx, repo.PushRequest{Remote: "hub"})))
		},
		"push and rename": func(s shop) error {
			return errors.Join(errorOf(s.Push(ctx, repo.PushRequest{})),
				errorOf(s.RemoveRemote(ctx, "origin")), errorOf(s.RenameBranch(ctx, "", "main")))
		},
	} {
		for name, rewrite := range rewrites {
			s := newShop(t)
			head := repotest.Head(t, s)
			must.Do(t, publish(s))

			err := rewrite(ctx, s.Repo)
			if !errors.Is(err, plumbing.ErrPublished) || repotest.Head(t, s) != head {
				t.Errorf("%s after %s: %v", name, way, err)
			}
			if want := "aergo revert " + head.Short(); !strings.HasSuffix(hintOf(err), want) {
				t.Errorf("%s after %s: the hint is %q, want %q", name, way, hintOf(err), want)
			}
		}
	}
}

func TestPrivateCommitCanBeDropped(t *testing.T) {
	for name, rewrite := range rewrites {
		s := newShop(t)
		repotest.Put(t, s.hub, "other", "n", 1)
		must.Do(t, errorOf(s.Fetch(t.Context(), "", "")))
		if err := rewrite(t.Context(), s.Repo); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRefusedPushPublishesNothing(t *testing.T) {
	s := newShop(t)
	repotest.Put(t, s.hub, "price", "n", 1)
	repotest.Put(t, s, "price", "n", 2)
	if _, err := s.Push(t.Context(), repo.PushRequest{Strict: true}); !errors.Is(err, repo.ErrConflict) {
		t.Fatalf("strict push: %v", err)
	}
	must.Do(t, rewrites["amend"](t.Context(), s.Repo))
}

// lossyRemote is a remote that merges a push, but whose response is lost.
type lossyRemote struct{ repo.Remote }

func (l lossyRemote) Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	_, err := l.Remote.Merge(ctx, from, req)
	return repo.RemoteMergeResult{}, errors.Join(err, io.ErrUnexpectedEOF)
}

func (lossyRemote) Close() error { return nil }

func TestPushWithLostAnswerPublishes(t *testing.T) {
	s := newShop(t)
	opts := s.world.Options("ada", "shop")
	opts.Dial = func(context.Context, string) (repo.Remote, error) { return lossyRemote{repo.AsRemote(s.hub)}, nil }
	r, err := s.As(t.Context(), opts)
	must.Do(t, err)
	if _, err := r.Push(t.Context(), repo.PushRequest{Remote: "aergo://hub"}); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Fatalf("push: %v", err)
	}
	if err := rewrites["reset"](t.Context(), r); !errors.Is(err, plumbing.ErrPublished) {
		t.Errorf("reset: %v", err)
	}
}

func TestPushCannotBeUndoneOnEitherSide(t *testing.T) {
	s := newShop(t)
	sale := repotest.Head(t, s)
	must.Do(t, errorOf(s.Push(t.Context(), repo.PushRequest{})))
	if _, err := s.Undo(t.Context()); !errors.Is(err, plumbing.ErrPublished) || !strings.HasSuffix(hintOf(err), sale.Short()) {
		t.Errorf("undo by the sender: %v; hint: %s", err, hintOf(err))
	}

	if _, err := s.hub.Undo(t.Context()); !errors.Is(err, plumbing.ErrPublished) {
		t.Errorf("undo by the receiver: %v", err)
	}
	if err := rewrites["hard reset"](t.Context(), s.hub); !errors.Is(err, plumbing.ErrPublished) {
		t.Errorf("reset by the receiver: %v", err)
	}
	repotest.WantField(t, s.hub, "stock", "n", "18")
}

func TestPullCanBeUndoneButNotReset(t *testing.T) {
	ctx, s := t.Context(), newShop(t)
	other := s.world.Clone("hub", "other", "ada")
	repotest.Put(t, s.hub, "stock", "n", 30)
	must.Do(t, errorOf(other.Pull(ctx, repo.PullRequest{})))
	must.Do(t, errorOf(other.Undo(ctx)))
	repotest.WantField(t, other, "stock", "n", "20")

	must.Do(t, errorOf(other.Undo(ctx)))
	must.Do(t, errorOf(other.RemoveRemote(ctx, "origin")))
	if err := rewrites["reset"](ctx, other); !errors.Is(err, plumbing.ErrPublished) {
		t.Errorf("reset of a block from another repository: %v", err)
	}
}

func TestCommitOfAnotherBranchIsNeverSignedAgain(t *testing.T) {
	ctx := t.Context()
	for way, share := range map[string]func(shop) error{
		"branch": func(s shop) error { return errorOf(s.CreateBranch(ctx, "backup", "")) },
		"tag":    func(s shop) error { return errorOf(s.CreateTag(ctx, "backup", "", "")) },
		"cherry-pick": func(s shop) error {
			return errors.Join(errorOf(s.CheckoutNew(ctx, "backup", "HEAD^")),
				errorOf(s.CherryPick(ctx, "master", "")), errorOf(s.Checkout(ctx, "master")))
		},
	} {
		s := newShop(t)
		must.Do(t, share(s))
		if err := rewrites["reset"](ctx, s.Repo); !errors.Is(err, plumbing.ErrPublished) {
			t.Errorf("reset after %s: %v", way, err)
		}

		for range 2 {
			repotest.Apply(t, s, sellTwo)
			must.Do(t, rewrites["amend"](ctx, s.Repo))
		}
		must.Do(t, errorOf(s.CreateBranch(ctx, "reverse", "backup")))
		must.Do(t, errorOf(s.Merge(ctx, repo.MergeRequest{Source: "master", Into: "reverse"})))
		must.Do(t, errorOf(s.Merge(ctx, repo.MergeRequest{Source: "backup"})))
		for _, name := range []ref.Name{"reverse", "master"} {
			repotest.Checkout(t, s, name)
			repotest.WantField(t, s, "stock", "n", "14")
		}
		repotest.Verify(t, s)
	}

	s := newShop(t)
	must.Do(t, errorOf(s.CreateBranch(ctx, "feature", "")))
	must.Do(t, rewrites["hard reset"](ctx, s.Repo))
}

// TestRewindNoticesLatePublication has a reader publish the head after a rewind has made its first check. The
// rewind must still be refused.
func TestRewindNoticesLatePublication(t *testing.T) {
	ctx, s := t.Context(), newShop(t)
	opts := s.world.Options("ada", "shop")
	clock, offer := opts.Clock, false
	opts.Clock = func() time.Time {
		if offer { // a hard reset reads the clock once, for its log entry
			offer = false
			must.Do(t, errorOf(s.Offer(ctx)))
		}
		return clock()
	}
	r, err := s.As(ctx, opts)
	must.Do(t, err)
	must.Do(t, errorOf(r.Inside().Ledger(ctx)))

	offer = true
	if err := rewrites["hard reset"](ctx, r); !errors.Is(err, plumbing.ErrPublished) {
		t.Errorf("reset: %v", err)
	}
	repotest.WantField(t, s, "stock", "n", "18")
}

func TestPublicationsDoNotPileUp(t *testing.T) {
	s := newShop(t)
	for i := range 5 {
		repotest.Put(t, s, "price", "n", i)
		must.Do(t, errorOf(s.Push(t.Context(), repo.PushRequest{})))
	}
	for _, name := range []string{"hub", "shop"} {
		if files, err := s.world.Paths[name].ReadDir(plumbing.PublishedFolder); err != nil || len(files) != 1 {
			t.Errorf("%s has %d records: %v", name, len(files), err)
		}
	}
}
