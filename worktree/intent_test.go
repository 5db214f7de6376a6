package worktree_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree"
)

// applyHookAPI is an API that does something more behind each Apply.
type applyHookAPI struct {
	repo.API
	then func() error
}

func (d applyHookAPI) Apply(ctx context.Context, verb string, transactions [][]table.Spec) (repo.PendingSummary, error) {
	done, err := d.API.Apply(ctx, verb, transactions)
	return done, errors.Join(err, d.then())
}

// TestAnAddThatIsCutOffCountsOnce ends an add between the table and the record.
func TestAnAddThatIsCutOffCountsOnce(t *testing.T) {
	s := newShop(t, items{1: {"a", "x", 100}})
	sold, api, cut := items{1: {"a", "x", 95}}, s.api, errors.New("cut off")
	s.save(sold)
	s.api = applyHookAPI{api, func() error { return cut }}
	if err := s.add(worktree.Request{}); !errors.Is(err, cut) {
		t.Fatalf("got %v", err)
	}

	s.api = api
	must.Do(t, s.add(worktree.Request{}))
	s.write()
	s.want("then", "table", s.inTable(), sold)
	s.want("then", "file", s.inFile(), sold)
}

// TestAWriteThatIsCutOffCountsOnce ends a write between the file and the record: the record is put back as it
// was when the file had been written.
func TestAWriteThatIsCutOffCountsOnce(t *testing.T) {
	s := newShop(t, items{1: {"a", "x", 100}})
	sold := items{1: {"a", "x", 95}}
	s.become(sold)
	own := filepath.Join(s.folder, ".aergo", "files")
	then := filepath.Join(t.TempDir(), "files")

	// A second working file is looked at after the first is written, and before the record is.
	must.Do(t, os.WriteFile(filepath.Join(s.folder, "zoo.csv"), []byte("id,n\n1,a\n"), 0o644))
	must.Do(t, s.tree(func(w *worktree.Tree) error {
		_, err := w.Stage(t.Context(), []string{"zoo.csv"}, worktree.Request{})
		return err
	}))
	api := s.api
	s.api = statusHookAPI{api, func() {
		if _, err := os.Stat(then); err != nil && s.inFile()[1].left == 95 {
			must.Do(t, os.CopyFS(then, os.DirFS(own)))
		}
	}}
	s.write()
	s.api = api
	must.Do(t, os.RemoveAll(own))
	must.Do(t, os.CopyFS(own, os.DirFS(then)))

	must.Do(t, s.add(worktree.Request{}))
	s.write()
	s.want("then", "table", s.inTable(), sold)
	s.want("then", "file", s.inFile(), sold)
}

// statusHookAPI is an API that does something before each Status.
type statusHookAPI struct {
	repo.API
	first func()
}

func (d statusHookAPI) Status(ctx context.Context) (repo.Status, error) {
	d.first()
	return d.API.Status(ctx)
}

// TestWhatIsSavedDuringAnAddIsAnEdit has somebody save the file after it has been read.
func TestWhatIsSavedDuringAnAddIsAnEdit(t *testing.T) {
	s := newShop(t, items{1: {"a", "x", 100}})
	s.save(items{1: {"b", "x", 100}})
	later, api := items{1: {"b", "there", 100}}, s.api
	s.api = applyHookAPI{api, func() error { s.save(later); return nil }}
	must.Do(t, s.add(worktree.Request{}))

	s.api = api
	must.Do(t, s.add(worktree.Request{}))
	s.want("then", "table", s.inTable(), later)
}
