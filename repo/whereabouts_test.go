package repo_test

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"sync/atomic"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// Why gives the same answer with a transaction index, without one, and after the index was lost or damaged.
func TestWhyWithAndWithoutAnIndex(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	first := repotest.Commit(t, r, "first")
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":2}}`)
	theirs := repotest.Commit(t, r, "theirs")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":3}}`)
	repotest.Commit(t, r, "ours")
	if _, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"}); err != nil {
		t.Fatal(err)
	}
	ask := func() []repo.Story {
		t.Helper()
		var all []repo.Story
		for _, b := range []repo.CommitResult{first, theirs} {
			s, err := r.Why(t.Context(), repo.TxID{Batch: b.Batch, Index: 0}.String())
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, s)
		}
		return all
	}
	want := ask()
	if len(want[1].Fates) != 2 || want[1].Fates[1].Reason == nil {
		t.Fatalf("why says %+v", want[1])
	}
	opts := repotest.Options(t)
	opts.DerivedPath = filepath.Join(t.TempDir(), "derived")
	r, err := r.As(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	check := func(what string) {
		t.Helper()
		if got := ask(); !reflect.DeepEqual(got, want) {
			t.Errorf("with %s index why says %+v, want %+v", what, got, want)
		}
	}
	check("a new")
	check("an old")
	files, err := filepath.Glob(filepath.Join(opts.DerivedPath, "*"))
	if err != nil || len(files) == 0 {
		t.Fatal("there is no index", err)
	}
	for _, f := range files {
		if err := os.WriteFile(f, []byte("damage"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	check("a damaged")
	if err := os.RemoveAll(opts.DerivedPath); err != nil {
		t.Fatal(err)
	}
	check("a lost")
}

// countdownContext is a context that reports cancellation after Err has been called a given number of times.
type countdownContext struct {
	context.Context
	left *atomic.Int64
}

// Err implements context.Context.
func (s countdownContext) Err() error {
	if s.left.Add(-1) < 0 {
		return context.Canceled
	}
	return s.Context.Err()
}

// An index whose construction was cancelled still gives correct answers, because a block is added to it only
// with all its ancestors.
func TestWhyWithAnIndexThatWasStopped(t *testing.T) {
	ctx, opts := t.Context(), repotest.Options(t)
	opts.Limits = repo.Limits{IndexedBlocks: 1}
	r, err := repo.Init(ctx, faultfs.New(), opts)
	must.Do(t, err)
	defer r.Close()
	repotest.Put(t, r, "a", "n", 1)
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, repotest.PutLine("a", 2))
	theirs := repotest.Commit(t, r, "theirs")
	repotest.Put(t, r, "b", "n", 2)
	repotest.Checkout(t, r, "master")
	repotest.Put(t, r, "b", "n", 3)
	_, err = r.Merge(ctx, repo.MergeRequest{Source: "feature"})
	must.Do(t, err)
	repotest.Put(t, r, "b", "n", 4)
	what := repo.TxID{Batch: theirs.Batch, Index: 0}.String()
	want, err := r.Why(ctx, what)
	must.Do(t, err)
	stopped := 0
	for looks := int64(0); ; looks++ {
		opts.DerivedPath = filepath.Join(t.TempDir(), "derived")
		r, err := r.As(ctx, opts)
		must.Do(t, err)
		left := new(atomic.Int64)
		left.Store(looks)
		if _, err := r.Why(countdownContext{ctx, left}, what); err == nil {
			break
		}
		if _, err := os.Stat(opts.DerivedPath); err != nil {
			continue
		}
		stopped++
		if got, err := r.Why(ctx, what); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("stopped after %d looks why says %+v, %v, want %+v", looks, got, err, want)
		}
	}
	if stopped == 0 {
		t.Error("the index was never half done")
	}
}
