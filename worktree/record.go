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
	lockFile   = "lock"       // likewise
	// A record has the first version until a content is stored in pieces, which release 0.3 cannot read.
	firstVersion      = 1
	versionWithPieces = 2
	// maxPastCopies is how many earlier states of a file are remembered, so that it comes back as it was.
	maxPastCopies = 3
)

// record is what a clone remembers of its files. Others never see it.
type record struct {
	Version int                   `json:"version"`
	None    bool                  `json:"none,omitempty"`    // this clone has no working files
	Files   map[string]*fileState `json:"files"`             // by path
	Exports map[string]export     `json:"exports,omitempty"` // files elsewhere that were written once, by absolute path
	Erased  []string              `json:"erased,omitempty"`  // tags of erasures that the lists of changes follow
	Claims  map[string]claim      `json:"claims,omitempty"`  // on files that other clones can reach, by path
}

// fileState is the clone's record of one working file.
type fileState struct {
	Table string   `json:"table"`
	Copy  string   `json:"copy"`            // name of the content that was written or staged last
	Since []string `json:"since,omitempty"` // names of lists of what aergo has changed in it, the newest first
	Bytes int64    `json:"bytes"`           // size and time of the file when it held that
	Time  int64    `json:"time"`            // in nanoseconds since 1970
	importer.View
	Disputed change.Cells `json:"disputed,omitempty"`
	Shows    position     `json:"shows"` // when the table was as the copy
	// Past are copies of earlier blocks, the newest first.
	Past []pastCopy `json:"past,omitempty"`
	Form formState  `json:"form,omitzero"`
	// Layout is about the order of rows and the spelling (layout.go).
	Layout layoutState `json:"layout,omitzero"`
	// Rows names what is known of the copy's rows, if the file shows no key.
	Rows string `json:"rows,omitempty"`
	// Ahead names the list of edits that the file held besides the copy's rows when aergo wrote it last.
	Ahead string `json:"ahead,omitempty"`
	// Open says that the oldest step in Since went into a file that somebody had just saved.
	Open bool `json:"open,omitempty"`
	// Wider are the copies from which aergo has taken columns since somebody saved the file, the newest
	// first.
	Wider []widerCopy `json:"wider,omitempty"`
	// Aliases has the versions of a workbook that came from writes which left this table's rows alone, each
	// with the version before them.
	Aliases map[string]string `json:"aliases,omitempty"`
	// MayHoldErased is set for a workbook from an erasure until its copies of values are dropped.
	MayHoldErased bool `json:"may_hold_erased,omitempty"`
	// Marked names the marks of conflicts and the state of the file when they were last checked (marks.go).
	// It is empty if the file has never had any.
	Marked string `json:"marked,omitempty"`
	// RenamedFrom is the name that the repository still has for a file that was renamed here (rename.go).
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Intent is nil unless a table or a file is being changed.
	Intent *intent `json:"intent,omitempty"`
}

// pastCopy is the content of a file when its table was as in a block.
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

// export is a file that was written once, and from what.
type export struct {
	Table string `json:"table"`
	Block string `json:"block"`
}

// maxExports is how many of them are remembered.
const maxExports = 1000

// load reads the record as it is now.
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
		t.record, t.text, t.found = r, data, map[string]*edits{}
		clear(t.seen)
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

// writeRecord writes the record alone.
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
	t.text = data
	return nil
}

// save writes the record and the markers that follow it, and removes contents that no file has any more.
func (t *Tree) save() error {
	if err := t.writeRecord(); err != nil {
		return err
	}
	if err := t.refreshMarkers(); err != nil {
		return err
	}
	used := map[string]bool{}
	for _, w := range t.record.Files {
		w.uses(used)
	}
	return t.removeUnused(used)
}

// isOwnName reports whether aergo has named a file in ownFolder: a content, a piece, an index, or a
// temporary file. Other programs leave files there that may not be removable.
func isOwnName(name string) bool {
	_, err := object.ParseHash(strings.TrimSuffix(name, indexSuffix))
	return err == nil || strings.HasSuffix(name, ".new")
}

// uses marks the names of the contents that are kept for a file.
func (w *fileState) uses(used map[string]bool) {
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
		w.Intent.Then.uses(used)
		for _, other := range w.Intent.Others {
			other.uses(used)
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

// PurgeErased discards the stored history of the files, which may hold erased values, if the tags of erasures
// have changed. Call it after Write.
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
