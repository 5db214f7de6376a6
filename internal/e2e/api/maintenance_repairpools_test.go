package api_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/osfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

// repairFixture is a repository with one commit, whose files a test damages and repairs.
type repairFixture struct {
	*testing.T
	*repo.Repo
	fs billy.Filesystem
}

func newRepairFixture(t *testing.T) *repairFixture {
	fs := memfs.New()
	w := &repairFixture{t, repotest.Init(t, fs, repotest.Options(t)), fs}
	repotest.Put(t, w.Repo, "committed", "n", 1)
	return w
}

func (w *repairFixture) put(keys ...string) {
	for _, key := range keys {
		repotest.Apply(w.T, w.Repo, repotest.PutLine(key, 1))
	}
}

func (w *repairFixture) backup() string {
	folder := w.TempDir()
	_, err := backup.Copy(w.Context(), backup.FromRepository(w.Inside()), backup.ToFile(osfs.New(folder), "b"))
	must.Do(w.T, err)
	return filepath.Join(folder, "b")
}

// poolFile returns the name of a pool's current file.
func (w *repairFixture) poolFile(pool ref.Name) string {
	j := w.Inside().PendingJournal(pool)
	n, err := j.Current()
	must.Do(w.T, err)
	return j.Name(n)
}

func (w *repairFixture) edit(name string, fn func(data []byte) []byte) {
	repotest.WriteFile(w.T, w.fs, name, fn(repotest.ReadFile(w.T, w.fs, name)))
}

func truncateData(data []byte) []byte  { return data[:20] }
func overwriteData(data []byte) []byte { copy(data[10:], "no single bit"); return data }

// damages returns functions that each damage a pool in a different way, by name.
func damages() map[string]func(w *repairFixture, pool ref.Name) {
	return map[string]func(*repairFixture, ref.Name){
		"cut":         func(w *repairFixture, pool ref.Name) { w.edit(w.poolFile(pool), truncateData) },
		"overwritten": func(w *repairFixture, pool ref.Name) { w.edit(w.poolFile(pool), overwriteData) },
		"file gone":   func(w *repairFixture, pool ref.Name) { must.Do(w.T, w.fs.Remove(w.poolFile(pool))) },
		"folder gone": func(w *repairFixture, pool ref.Name) {
			must.Do(w.T, util.RemoveAll(w.fs, filepath.Dir(w.poolFile(pool))))
		},
	}
}

// repair repairs the repository from the given backups. It checks that no problem is left and that the report
// contains words. If words is empty, the report must not mention a backup.
func (w *repairFixture) repair(words string, from ...string) {
	w.Helper()
	m, err := w.RepairStorage(w.Context(), from...)
	must.Do(w.T, err)
	said := strings.Join(m.Done, "\n")
	if !strings.Contains(said, words) || words == "" && strings.Contains(said, "the backup") || len(m.Left.Problems) > 0 {
		w.Fatalf("the repair says %q, want %q; left: %+v", said, words, m.Left.Problems)
	}
}

// wantPending checks that exactly the given rows are uncommitted, and that the repository accepts further
// changes.
func (w *repairFixture) wantPending(keys ...string) {
	w.Helper()
	for _, key := range []string{"a", "b", "c"} {
		if got := repotest.Field(w.T, w.Repo, "t", key, "n"); (got == "1") != slices.Contains(keys, key) {
			w.Errorf("row %s has %q; pending should be %q", key, got, keys)
		}
	}
	w.put("more")
	_, err := w.GC(w.Context())
	must.Do(w.T, err)
	repotest.Commit(w.T, w.Repo, "on")
	repotest.Sound(w.T, w.Repo)
}

func TestRepairRestoresPoolsAndStashesFromBackup(t *testing.T) {
	t.Parallel()
	for name, damage := range damages() {
		for _, givenUp := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", given up before: ", givenUp), func(t *testing.T) {
				w := newRepairFixture(t)
				w.put("a")
				_, err := w.StashPending(t.Context())
				must.Do(t, err)
				w.put("b", "c")
				from := w.backup()
				damage(w, "master")
				damage(w, "stash.1")
				if givenUp {
					w.repair("")
				}
				w.repair("pools/stash.1: fully restored from the backup", from)
				w.repair("", from)
				_, err = w.PopStash(t.Context(), 1)
				must.Do(t, err)
				w.wantPending("a", "b", "c")
			})
		}
	}
}

