package worktree_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/worktree"
)

// beside makes a repository with a working file, and returns a function that does something to its files as a
// process of its own.
func beside(t *testing.T) (r repo.API, folder string, process func(api repo.API, fn func(w *worktree.Tree) error)) {
	t.Helper()
	folder = t.TempDir()
	r, err := local.Init(t.Context(), folder, local.User{Home: t.TempDir(), Identity: "ada"})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, r.Close()) })
	process = func(api repo.API, fn func(w *worktree.Tree) error) {
		t.Helper()
		w, err := worktree.Open(api, filepath.Join(folder, ".aergo"), "test")
		must.Do(t, err)
		must.Do(t, fn(w))
		must.Do(t, w.Close())
	}
	add(t, r, folder, process, "people.csv")
	return r, folder, process
}

func add(t *testing.T, r repo.API, folder string, process func(repo.API, func(*worktree.Tree) error), name string) {
	t.Helper()
	must.Do(t, os.WriteFile(filepath.Join(folder, name), []byte("id,n\na,1\nb,1\n"), 0o644))
	process(r, func(w *worktree.Tree) error {
		_, err := w.Stage(t.Context(), []string{name}, worktree.Request{})
		return err
	})
}

// TestWhatAnotherProcessWritesIsNoEdit looks for edits with what was remembered before another process wrote
// the files anew.
func TestWhatAnotherProcessWritesIsNoEdit(t *testing.T) {
	r, _, process := beside(t)
	process(r, func(mine *worktree.Tree) error {
		for n := range 10 {
			repotest.Apply(t, r, strings.ReplaceAll(repotest.PutLine("a", n+5), `"t"`, `"people"`))
			process(r, func(w *worktree.Tree) error {
				_, err := w.Write(t.Context())
				return err
			})
			if edited, err := mine.Status(t.Context()); err != nil || len(edited) > 0 {
				t.Errorf("%+v, %v", edited, err)
			}
		}
		return nil
	})
}

// meanwhile is an API behind which something happens after the first look at which files show tables.
type meanwhile struct {
	repo.API
	do func()
}

func (m *meanwhile) Rows(ctx context.Context, table, at string, fn func(repo.Row) error) error {
	err := m.API.Rows(ctx, table, at, fn)
	if do := m.do; do != nil && table == repo.TrackedFilesTable {
		m.do = nil
		do()
	}
	return err
}

// TestFilesThatAreAddedMeanwhileStay adds a file after another process has seen which there are, and before
// it writes them.
func TestFilesThatAreAddedMeanwhileStay(t *testing.T) {
	r, folder, process := beside(t)
	process(&meanwhile{r, func() { add(t, r, folder, process, "more.csv") }}, func(w *worktree.Tree) error {
		_, err := w.Write(t.Context())
		return err
	})
	must.Do(t, os.WriteFile(filepath.Join(folder, "more.csv"), []byte("id,n\na,2\nb,1\n"), 0o644))
	process(r, func(w *worktree.Tree) error {
		edited, err := w.Status(t.Context())
		if len(edited) != 1 || edited[0].Path != "more.csv" || edited[0].Changed != 1 {
			t.Errorf("edited are %+v", edited)
		}
		return err
	})
}

// A private file stays private, and one that a group edits stays writable for the group.
func TestAWrittenFileKeepsItsPermissions(t *testing.T) {
	r, folder, process := beside(t)
	name := filepath.Join(folder, "people.csv")
	for n, mode := range []os.FileMode{0o600, 0o664} {
		must.Do(t, os.Chmod(name, mode))
		before, err := os.Stat(name)
		must.Do(t, err)

		repotest.Apply(t, r, strings.ReplaceAll(repotest.PutLine("a", n+5), `"t"`, `"people"`))
		process(r, func(w *worktree.Tree) error {
			written, err := w.Write(t.Context())
			if len(written) != 1 || written[0].Rows != 1 {
				t.Errorf("written: %+v", written)
			}
			return err
		})
		after, err := os.Stat(name)
		must.Do(t, err)
		if after.Mode() != before.Mode() {
			t.Errorf("mode %v has become %v", before.Mode(), after.Mode())
		}
	}
}
