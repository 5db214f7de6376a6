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

// newRepoWithFile creates a repository with a working file. The returned function process calls fn with a
// freshly opened worktree, as a separate process would.
func newRepoWithFile(t *testing.T) (r repo.API, folder string, process func(api repo.API, fn func(w *worktree.Tree) error)) {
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

// TestRewriteByAnotherProcessIsNoEdit checks that an open worktree does not mistake files that another
// process has since rewritten for edits.
func TestRewriteByAnotherProcessIsNoEdit(t *testing.T) {
	r, _, process := newRepoWithFile(t)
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

// rowsHookAPI is an API that calls do once, after the first read of the table of tracked files.
type rowsHookAPI struct {
	repo.API
	do func()
}

func (m *rowsHookAPI) Rows(ctx context.Context, table, at string, fn func(repo.Row) error) error {
	err := m.API.Rows(ctx, table, at, fn)
	if do := m.do; do != nil && table == repo.TrackedFilesTable {
		m.do = nil
		do()
	}
	return err
}

// TestFilesThatAreAddedMeanwhileStay adds a file after another process has listed the tracked files, and
// before that process writes them. The new file must stay tracked.
func TestFilesThatAreAddedMeanwhileStay(t *testing.T) {
	r, folder, process := newRepoWithFile(t)
	process(&rowsHookAPI{r, func() { add(t, r, folder, process, "more.csv") }}, func(w *worktree.Tree) error {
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
	r, folder, process := newRepoWithFile(t)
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
