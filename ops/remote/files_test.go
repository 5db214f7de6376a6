package remote_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/store"
)

func commitFile(t *testing.T, r *repo.Repo, content io.Reader) {
	t.Helper()
	var stream bytes.Buffer
	packer := filetable.NewPacker(&stream)
	must.Do(t, packer.Add(filetable.Header{Path: "scan"}, content))
	must.Do(t, packer.Close())
	_, err := r.PutFiles(t.Context(), &stream, filetable.PutRequest{})
	must.Do(t, err)
	repotest.Put(t, r, "scan", "n", 1)
}

// The cleanup after an interrupted transfer removes all unreachable data, which includes the file contents
// that the next transfer has just fetched.
func TestFilesSurviveTheCleanupAfterAnInterruptedTransfer(t *testing.T) {
	tests := map[string]struct {
		author, receiver string
		isPull           bool
		hasBlocks        bool // the interrupted transfer has stored the same blocks
	}{
		"a push":               {author: "clone", receiver: "hub"},
		"a repeated push":      {author: "clone", receiver: "hub", hasBlocks: true},
		"a pull":               {author: "hub", receiver: "clone", isPull: true},
		"a repeated pull":      {author: "hub", receiver: "clone", isPull: true, hasBlocks: true},
		"the result of a push": {author: "hub", receiver: "clone"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := repotest.NewWorld(t)
			hub := w.Init("hub", "ada")
			clone := w.Clone("hub", "clone", "ada")
			repositories := map[string]*repo.Repo{"hub": hub, "clone": clone}
			repotest.Put(t, clone, "x", "n", 1)
			commitFile(t, repositories[test.author], strings.NewReader("a scan"))

			folder := w.Paths[test.receiver]
			if test.hasBlocks {
				repotest.Forge(t, folder, func(to store.Writer) { repotest.CopyObjects(t, w.Paths[test.author], to) })
			}
			repotest.WriteFile(t, folder, plumbing.IncomingFile, nil)

			var err error
			if test.isPull {
				_, err = clone.Pull(t.Context(), repo.PullRequest{})
			} else {
				_, err = clone.Push(t.Context(), repo.PushRequest{})
			}
			must.Do(t, err)

			report, err := repositories[test.receiver].Fsck(t.Context())
			must.Do(t, err)
			if report.Files != 1 || len(report.Problems) > 0 {
				t.Errorf("the receiver has %d files, and the problems %v", report.Files, report.Problems)
			}
		})
	}
}

func TestCloneFailsIfItsFilesDoNotFit(t *testing.T) {
	w := repotest.NewWorld(t)
	commitFile(t, w.Init("hub", "ada"), io.LimitReader(repotest.NewRandom(1), 64<<10))

	failures := 0
	for capacity := int64(8 << 10); ; capacity += 8 << 10 {
		disk := faultfs.New()
		disk.SetCapacity(capacity)
		clone, _, err := repo.Clone(t.Context(), disk, w.Options("ada"), repo.CloneRequest{From: "hub"})
		if err == nil {
			defer clone.Close()
			if blobstore.IsIncomplete(clone.Inside()) || failures == 0 {
				t.Errorf("a clone into %d bytes succeeds, after %d failures for its files", capacity, failures)
			}
			return
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
		if strings.Contains(err.Error(), "stored files") {
			failures++
			must.Do(t, plumbing.CheckUnused(disk))
		}
	}
}

func TestCloneCanBeRepeatedAfterDyingInItsFiles(t *testing.T) {
	w := repotest.NewWorld(t)
	commitFile(t, w.Init("hub", "ada"), strings.NewReader("a scan"))
	disk := faultfs.New()
	disk.SetPlan(func(_ int, _ faultfs.Op, name string) faultfs.Fault {
		return faultfs.Fault{Crash: strings.Contains(name, "contents/pack")}
	})
	req := repo.CloneRequest{From: "hub"}
	if _, _, err := repo.Clone(t.Context(), disk, w.Options("ada"), req); !errors.Is(err, faultfs.ErrCrashed) {
		t.Fatal(err)
	}

	clone, _, err := repo.Clone(t.Context(), disk.Clone(), w.Options("ada"), req)
	must.Do(t, err)
	defer clone.Close()
	repotest.Sound(t, clone)

	used := disk.Clone()
	r, err := repo.Open(used, w.Options("ada"))
	must.Do(t, err)
	defer r.Close()
	repotest.Put(t, r, "mine", "n", 1)
	if _, _, err := repo.Clone(t.Context(), used, w.Options("ada"), req); !errors.Is(err, repo.ErrExists) {
		t.Errorf("a clone over somebody's work: %v", err)
	}
}
