package worktree

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo/object"
)

const (
	ownFolder  = "files"      // in the repository's folder
	recordFile = "files.json" // in ownFolder
	lockFile   = "lock"       // in ownFolder
	// The record's format is firstVersion until the first file content is stored in pieces, which release 0.3
	// cannot read.
	firstVersion      = 1
	versionWithPieces = 2
	// maxPastCopies is the number of earlier copies of a file that are retained, so that a checkout restores
	// its exact bytes.
	maxPastCopies = 3
)

// record is a clone's private state about its working files. It is never shared with other clones.
type record struct {
	Version int                   `json:"version"`
	None    bool                  `json:"none,omitempty"`    // this clone has no working files
	Files   map[string]*fileState `json:"files"`             // by path
	Exports map[string]export     `json:"exports,omitempty"` // exported files, by absolute path
	Erased  []string              `json:"erased,omitempty"`  // tags of the erasures already purged from the steps
	Claims  map[string]claim      `json:"claims,omitempty"`  // claims on files that other clones can reach, by path
}

// fileState is the clone's record of one working file.
type fileState struct {
	Table string   `json:"table"`
	Copy  string   `json:"copy"`            // name of the content that was written or staged last
	Since []string `json:"since,omitempty"` // names of the steps since the user's last save, newest first
	Bytes int64    `json:"bytes"`           // the file's size when it matched Copy
	Time  int64    `json:"time"`            // its modification time then, in Unix nanoseconds
	importer.View
	Disputed change.Cells `json:"disputed,omitempty"`
	Shows    position     `json:"shows"` // the position at which the table matched the copy
	// Past are stored copies of the file as it was at earlier blocks, the newest first.
	Past []pastCopy `json:"past,omitempty"`
	Form formState  `json:"form,omitzero"`
	// Layout is the state of the file's row order, spelling and frame (layout.go).
	Layout layoutState `json:"layout,omitzero"`
	// Rows is the name under which the keys of the copy's rows are stored, if the file has no key columns.
	Rows string `json:"rows,omitempty"`
	// Ahead is the name of a stored list of edits: the user's edits that were in the file, but not in its
	// copy, when aergo last wrote the file.
	Ahead string `json:"ahead,omitempty"`
	// Open is set if aergo made the oldest write in Since to a file that the user had just saved.
	Open bool `json:"open,omitempty"`
	// Wider holds the copies from which aergo has removed columns since the user last saved the file, newest
	// first.
	Wider []widerCopy `json:"wider,omitempty"`
	// Aliases concerns writes that gave a workbook a new version stamp without changing this table's rows. It
	// maps each such stamp to the last earlier stamp that did not come from such a write.
	Aliases map[string]string `json:"aliases,omitempty"`
	// MayHoldErased is set for a workbook after an erasure, until dropErasedCopies has cleaned it.
	MayHoldErased bool `json:"may_hold_erased,omitempty"`
	// Marked is a hash of the workbook's conflict notes and of the file's size and time, as of the last check
	// of the notes (marks.go). It is empty if the file has never had conflict notes.
	Marked string `json:"marked,omitempty"`
	// RenamedFrom is the name that the repository still has for a file that was renamed here (rename.go).
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Intent is nil unless a table or a file is being changed.
	Intent *intent `json:"intent,omitempty"`
}

// pastCopy is the content that a file had when its table was at a block.
type pastCopy struct {
	Block   string       `json:"block"`
	Copy    string       `json:"copy"`
	Reading ReadSettings `json:"reading"`
}

// widerCopy is a copy with columns that its table has dropped.
type widerCopy struct {
	Copy string `json:"copy"`
	importer.View
}

// export records the table and the block from which a file was exported.
type export struct {
	Table string `json:"table"`
	Block string `json:"block"`
}

// maxExports limits the number of exports in a record.
const maxExports = 1000

