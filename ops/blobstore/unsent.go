package blobstore

import (
	"context"
	"encoding/json"
	"os"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
)

const unsentFile = "unsent-files.json"

// Unsent is a private file that was stored in this repository, and that no remote is known to have.
type Unsent struct {
	Path   string         `json:"path"`
	Row    []byte         `json:"row"` // its key in the state
	Column string         `json:"column"`
	File   object.FileRef `json:"file"`
}

// ReadUnsent returns the unsent files. A damaged list counts as empty, and fsck reports it.
func ReadUnsent(r *plumbing.Repository) (all []Unsent) {
	data, err := durable.ReadFile(r.FS, unsentFile, 256<<20)
	if err != nil || json.Unmarshal(data, &all) != nil {
		return nil
	}
	return all
}

// WriteUnsent replaces the list of unsent files. The caller holds the lock.
func WriteUnsent(r *plumbing.Repository, all []Unsent) error {
	if len(all) == 0 {
		return plumbing.Ignore(r.FS.Remove(unsentFile), os.ErrNotExist)
	}
	return durable.ReplaceJSON(r.FS, unsentFile, all, 0o666)
}

// IsAt reports whether another repository serves the file's content. The topmost piece is stored last, so it
// stands for the whole.
func (u Unsent) IsAt(ctx context.Context, r *plumbing.Repository, other exchange.Source) bool {
	volumes, err := Open(r)
	if err != nil {
		return false
	}
	head, _ := volumes.headOf(ctx, u.File)
	if head == nil {
		return false
	}
	data, err := other.Get(ctx, head.Content.Hash)
	return err == nil && object.Sum(data) == head.Content.Hash
}
