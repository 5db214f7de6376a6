package api_test

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// An erased value is also removed from the records of open conflicts and hidden rows, in every state and
// every clone.
func TestEraseCoversConflictsAndHiddenRows(t *testing.T) {
	t.Parallel()
	const deletion, edit = `{"op":"del","table":"t","key":"x"}`, `{"op":"put","table":"t","key":"x","fields":{"n":2}}`
	both := func(a, b string) string { return `{"tx":[` + a + `,` + b + `]}` }
	for _, c := range []struct {
		name, first, ours, theirs string
		left                      int // transactions still listed as conflicts after the erasure
	}{
		{"listed", "hello", noteLine("x", "call back"), noteLine("x", secret), 1},
		{"all of a cell", "hello", noteLine("x", secret+" too"), noteLine("x", secret), 0},
		{"written to a hidden row", "hello", deletion, noteLine("x", secret), 1},
		{"older than a hidden row", secret, deletion, edit, 1},
		{"waiting", "hello", noteLine("x", "call back"), both(noteLine("x", secret), noteLine("y", "with it")), 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, ctx := repotest.NewWorld(t), t.Context()
			a := w.Init("a", "ada")
			commit := func(line string) {
				repotest.Apply(t, a, line)
				repotest.Commit(t, a, "c")
			}
			merge := func(r *repo.Repo, source string) {
				_, err := r.Merge(ctx, repo.MergeRequest{Source: source})
				must.Do(t, err)
			}
			commit(noteLine("x", c.first))
			repotest.CheckoutNew(t, a, "feature")
			commit(c.theirs)
			repotest.Checkout(t, a, "master")
			commit(c.ours)
			merge(a, "feature")
			commit(noteLine("z", "later"))
			repotest.Checkout(t, a, "feature")
			commit(noteLine("w", "beside it"))
			merge(a, "master")
			repotest.Checkout(t, a, "master")
			if c.left == 0 {
				commit(noteLine("x", "call back"))
			}
			w.Clone("a", "before", "bob")
			w.CloneOf("shallow before", "bob", repo.CloneRequest{From: "a", Depth: 1})

			eraseSecret(t, a)
			w.Clone("a", "after", "bob")
			w.CloneOf("shallow after", "bob", repo.CloneRequest{From: "a", Depth: 1})
			commit(noteLine("z", "after it"))
			merge(a, "feature")
			for _, path := range []string{"a", "after", "shallow after", "before", "shallow before"} {
				fs := w.Paths[path]
				r, err := repo.Open(fs, w.Options(map[bool]string{true: "ada", false: "bob"}[path == "a"], path))
				must.Do(t, err)
				if path != "a" {
					_, err = r.Pull(ctx, repo.PullRequest{})
					must.Do(t, err)
				}
				repotest.Sound(t, r)
				if path == "a" || path == "before" {
					left := 0
					must.Do(t, r.Excluded(ctx, "", func(x repo.Exclusion) error {
						if !x.Decided {
							left++
						}
						return nil
					}))
					if left != c.left {
						t.Errorf("%s: %d transactions are left open", path, left)
					}
				}
				must.Do(t, r.Close())
				if in := repotest.Holders(t, fs, secret); len(in) > 0 {
					t.Errorf("%s: it is in %v", path, in)
				}
			}
		})
	}
}

// An erasure that arrives with a push takes effect before the push is merged, although the receiver's head
// still lists the value in a conflict.
func TestErasureComesWithAPush(t *testing.T) {
	t.Parallel()
	w, ctx := repotest.NewWorld(t), t.Context()
	hub := w.Init("hub", "ada")
	commit := func(r *repo.Repo, line string) {
		repotest.Apply(t, r, line)
		repotest.Commit(t, r, "c")
	}
	commit(hub, noteLine("x", "hello"))
	mine := w.Clone("hub", "mine", "ada")
	commit(hub, noteLine("x", "call back"))
	commit(mine, noteLine("x", secret))
	_, err := mine.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	_, err = mine.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	other := w.Clone("hub", "other", "ada")
	commit(hub, noteLine("y", "at the hub"))
	eraseSecret(t, other)
	commit(other, noteLine("z", "after it"))
	_, err = other.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	for path, r := range map[string]*repo.Repo{"hub": hub, "mine": mine, "other": other} {
		if r != hub {
			_, err = r.Pull(ctx, repo.PullRequest{})
			must.Do(t, err)
		}
		repotest.Sound(t, r)
		if in := repotest.Holders(t, w.Paths[path], secret); len(in) > 0 {
			t.Errorf("%s: it is in %v", path, in)
		}
	}
}
