package worktree_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree"
)

// applyHookAPI is an API that calls a hook after each Apply.
type applyHookAPI struct {
	repo.API
	then func() error
}

func (d applyHookAPI) Apply(ctx context.Context, verb string, transactions [][]table.Spec) (repo.PendingSummary, error) {
	done, err := d.API.Apply(ctx, verb, transactions)
	return done, errors.Join(err, d.then())
}

// TestAnAddThatIsCutOffCountsOnce interrupts an add after it has changed the table, but before it has updated
// the record of working files. Repeating the add must not apply the edit twice.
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

// TestAWriteThatIsCutOffCountsOnce simulates a crash after a working file is written, but before the record
// of working files is updated, by restoring the record from that moment. The next add must not count the
// written change again.
func TestAWriteThatIsCutOffCountsOnce(t *testing.T) {
	s := newShop(t, items{1: {"a", "x", 100}})
	sold := items{1: {"a", "x", 95}}
	s.setTable(sold)
	own := filepath.Join(s.folder, ".aergo", "files")
	then := filepath.Join(t.TempDir(), "files")

	// A second working file causes a call of Status after the first file is written and before the record is
	// saved.
	must.Do(t, os.WriteFile(filepath.Join(s.folder, "zoo.csv"), []byte("id,n\n1,a\n"), 0o644))
	must.Do(t, s.tree(func(w *worktree.Tree) error {
		_, err := w.Stage(t.Context(), []string{"zoo.csv"}, worktree.Request{})
		return err
	}))
	api := s.api
	s.api = positionHookAPI{api, func() {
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

// positionHookAPI is an API that calls a hook before each Position.
type positionHookAPI struct {
	repo.API
	first func()
}

func (d positionHookAPI) Position(ctx context.Context) (repo.Position, error) {
	d.first()
	return d.API.Position(ctx)
}

// TestWhatIsSavedDuringAnAddIsAnEdit saves the file again after an add has read it. The next add must pick up
// that edit.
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

func TestUnchangedRecordIsNotWrittenAgain(t *testing.T) {
	s := newShop(t, items{1: {"a", "x", 100}})
	record, past := filepath.Join(s.folder, ".aergo", "files", "files.json"), time.Unix(1e9, 0)
	must.Do(t, s.tree((*worktree.Tree).Forget))
	must.Do(t, os.Chtimes(record, past, past))
	must.Do(t, s.tree((*worktree.Tree).Forget))
	info, err := os.Stat(record)
	must.Do(t, err)
	if !info.ModTime().Equal(past) {
		t.Error("the record was replaced")
	}
}