func TestRepairRestoresPoolFromOlderBackup(t *testing.T) {
	t.Parallel()
	for name, damage := range damages() {
		t.Run(name, func(t *testing.T) {
			w := newRepairFixture(t)
			w.put("a")
			from := w.backup()
			w.put("b")
			damage(w, "master")
			if name == "overwritten" { // the frames after the damage are still readable
				w.repair("pools/master: fully restored", from)
				w.wantPending("a", "b")
				return
			}
			w.repair("pools/master: partly restored", from)
			w.wantPending("a")
		})
	}
}

func TestRepairPrefersMostCompleteBackup(t *testing.T) {
	t.Parallel()
	w := newRepairFixture(t)
	w.put("a")
	older := w.backup()
	w.put("b")
	newer := w.backup()
	w.put("c")
	w.edit(w.poolFile("master"), truncateData)
	w.repair("with 1 transaction;", older)
	w.repair("with 2 transactions;", older, newer, older)
	w.repair("has none of the lost changes", older)
	w.wantPending("a", "b")
}

func TestRepairFromBackupKeepsNewerWork(t *testing.T) {
	t.Parallel()
	t.Run("sound work stays", func(t *testing.T) {
		w := newRepairFixture(t)
		w.put("a")
		from := w.backup()
		_, err := w.Undo(t.Context())
		must.Do(t, err)
		w.put("b")
		before := repotest.Snapshot(t, w.fs)
		w.repair("", from)
		if repotest.Snapshot(t, w.fs) != before {
			t.Error("the repair has changed a sound repository")
		}
		w.wantPending("b")
	})
	t.Run("other work is lost", func(t *testing.T) {
		w := newRepairFixture(t)
		w.put("a")
		from := w.backup()
		_, err := w.Undo(t.Context())
		must.Do(t, err)
		w.put("b")
		w.edit(w.poolFile("master"), truncateData)
		w.repair("has none of the lost changes; run aergo backup restore "+from, from)
		w.wantPending()
	})
	for name, damage := range damages() {
		t.Run("newer work after a loss, "+name, func(t *testing.T) {
			w := newRepairFixture(t)
			w.put("a", "c")
			from := w.backup()
			damage(w, "master")
			w.repair("")
			w.put("b")
			w.repair("not restored, because newer changes have replaced it; run aergo backup restore", from)
			w.wantPending("b")
		})
	}
	t.Run("the log has lost a commit", func(t *testing.T) {
		w := newRepairFixture(t)
		w.put("a")
		from := w.backup()
		log := repotest.ReadFile(t, w.fs, plumbing.OperationsFile)
		repotest.Commit(t, w.Repo, "a")
		repotest.WriteFile(t, w.fs, plumbing.OperationsFile, log)
		w.repair("", from)
		if st, err := w.Status(t.Context()); err != nil || st.Pending > 0 {
			t.Errorf("%d transactions are pending again, %v", st.Pending, err)
		}
	})
}

func TestOnlyASoundBackupOfThisRepositoryCounts(t *testing.T) {
	t.Parallel()
	w, other := newRepairFixture(t), newRepairFixture(t)
	other.Inside().Opts.Clock() // advance the clock, so that the operations' times differ
	w.put("a")
	other.put("b")
	spoiled := w.backup()
	data, err := os.ReadFile(spoiled)
	must.Do(t, err)
	pool := string(repotest.ReadFile(t, w.fs, w.poolFile("master")))
	must.Do(t, os.WriteFile(spoiled, []byte(strings.Replace(string(data), pool, string(overwriteData([]byte(pool))), 1)), 0o644))
	must.Do(t, w.fs.Remove(w.poolFile("master")))
	w.repair("has none of the lost changes", other.backup(), spoiled)
	w.wantPending()
}

func TestRepairFromBackupKeepsUndoWorking(t *testing.T) {
	t.Parallel()
	w := newRepairFixture(t)
	w.put("a")
	earlier := w.poolFile("master")
	repotest.Commit(t, w.Repo, "a")
	from := w.backup()
	w.edit(earlier, overwriteData)
	w.repair(earlier+": fully restored", from)
	_, err := w.Undo(t.Context())
	must.Do(t, err)
	w.wantPending("a")
}
