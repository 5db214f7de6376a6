package repo_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// initEdition0 is like repotest.New, but the repository makes blocks of edition 0.
func initEdition0(t testing.TB, names ...string) *repo.Repo {
	t.Helper()
	return initEdition(t, 0, names...)
}

// initEdition is like repotest.New, but the repository makes blocks of the given edition.
func initEdition(t testing.TB, edition uint64, names ...string) *repo.Repo {
	t.Helper()
	opts := repotest.Options(t, names...)
	opts.Edition = &edition
	return repotest.Init(t, faultfs.New(), opts)
}

// sinceEdition runs test as a subtest for the edition first and for each later one.
func sinceEdition(t *testing.T, first uint64, test func(t *testing.T, edition uint64)) {
	t.Helper()
	for edition := first; edition <= repo.NewEdition; edition++ {
		t.Run(fmt.Sprint("edition ", edition), func(t *testing.T) { test(t, edition) })
	}
}

func TestCommitMergeAndUndo(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1,"m":"x"}}`, `{"op":"put","table":"t","key":"b","fields":{"n":2}}`)
	if got := repotest.Field(t, r, "t", "a", "n"); got != "1" {
		t.Fatalf("pending row reads %q", got)
	}
	first := repotest.Commit(t, r, "first")
	if first.Transactions != 2 || first.Height != 1 {
		t.Fatalf("committed %+v", first)
	}
	if _, err := r.CheckoutNew(ctx, "feature", ""); err != nil {
		t.Fatal(err)
	}
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":10}}`, `{"op":"incr","table":"t","key":"b","fields":{"n":5}}`)
	repotest.Commit(t, r, "on feature")
	if _, err := r.Checkout(ctx, "master"); err != nil {
		t.Fatal(err)
	}
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"m":"y"}}`, `{"op":"incr","table":"t","key":"b","fields":{"n":5}}`)
	repotest.Commit(t, r, "on master")
	m, err := r.Merge(ctx, repo.MergeRequest{Source: "feature"})
	if err != nil {
		t.Fatal(err)
	}
	if m.Applied != 2 || len(m.Excluded) != 0 || m.FastForward {
		t.Fatalf("merged %+v", m)
	}
	for _, want := range [][3]string{{"a", "n", "10"}, {"a", "m", `"y"`}, {"b", "n", "12"}} {
		if got := repotest.Field(t, r, "t", want[0], want[1]); got != want[2] {
			t.Errorf("row %s field %s is %s, want %s", want[0], want[1], got, want[2])
		}
	}
	again, err := r.Merge(ctx, repo.MergeRequest{Source: "feature"})
	if err != nil || !again.UpToDate {
		t.Errorf("merging again: %+v, %v", again, err)
	}
	if _, err := r.Undo(ctx); err != nil {
		t.Fatal(err)
	}
	if got := repotest.Field(t, r, "t", "b", "n"); got != "7" {
		t.Errorf("after undo b.n is %s", got)
	}
}

func TestConflictIsExcludedWithItsReason(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "first")
	if _, err := r.CheckoutNew(ctx, "feature", ""); err != nil {
		t.Fatal(err)
	}
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":2}}`, `{"op":"put","table":"t","key":"c","fields":{"n":3}}`)
	repotest.Commit(t, r, "on feature")
	if _, err := r.Checkout(ctx, "master"); err != nil {
		t.Fatal(err)
	}
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":9}}`)
	repotest.Commit(t, r, "on master")
	m, err := r.Merge(ctx, repo.MergeRequest{Source: "feature"})
	if err != nil {
		t.Fatal(err)
	}
	if m.Applied != 1 || len(m.Excluded) != 1 || m.Excluded[0].Reason != object.ReasonFieldChanged || m.Excluded[0].Field != "n" {
		t.Fatalf("merged %+v", m)
	}
	if fmt.Sprint(m.Excluded[0].Table) != "t" || repotest.Field(t, r, "t", "a", "n") != "9" || repotest.Field(t, r, "t", "c", "n") != "3" {
		t.Error("wrong state after the merge")
	}
}

// isRefusal reports whether an error means that the rows do not allow an operation.
func isRefusal(err error) bool { return errors.Is(err, repo.ErrRefused) }
