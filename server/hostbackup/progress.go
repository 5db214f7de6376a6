package hostbackup

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// A restore fills stageFolder, and then moves its entries into the root one by one. progressFile is written
// before both steps and removed after them, so a root without progressFile never holds a partly restored
// host.
const (
	stageFolder  = ".restoring"
	progressFile = ".restoring.json"
)

// progress is the content of progressFile.
type progress struct {
	Path     string         `json:"path"`     // path of the host's archive
	Manifest object.Hash    `json:"manifest"` // identifies the archive even if it has been moved
	Staged   *RestoreResult `json:"staged"`   // nil until only the moves are left
}

// readProgress returns the progress of an unfinished restore into a root, or nil.
func readProgress(root string) (*progress, error) {
	text, err := os.ReadFile(filepath.Join(root, progressFile))
	if err != nil {
		return nil, plumbing.Ignore(err, fs.ErrNotExist)
	}
	p := &progress{}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, problem.WithHint("empty the root, and run aergo daemon restore again", fmt.Errorf("%s: %w", progressFile, err))
	}
	return p, nil
}

func (p *progress) write(root string) error {
	return durable.ReplaceJSON(durable.Disk(root), progressFile, p, 0o600)
}

// unfinishedError reports that the folder root holds a host whose restore has not finished.
func unfinishedError(root, archive string) error {
	return hint.With(fmt.Errorf("the restore into %s is not finished%.0w", root, repo.ErrExists),
		"finish it first: aergo daemon restore "+archive+" --root "+root)
}

// CheckRestored fails if a restore into root, the folder that a daemon serves, has begun and not finished. A
// daemon calls it before it writes anything there.
func CheckRestored(root string) error {
	if _, err := os.Lstat(filepath.Join(root, progressFile)); err != nil {
		return nil //nolint:nilerr // the daemon reports a root that it cannot read
	}
	p, err := readProgress(root)
	if err != nil || p == nil {
		return err
	}
	return unfinishedError(root, p.Path)
}
