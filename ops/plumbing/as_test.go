package plumbing_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/osfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/oplog"
)

// callerOptions returns o as the options of the caller who, with a lock of its own, as every command has.
func callerOptions(o repo.Options, folder, who string) repo.Options {
	o.Identity, o.Who = who, who
	o.Lock = lock.NewFile(filepath.Join(folder, "lock"), who)
	return o
}

// TestCallersActInTheirOwnNames has several people use one open repository concurrently, and checks that each
// operation is logged under its caller's name.
func TestCallersActInTheirOwnNames(t *testing.T) {
	folder := t.TempDir()
	opts := repotest.Options(t, "bob", "carol")
	r, err := repo.Init(t.Context(), osfs.New(folder, osfs.WithBoundOS()), callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	defer r.Close()
	const rounds = 10
	var wg sync.WaitGroup
	for _, who := range []string{"ada", "bob", "carol"} {
		wg.Go(func() {
			for i := range rounds {
				o := callerOptions(opts, folder, who)
				o.Args = []string{"put", fmt.Sprint(i)}
				told := 0
				o.Progress = func(repo.Progress) { told++ }
				d, err := r.As(t.Context(), o)
				if err != nil {
					t.Error(err)
					return
				}
				_, err = d.ApplyLines(t.Context(), strings.NewReader(fmt.Sprintf(`{"op":"put","table":"t","key":"%s%d","fields":{"n":%d}}`, who, i, i)))
				if err == nil && who == "ada" {
					_, err = d.Commit(t.Context(), repo.CommitRequest{Message: "by " + who})
				}
				if err != nil && !errors.Is(err, repo.ErrNothing) {
					t.Error(err)
				}
				if err := d.Close(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if _, err = r.Commit(t.Context(), repo.CommitRequest{Message: "the rest"}); !errors.Is(err, repo.ErrNothing) {
		must.Do(t, err)
	}
	whose := map[string]int{}
	for e, err := range r.Operations(t.Context()) {
		must.Do(t, err)
		if e.Verb != "commit" && e.Verb != "init" {
			whose[e.Who]++
		}
	}
	for _, who := range []string{"ada", "bob", "carol"} {
		if whose[who] != rounds {
			t.Errorf("%d operations of %s, want %d", whose[who], who, rounds)
		}
		for i := range rounds {
			if got := repotest.Field(t, r, "t", fmt.Sprint(who, i), "n"); got != fmt.Sprint(i) {
				t.Errorf("%s%d is %q", who, i, got)
			}
		}
	}
	_, err = r.Verify(t.Context(), repo.VerifyRequest{All: true})
	must.Do(t, err)
}

// TestOpenRepositorySeesOtherProcessesChanges changes each part of a repository from another process, and
// checks that every new handle of the open repository sees the change.
func TestOpenRepositorySeesOtherProcessesChanges(t *testing.T) {
	folder := t.TempDir()
	fs := osfs.New(folder, osfs.WithBoundOS())
	opts := repotest.Options(t, "bob")
	first, err := repo.Init(t.Context(), fs, callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	must.Do(t, first.Close())
	open, err := repo.Open(osfs.New(folder, osfs.WithBoundOS()), callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	defer open.Close()
	last := ""
	for i, step := range []func(r *repo.Repo) error{
		func(r *repo.Repo) error { repotest.Put(t, r, "a", "n", 1); return nil },
		func(r *repo.Repo) error {
			repotest.Apply(t, r, `{"op":"put","table":"t","key":"b","fields":{"n":2}}`)
			return nil
		},
		func(r *repo.Repo) error {
			_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "b"})
			return err
		},
		func(r *repo.Repo) error { _, err := r.CheckoutNew(t.Context(), "feature", ""); return err },
		func(r *repo.Repo) error { repotest.Put(t, r, "c", "n", 3); return nil },
		func(r *repo.Repo) error { _, err := r.CreateTag(t.Context(), "v1", "", "first"); return err },
		func(r *repo.Repo) error { return r.AddRemote(t.Context(), "up", "/nowhere") },
		func(r *repo.Repo) error { _, err := r.GC(t.Context()); return err },
		func(r *repo.Repo) error { _, err := r.Checkout(t.Context(), "master"); return err },
		func(r *repo.Repo) error {
			_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"})
			return err
		},
		func(r *repo.Repo) error { repotest.Put(t, r, "d", "n", 4); return nil },
		func(r *repo.Repo) error { _, err := r.Undo(t.Context()); return err },
		func(r *repo.Repo) error { _, err := r.DeleteBranch(t.Context(), "feature", true); return err },
		func(r *repo.Repo) error { _, err := r.GC(t.Context()); return err },
	} {
		other, err := repo.Open(osfs.New(folder, osfs.WithBoundOS()), callerOptions(opts, folder, "bob"))
		must.Do(t, err)
		must.Do(t, step(other))
		want := summarize(t, other)
		must.Do(t, other.Close())
		seen, err := open.As(t.Context(), callerOptions(opts, folder, "ada"))
		must.Do(t, err)
		got := summarize(t, seen)
		if got != want {
			t.Errorf("step %d: an open repository sees\n%s\nand a new one\n%s", i, got, want)
		}
		if got == last && i != 7 && i != 13 {
			t.Errorf("step %d: changes nothing", i)
		}
		last = got
	}
	repotest.Put(t, open, "e", "n", 5) // the open repository must still be writable
	_, err = open.Verify(t.Context(), repo.VerifyRequest{All: true})
	must.Do(t, err)
}

// summarize returns the state of a repository as text, for comparisons.
func summarize(t *testing.T, r *repo.Repo) string {
	t.Helper()
	ctx := t.Context()
	st, err := r.Status(ctx)
	must.Do(t, err)
	branches, current, err := r.Branches(ctx)
	must.Do(t, err)
	tags, err := r.Tags(ctx)
	must.Do(t, err)
	remotes, err := r.Remotes(ctx)
	must.Do(t, err)
	out := fmt.Sprintln(st, branches, current, tags, remotes)
	if tables, err := r.Tables(ctx, ""); err != nil || len(tables) > 0 {
		must.Do(t, err)
		must.Do(t, r.Rows(ctx, "t", "", func(row repo.Row) error {
			out += fmt.Sprintf("%x %x\n", row.Tuple, row.Data)
			return nil
		}))
	}
	must.Do(t, r.Log(ctx, "", 0, func(b repo.Block) error {
		out += fmt.Sprintln(b.ID, b.Height, len(b.Batches))
		return nil
	}))
	for e, err := range r.Operations(ctx) {
		must.Do(t, err)
		out += fmt.Sprintln(e.N, e.Verb)
	}
	return out
}

// TestReplacedRepositoryIsNoticed replaces the folder of an open repository with another repository, and then
// removes it.
func TestReplacedRepositoryIsNoticed(t *testing.T) {
	folder := t.TempDir()
	fs := osfs.New(folder, osfs.WithBoundOS())
	opts := repotest.Options(t)
	r, err := repo.Init(t.Context(), fs, callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	defer r.Close()
	clear := func(fs billy.Filesystem) {
		infos, err := fs.ReadDir("")
		must.Do(t, err)
		for _, info := range infos {
			must.Do(t, util.RemoveAll(fs, info.Name()))
		}
	}
	clear(fs)
	if _, err := r.As(t.Context(), callerOptions(opts, folder, "ada")); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("of a repository that is gone: %v", err)
	}
	other, err := repo.Init(t.Context(), fs, callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	defer other.Close()
	if _, err := r.As(t.Context(), callerOptions(opts, folder, "ada")); !errors.Is(err, repo.ErrReplaced) {
		t.Errorf("of another repository: %v", err)
	}
}

// TestCallersRollBackInterruptedChange leaves behind the intent of a killed process. As must roll it back, as
// Open does.
func TestCallersRollBackInterruptedChange(t *testing.T) {
	folder := t.TempDir()
	fs := osfs.New(folder, osfs.WithBoundOS())
	opts := repotest.Options(t)
	r, err := repo.Init(t.Context(), fs, callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	defer r.Close()
	before := repotest.Branch(t, r, repo.DefaultBranch)
	after := before
	after.Head[0] ^= 1
	encoded := func(v any) []byte {
		data, err := json.Marshal(v)
		must.Do(t, err)
		return data
	}
	move := oplog.Change{Name: "branches/" + string(repo.DefaultBranch), Before: encoded(before), After: encoded(after)}
	text := encoded(oplog.Entry{N: 1, Verb: "commit", Refs: []oplog.Change{move}})
	repotest.WriteFile(t, fs, "intent", fmt.Appendf(nil, "%08x %s", crc(string(text)), text))
	must.Do(t, repotest.Refs(t, fs).SetBranch(t.Context(), before, after))
	seen, err := r.As(t.Context(), callerOptions(opts, folder, "ada"))
	must.Do(t, err)
	if now := repotest.Branch(t, seen, repo.DefaultBranch); now != before {
		t.Errorf("the branch is %+v, want %+v", now, before)
	}
}