// load reads the record from disk, and clears the cached comparisons.
func (t *Tree) load() error {
	data, err := t.readOwn(recordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	r := record{Files: map[string]*fileState{}}
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err == nil && r.Version > versionWithPieces {
		err = fmt.Errorf("list of working files: %w: it has version %d, but this aergo reads version %d",
			object.ErrLater, r.Version, versionWithPieces)
	}
	if err == nil {
		t.record, t.recordText, t.editsCache = r, data, map[string]*edits{}
		clear(t.readStamps)
		t.forgetDeleted()
	}
	return err
}

// makeRecordFolder creates the folder that holds the record and the copies.
func (t *Tree) makeRecordFolder() error {
	if t.own != nil {
		return nil
	}
	repository, err := t.root.OpenRoot(".aergo")
	if err != nil {
		return err
	}
	err = repository.Mkdir(ownFolder, 0o755)
	if err == nil || errors.Is(err, fs.ErrExist) {
		t.own, err = repository.OpenRoot(ownFolder)
	}
	return errors.Join(err, repository.Close())
}

// writeRecord writes the record, without updating markers or removing contents as save does.
func (t *Tree) writeRecord() error {
	if err := t.makeRecordFolder(); err != nil {
		return err
	}
	data, err := json.MarshalIndent(t.record, "", "\t")
	if err != nil {
		return err
	}
	data = append(data, '\n')
	if err := t.writeOwn(recordFile, data); err != nil {
		return err
	}
	t.recordText = data
	return nil
}

// save writes the record, updates the markers that depend on it, and removes the contents that no file uses
// any more.
func (t *Tree) save() error {
	if err := t.writeRecord(); err != nil {
		return err
	}
	if err := t.refreshMarkers(); err != nil {
		return err
	}
	used := map[string]bool{}
	for _, w := range t.record.Files {
		w.markUsed(used)
	}
	return t.removeUnused(used)
}

// isOwnName reports whether a file in ownFolder was created by aergo: a content, a piece, an index, or a
// temporary file. Other programs leave files there that may not be removable.
func isOwnName(name string) bool {
	_, err := object.ParseHash(strings.TrimSuffix(name, indexSuffix))
	return err == nil || strings.HasSuffix(name, ".new")
}

// markUsed sets used[name] for each content that a file's record refers to.
func (w *fileState) markUsed(used map[string]bool) {
	for _, name := range append([]string{w.Copy, w.Ahead, w.Rows}, w.Since...) {
		used[name] = true
	}
	for _, p := range w.Past {
		used[p.Copy] = true
	}
	for _, f := range w.Form.Earlier {
		used[f.Snapshot] = true
	}
	for _, v := range w.Wider {
		used[v.Copy] = true
	}
	if w.Intent != nil && w.Intent.Then != nil {
		w.Intent.Then.markUsed(used)
		for _, other := range w.Intent.Others {
			other.markUsed(used)
		}
	}
}

// Forget turns working files off for this clone. Existing files stay on disk.
func (t *Tree) Forget() error {
	return t.update(context.Background(), func() error {
		t.record.None, t.record.Files = true, map[string]*fileState{}
		return nil
	})
}

// PurgeErased discards the stored history of the files, which may hold erased values, if tags differs from
// the list of the last purge. tags are the names of the tags that record erasures. Call it after Write.
func (t *Tree) PurgeErased(tags []string) error {
	if !t.HasFiles() || slices.Equal(t.record.Erased, tags) {
		return nil
	}
	return t.update(context.Background(), func() error {
		for _, f := range t.record.Files {
			f.Past, f.Wider, f.Ahead, f.Form.Earlier = nil, nil, "", nil
			if err := t.blindSteps(f); err != nil {
				return err
			}
		}
		t.record.Erased = tags
		return nil
	})
}

// NoticeErasures makes the next Write compare every row of the files, if there are new tags of erasures. An
// erasure changes old blocks too, so the differences between blocks do not show it.
func (t *Tree) NoticeErasures(tags []string) error {
	if !t.HasFiles() || slices.Equal(t.record.Erased, tags) {
		return nil
	}
	return t.update(context.Background(), func() error {
		for name, f := range t.record.Files {
			f.Shows, f.MayHoldErased = position{}, isWorkbook(name) && !isOtherTable(name)
		}
		return nil
	})
}

// RecordExport records the table and the block from which the file at an absolute path was exported.
func (t *Tree) RecordExport(absolute, tableName, block string) error {
	return t.update(context.Background(), func() error {
		if t.record.Exports == nil {
			t.record.Exports = map[string]export{}
		}
		for at := range t.record.Exports { // forget deleted files first
			if _, err := os.Lstat(at); err != nil || len(t.record.Exports) >= maxExports {
				delete(t.record.Exports, at)
			}
		}
		t.record.Exports[absolute] = export{tableName, block}
		return nil
	})
}

// BaseOf returns the block from which a file was exported, or "" if that is unknown.
func (t *Tree) BaseOf(absolute, tableName string) string {
	if x := t.record.Exports[absolute]; x.Table == tableName {
		return x.Block
	}
	return ""
}
