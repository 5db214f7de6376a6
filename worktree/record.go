package worktree

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo/crypt"
	"aergo/repo/object"
)

const (
	ownFolder  = "files"      // in the repository's folder
	recordFile = "files.json" // in ownFolder
	lockFile   = "lock"       // in ownFolder
	// The format of recordFile has the version firstVersion until the content of a working file is first
	// stored in pieces, which release 0.3 cannot read. From then on it has versionWithPieces.
	firstVersion      = 1
	versionWithPieces = 2
	// maxPastCopies is the number of earlier versions of a working file that are retained, so that checking
	// out an earlier commit can restore the file's exact bytes.
	maxPastCopies = 3
)

// record is a clone's private state about its working files. It is never shared with other clones.
type record struct {
	Version int                   `json:"version"`
	None    bool                  `json:"none,omitempty"`    // this clone has no working files
	Files   map[string]*fileState `json:"files"`             // by path
	Plain   map[string]*fileState `json:"plain,omitempty"`   // the plain files, by path
	Exports map[string]export     `json:"exports,omitempty"` // exported files, by absolute path
	Erased  []string              `json:"erased,omitempty"`  // tags of the erasures already purged from the steps
	Claims  map[string]claim      `json:"claims,omitempty"`  // claims on files that other clones can reach, by path
	Git     *gitRecord            `json:"git,omitempty"`
}

// fileState is the clone's record of one working file.
type fileState struct {
	Table string   `json:"table"`
	Copy  string   `json:"copy"`            // name of the content that was written or staged last
	Since []string `json:"since,omitempty"` // names of the steps since the user's last save, newest first
	// Before names the user's last save, and the saves and steps before it, newest first (oldcopies.go).
	Before []string `json:"before,omitempty"`
	sighting
	importer.View
	Disputed change.Cells `json:"disputed,omitempty"`
	// Provisional are the cells of Disputed that aergo add found in changes of the table which the copy does
	// not have yet. The next write finds them again, unless the changes have been undone.
	Provisional change.Cells `json:"provisional,omitempty"`
	// Reported are the disputes of an aergo add that was taken back, or those about new rows without a key.
	Reported change.Cells `json:"reported,omitempty"`
	// Withheld names the stored list of the table's changes that the file lacks because they are disputed.
	Withheld string   `json:"withheld,omitempty"`
	Shows    position `json:"shows"` // the position at which the table matched the copy
	// Past are stored copies of the file as it was at earlier blocks, the newest first.
	Past []pastCopy `json:"past,omitempty"`
	Form formState  `json:"form,omitzero"`
	// Layout is the state of the file's row order, its spelling, and the text around its rows (the frame).
	// See layout.go.
	Layout layoutState `json:"layout,omitzero"`
	Saved  savedState  `json:"saved,omitzero"`
	Merge  mergeState  `json:"merge,omitzero"`
	// Rows names the stored list of the keys of the rows in the file's saved copy. It is set only if the file
	// has no key columns.
	Rows string `json:"rows,omitempty"`
	// Ahead is the name of a stored list of the user's edits that were in the working file, but not yet in
	// its stored version (Copy), when aergo last wrote the file.
	Ahead string `json:"ahead,omitempty"`
	// Deleted names the stored list of the table's deletions of rows that the file keeps because the user had
	// edited them.
	Deleted string `json:"deleted,omitempty"`
	// Open concerns the oldest of aergo's writes to the file that the field Since lists. It is set if, at the
	// time of that write, the file had edits that the user had newly saved.
	Open bool `json:"open,omitempty"`
	// Wider holds stored versions of the file from before aergo removed columns from it, newest first. It
	// covers the removals since the user last saved the file.
	Wider []widerCopy `json:"wider,omitempty"`
	// Gained lists the fields of the columns that aergo has added to the file since the user last saved it.
	Gained []string `json:"gained,omitempty"`
	// Aliases covers the writes in which aergo gave a workbook a new version stamp without changing this
	// table's rows. It maps the stamp of each such write to the workbook's last stamp before it that does not
	// come from such a write.
	Aliases map[string]string `json:"aliases,omitempty"`
	// MayHoldErased is set for a workbook after an erasure, until dropErasedCopies has cleaned it.
	MayHoldErased bool `json:"may_hold_erased,omitempty"`
	// Marked is a hash of the workbook's conflict notes and of the file's size and time, as of the last check
	// of the notes (marks.go). It is empty if the file has never had conflict notes.
	Marked string `json:"marked,omitempty"`
	// HasMarkers is set for a plain file into which aergo add has written both sides of a conflict.
	HasMarkers bool `json:"markers,omitempty"`
	// RenamedFrom is the name that the repository still has for a file that was renamed here (rename.go).
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Intent records in advance a change of the table or the file that is under way, for recovery after a
	// crash. It is nil at other times.
	Intent *intent `json:"intent,omitempty"`

	// keepsMembers is set for an author's bytes. A new column then gives the rows of JSON no null members.
	keepsMembers bool
}

// pastCopy is the content that a file had when its table was at a block.
type pastCopy struct {
	Block   string       `json:"block"`
	Copy    string       `json:"copy"`
	Reading ReadSettings `json:"reading"`
}

// widerCopy is a stored version of a working file that still has columns which the file's table has dropped.
type widerCopy struct {
	Copy string `json:"copy"`
	importer.View
}

