package api_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/rewrite"
	"aergo/repo"
)

// rowValues returns field n of the rows a, b and c, separated by commas. It includes uncommitted changes.
func rowValues(t *testing.T, r *repo.Repo) string {
	t.Helper()
	return repotest.Field(t, r, "t", "a", "n") + "," + repotest.Field(t, r, "t", "b", "n") + "," + repotest.Field(t, r, "t", "c", "n")
}

func failure[T any](_ T, err error) error { return err }

func TestRewritesDropNamedWorkAndCanBeUndone(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), repotest.New(t)
	repotest.Put(t, r, "a", "n", 1)
	head := repotest.Put(t, r, "a", "n", 2)
	repotest.Apply(t, r, repotest.PutLine("b", 3), repotest.PutLine("c", 4))

	for _, c := range []struct {
		verb    string
		do      func() error
		rows    string
		pending uint64
	}{
		{"reset", func() error { return failure(r.Reset(ctx, rewrite.ResetRequest{To: "HEAD^"})) }, "2,3,4", 3},
		{"hard reset", func() error { return failure(r.Reset(ctx, rewrite.ResetRequest{To: "HEAD^", Hard: true})) }, "1,,", 0},
		{"restore", func() error { return failure(r.Restore(ctx, rewrite.RestoreRequest{})) }, "2,,", 0},
		{"restore a row", func() error { return failure(r.Restore(ctx, rewrite.RestoreRequest{Table: "t", Key: "b"})) }, "2,,4", 1},
		{"stash", func() error { return failure(r.StashPending(ctx)) }, "2,,", 0},
		{"amend", func() error { return failure(r.Amend(ctx, repo.CommitRequest{}, false)) }, "2,3,4", 0},
	} {
		must.Do(t, c.do())
		status, err := r.Status(ctx)
		must.Do(t, err)
		if got := rowValues(t, r); got != c.rows || status.Pending != c.pending {
			t.Errorf("%s leaves %s with %d pending, want %s with %d", c.verb, got, status.Pending, c.rows, c.pending)
		}

		must.Do(t, failure(r.Undo(ctx)))
		if got := rowValues(t, r); got != "2,3,4" || repotest.Head(t, r) != head {
			t.Fatalf("the undo of %s leaves %s, or another head", c.verb, got)
		}
	}
}

func TestResetOfPushedCommitNeedsForce(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	repotest.Put(t, up, "a", "n", 2)
	r := w.Clone("up", "clone", "ada")

	back := rewrite.ResetRequest{To: "HEAD^", Hard: true}
	if _, err := r.Reset(ctx, back); !errors.Is(err, repo.ErrPublished) {
		t.Errorf("reset: %v", err)
	}
	repotest.WantField(t, r, "a", "n", "2")

	back.Force = true
	must.Do(t, failure(r.Reset(ctx, back)))
	repotest.WantField(t, r, "a", "n", "1")
}

func TestRevertOverwritesNoLaterChange(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	for n := range 3 {
		repotest.Put(t, r, "a", "n", n)
	}
	_, err := r.Revert(t.Context(), "HEAD~1", "")
	var advised interface{ Hint() string }
	if !errors.Is(err, repo.ErrConflict) || !errors.As(err, &advised) || !strings.Contains(advised.Hint(), "--keep-changed") {
		t.Errorf("the revert ends with %v", err)
	}
	repotest.WantField(t, r, "a", "n", "2")
}
