package remote_test

import (
	"bytes"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/store"
)

func commitFile(t *testing.T, r *repo.Repo, name string) {
	t.Helper()
	var stream bytes.Buffer
	packer := filetable.NewPacker(&stream)
	must.Do(t, packer.Add(filetable.Header{Path: name}, strings.NewReader("the content of "+name)))
	must.Do(t, packer.Close())
	_, err := r.PutFiles(t.Context(), &stream, filetable.PutRequest{})
	must.Do(t, err)
	repotest.Put(t, r, name, "n", 1)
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
			commitFile(t, repositories[test.author], "scan")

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
