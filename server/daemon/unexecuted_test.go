package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/must"
	"aergo/ops/maintenance"
	"aergo/repo"
	"aergo/repo/durable"
)

// A daemon executes the blocks that a clone has accepted from its remote without executing them, even if no
// client uses the clone.
func TestDaemonExecutesClones(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	from := w.init("ledger")
	folder := filepath.Join(w.root, "copy", repositoryFolder)
	must.Do(t, os.MkdirAll(folder, 0o777))
	opts, err := w.options(folder)
	must.Do(t, err)
	opts.OpenPath = func(context.Context, string) (*repo.Repo, error) {
		there, err := w.options(from)
		must.Do(t, err)
		return repo.Open(durable.Disk(from), there)
	}
	r, cloned, err := repo.Clone(t.Context(), osfs.New(folder, osfs.WithBoundOS()), opts, repo.CloneRequest{From: from, CopyFromBytes: 1})
	must.Do(t, err)
	must.Do(t, r.Close())
	if cloned.Unexecuted == nil {
		t.Fatal("it was executed at once")
	}
	w.start(nil)
	must.Become(t, "the clone is executed", func() bool {
		_, err := os.Stat(filepath.Join(folder, maintenance.UnexecutedFile))
		return errors.Is(err, fs.ErrNotExist)
	})
}