// export records the table and the block from which a file was exported.
type export struct {
	Table string `json:"table"`
	Block string `json:"block"` // empty if the file has changes that were not committed
	// Own are the IDs that git gives to the last two exports, if the file is followed through git.
	Own []string `json:"own,omitempty"`
	// Over is the ID of the file in git's HEAD if the export has replaced commits that were not imported. The
	// user is told to discard such an export, and Before, the one before it, then counts again.
	Over   string  `json:"over,omitempty"`
	Before *export `json:"before,omitempty"`
}

// maxExports limits the number of exported files that a clone remembers in record.Exports.
const maxExports = 1000

// load reads the clone's record of its working files from disk, and clears the cache of edits that were found
// in these files.
func (t *Tree) load() error {
	data, err := t.readOwn(recordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	r := t.record
	if isKnown := t.isAsLoaded && bytes.Equal(data, t.recordText); err == nil && !isKnown {
		r = record{Files: map[string]*fileState{}}
		err = json.Unmarshal(data, &r)
	}
	t.isRecordLost = errors.Is(err, crypt.ErrSegment) || errors.As(err, new(*json.SyntaxError))
	if t.isRecordLost && t.isRepairing {
		return nil
	}
	if t.isRecordLost {
		return hint.With(fmt.Errorf("list of working files: %w: %w", object.ErrMalformed, err), "run aergo fsck --repair")
	}
	if err == nil && r.Version > versionWithPieces {
		err = fmt.Errorf("list of working files: %w: it has version %d, but this aergo reads version %d",
			object.ErrLater, r.Version, versionWithPieces)
	}
	if err == nil {
		t.record, t.recordText, t.editsCache = r, data, map[string]*edits{}
		t.isAsLoaded = true
		clear(t.readStamps)
	}
	return err
}

// makeRecordFolder creates the folder in .aergo that holds the clone's record of its working files, and the
// stored copies of these files.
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

// writeRecord writes the file that records the state of the working files. Unlike save, it does not update
// the files' ownership markers, and removes no stored contents.
func (t *Tree) writeRecord() error {
	if t.memory != nil {
		return nil
	}
	if err := t.makeRecordFolder(); err != nil {
		return err
	}
	data, err := json.Marshal(t.record) // most commands read it, so it has no indentation
	if err != nil {
		return err
	}
	data = append(data, '\n')
	if now, err := t.readOwn(recordFile); err != nil || !bytes.Equal(now, data) { // reading is cheaper than a sync
		if err := t.writeOwn(recordFile, data); err != nil {
			return err
		}
	}
	t.recordText = data
	return nil
}

// save writes the record of the working files, updates the ownership markers that depend on the record, and
// removes the stored contents that no file uses any more.
func (t *Tree) save() error {
	if err := t.writeRecord(); err != nil {
		return err
	}
	if err := t.refreshMarkers(); err != nil || t.keepsContents || t.memory != nil {
		return err
	}
	used := map[string]bool{}
	for _, w := range t.record.allFiles() {
		w.markUsed(used)
	}
	return t.removeUnused(used)
}

// isOwnName reports whether a file in ownFolder was created by aergo: a stored content (see [contentName]), a
// piece of a content, an index, or a temporary file. Other programs leave files there that may not be
// removable.
func isOwnName(name string) bool {
	_, err := object.ParseHash(strings.TrimSuffix(name, indexSuffix))
	return err == nil || strings.HasSuffix(name, ".new")
}

// markUsed sets used[name] for each stored content, such as a copy of the working file, that w refers to.
func (w *fileState) markUsed(used map[string]bool) {
	for _, name := range slices.Concat([]string{w.Copy, w.Ahead, w.Deleted, w.Withheld, w.Rows, w.Saved.Replaced}, w.Since, w.Before) {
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
		t.record.None, t.record.Files, t.record.Plain = true, map[string]*fileState{}, nil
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
			f.Past, f.Wider, f.Before, f.Ahead, f.Withheld, f.Form.Earlier = nil, nil, nil, "", "", nil
			if err := t.blindSteps(f); err != nil {
				return err
			}
		}
		t.record.Erased = tags
		return nil
	})
}

// NoticeErasures makes the next Write compare every row of the working files, if tags, the tags that record
// erasures, have changed. An erasure changes old blocks too, so comparing two blocks would not reveal the
// erased values.
func (t *Tree) NoticeErasures(tags []string) error {
	if !t.HasFiles() || slices.Equal(t.record.Erased, tags) {
		return nil
	}
	return t.update(context.Background(), func() error {
		for name, f := range t.record.allFiles() {
			f.Shows, f.MayHoldErased = position{}, isWorkbook(name) && !isOtherTable(name)
		}
		return nil
	})
}

func (r *record) addExport(absolute string, x export) {
	if r.Exports == nil {
		r.Exports = map[string]export{}
	}
	for at := range r.Exports { // forget deleted files first
		if _, err := os.Lstat(at); err != nil || len(r.Exports) >= maxExports {
			delete(r.Exports, at)
		}
	}
	r.Exports[absolute] = x
}

// BaseOf returns the block from which a file was exported, or "" if that is unknown.
func (t *Tree) BaseOf(absolute, tableName string) string {
	if x := t.record.Exports[absolute]; x.Table == tableName {
		return x.Block
	}
	return ""
}
