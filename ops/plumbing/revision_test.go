package plumbing_test

import (
	"errors"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// threeBlocks returns a repository whose master has three blocks after its root, and the IDs of these blocks.
// The branch old points at the first.
func threeBlocks(t *testing.T) (r *plumbing.Repository, first, second, third object.Hash) {
	t.Helper()
	folder, opts := faultfs.New(), repotest.Options(t)
	api := repotest.Init(t, folder, opts)
	first = repotest.Put(t, api, "a", "n", 1)
	_, err := api.CreateBranch(t.Context(), "old", "")
	must.Do(t, err)
	second, third = repotest.Put(t, api, "a", "n", 2), repotest.Put(t, api, "a", "n", 3)
	must.Do(t, api.Close())

	r, err = plumbing.Open(folder, plumbing.Options{Actor: access.LocalUser(), Keys: opts.Keys, Identity: opts.Identity, Clock: opts.Clock})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, r.Close()) })
	return r, first, second, third
}

func TestRevisionsNameBlocks(t *testing.T) {
	r, first, second, third := threeBlocks(t)
	for rev, want := range map[string]object.Hash{
		"": third, "HEAD": third, "master": third, "old": first,
		"HEAD^": second, "master~2": first, "master~1^": first,
		"master@2": second, "master@2~1": first, "master@2999-01-01": third, "master@{1}": second,
		second.String(): second, second.String()[:4]: second,
	} {
		if b, err := r.Resolve(t.Context(), rev); err != nil || b.ID != want {
			t.Errorf("%q is block %s, want %s: %v", rev, b.ID.Short(), want.Short(), err)
		}
	}

	for _, rev := range []string{"other", "origin/master", "master~4", "master@4", "master@1970-01-01", second.String()[:3]} {
		if _, err := r.Resolve(t.Context(), rev); !errors.Is(err, plumbing.ErrNoRevision) {
			t.Errorf("%q: %v", rev, err)
		}
	}
}

func TestAChangeHappensAsAWholeAndIsUndoneAsOne(t *testing.T) {
	r, _, second, third := threeBlocks(t)
	ctx := t.Context()
	master, err := r.CurrentBranch(ctx)
	must.Do(t, err)
	old, err := r.Refs.Branch(ctx, "old")
	must.Do(t, err)

	change := func(failure error) error {
		return r.Update(ctx, "test", func(c *plumbing.Change) error {
			moved := master
			moved.Head = second
			c.SetBranch(master, moved)
			c.SetBranch(old, ref.Branch{})
			return failure
		})
	}
	want := func(when string, head object.Hash, hasOld bool) {
		t.Helper()
		got, err := r.CheckedOut(ctx)
		must.Do(t, err)
		if _, err := r.Resolve(ctx, "old"); got != head || (err == nil) != hasOld {
			t.Fatalf("%s master is at %s, want %s; branch old: %v", when, got.Short(), head.Short(), err)
		}
	}

	if err := change(plumbing.ErrNothing); !errors.Is(err, plumbing.ErrNothing) {
		t.Fatal(err)
	}
	want("after a failure", third, true)

	must.Do(t, change(nil))
	want("after the change", second, false)

	_, err = r.Undo(ctx, plumbing.UndoRequest{Count: 1})
	must.Do(t, err)
	want("after an undo", third, true)
}

// The repository has just been opened, so CheckNewName must open the object store itself.
func TestNewNamesDoNotHideBlocks(t *testing.T) {
	r, _, second, _ := threeBlocks(t)
	var refused *ref.NameError
	if err := r.CheckNewName(t.Context(), ref.Name(second.String()[:6])); !errors.As(err, &refused) {
		t.Errorf("the start of a block's hash is accepted as a name: %v", err)
	}
	must.Do(t, r.CheckNewName(t.Context(), ref.Name(second.String()[:5])))
	must.Do(t, r.CheckNewName(t.Context(), "deadbeefdeadbeef"))
}

func TestANameThatBeginsAHashIsAmbiguous(t *testing.T) {
	r, _, second, third := threeBlocks(t)
	var notes []string
	r.Opts.Note = func(line string) { notes = append(notes, line) }
	for digits := 4; digits < 8; digits++ {
		name := second.String()[:digits]
		must.Do(t, r.Refs.SetTag(t.Context(), ref.Tag{}, ref.Tag{Name: ref.Name(name), Block: third}))

		for _, r.Opts.Daemon = range []bool{true, false} {
			notes = nil
			b, err := r.Resolve(t.Context(), name)
			isWarned := err == nil && b.ID == third && len(notes) == 1
			if wantsWarning := digits < 6 && !r.Opts.Daemon; isWarned != wantsWarning || !isWarned && !errors.Is(err, plumbing.ErrAmbiguous) {
				t.Errorf("%s in a daemon (%v) is %s: %v, %q", name, r.Opts.Daemon, b.ID.Short(), err, notes)
			}
		}
	}

	own := third.String()[:7]
	must.Do(t, r.Refs.SetTag(t.Context(), ref.Tag{}, ref.Tag{Name: ref.Name(own), Block: third}))
	_, err := r.Resolve(t.Context(), own)
	must.Do(t, err)
}
