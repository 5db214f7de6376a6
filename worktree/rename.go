package worktree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"aergo/internal/atomicfile"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A rename of a working file travels like an edit. Say that Ada renames a.csv to b.csv:
//
//  1. detectRenames moves the file's record to b.csv, and notes in RenamedFrom that the repository still says
//     a.csv. trackedFiles then reports b.csv, so that reading and writing need to know nothing more.
//  2. Staging moves the file's row in the table of tracked files (planRename).
//  3. Ben's record has a.csv, which is no longer tracked, and lacks b.csv, which shows the same table.
//     followRenames renames his file, with its unstaged edits. An undo or a checkout goes back the same way.
//
// Each step can be repeated after a crash. Files outside the repository's folder are not followed.

// detectRenames looks for the new names of missing working files.
func (t *Tree) detectRenames(ctx context.Context) error {
	var untracked []string
	for _, name := range sortedPaths(t.record.Files) {
		if !t.isMovable(name) || !t.isMissing(name) {
			continue
		}
		tracked, err := t.allTracked(ctx)
		if err != nil {
			return err
		}
		if untracked == nil {
			untracked = t.listUntracked(tracked, maxEntries)
		}

		var matches []string
		for _, other := range untracked {
			if t.record.Files[other] == nil && t.isRenameOf(ctx, name, other) {
				matches = append(matches, other)
			}
		}
		if len(matches) != 1 {
			continue // status names the candidates as new files
		}
		w := t.moveRecord(name, matches[0])
		if w.RenamedFrom == "" {
			w.RenamedFrom = name
		} else if w.RenamedFrom == matches[0] {
			w.RenamedFrom = ""
		}
	}
	return ctx.Err()
}

// isMovable reports whether aergo can follow a rename of a file: the file has a row in the table of tracked
// files, and no ownership marker ties the file to its name (owner.go).
func (t *Tree) isMovable(name string) bool {
	return hasTrackingRow(name) && t.record.Claims[name] == claim{}
}

func (t *Tree) isMissing(name string) bool {
	_, err := t.stat(name)
	return errors.Is(err, fs.ErrNotExist)
}

// isRenameOf reports whether the working file at the path name has been renamed to the path other. A file
// that is older than the working file's last version is taken for a backup instead, since its old values must
// not count as edits.
func (t *Tree) isRenameOf(ctx context.Context, name, other string) bool {
	w := t.record.Files[name]
	if formatOf(other) != formatOf(name) || isExternal(other) || t.checkPath(other) != nil || t.checkNoCopy(other) != nil {
		return false
	}
	since := w.Time
	if copied, err := t.own.Stat(w.Copy); since == 0 && err == nil { // the file was written with edits in it
		since = copied.ModTime().UnixNano()
	}
	if now, err := t.stamp(other); err != nil || now.Time < since {
		return false
	}
	e, err := t.compareOther(ctx, w, other)
	return err == nil && e.keepsMostRows()
}

// compareOther compares the file named other with the stored copy of the working file that w describes.
func (t *Tree) compareOther(ctx context.Context, w *fileState, other string) (*edits, error) {
	data, err := t.read(other)
	if err != nil {
		return nil, err
	}
	e := &edits{}
	if err := t.readCopy(ctx, w, e); err != nil {
		return nil, err
	}
	return e, e.findEdits(w, e.Copy.Reading, data, false)
}

// keepsMostRows compares a file with aergo's stored copy of a working file. It reports whether the file has
// most of the copy's columns, and at least half of the copy's rows unchanged.
func (e *edits) keepsMostRows() bool {
	if string(e.File.Data) == string(e.Copy.Data) {
		return true
	}
	_, changed, removed := e.count(e.Changes)
	rows, shared := uint64(e.Copy.Rows.Len()), len(e.File.Names)-len(e.Fresh)
	return rows > 0 && 2*(changed+removed) <= rows && (2*shared > len(e.Copy.Names) || len(e.Copy.Names) == 0)
}

func (t *Tree) moveRecord(from, to string) *fileState {
	w := t.record.Files[from]
	for _, name := range t.withOtherTables(from) {
		t.record.Files[to+strings.TrimPrefix(name, from)] = t.record.Files[name]
	}
	t.forget(from)
	delete(t.readStamps, from)
	return w
}

func (t *Tree) hasLocalNames() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(t.record.Files)), func(w *fileState) bool { return w.RenamedFrom != "" })
}

// useLocalNames updates tracked, which maps file names to tables, for the files that were renamed in this
// clone. It replaces each old name with the new name, as long as the repository still has the old name.
func (t *Tree) useLocalNames(tracked map[string]string) {
	for name, w := range t.record.Files {
		old := w.RenamedFrom
		if old == "" {
			continue
		}
		if tracked[name] != "" || tracked[old] != w.Table {
			w.RenamedFrom, t.isAsLoaded = "", false
			continue
		}
		tracked[name], t.trackingRows[name] = w.Table, t.trackingRows[old]
		delete(tracked, old)
		delete(t.trackingRows, old)
	}
}

// planRename adds the transaction that records a rename. It goes first: later ones use the new name.
func (t *Tree) planRename(ctx context.Context, p *plan) error {
	old := p.state.RenamedFrom
	if old == "" {
		return nil
	}
	put := table.Spec{Code: table.Put, Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(p.Path)}}
	if _, isNoted := table.Lookup(t.trackingRows[p.Path], importer.FirstNameField); !isNoted {
		put.Fields = []value.Field{{Name: importer.FirstNameField, Enc: value.AppendText(nil, old)}}
	}
	for name, enc := range table.Fields(t.trackingRows[p.Path]) {
		whole, err := t.api.ReadValue(ctx, enc)
		if err != nil {
			return err
		}
		put.Fields = append(put.Fields, value.Field{Name: string(name), Enc: whole})
	}
	del := table.Spec{Code: table.Del, Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(old)}}
	p.transactions = append([][]table.Spec{{del, put}}, p.transactions...)
	p.RenamedFrom = old
	p.Transactions++
	return nil
}

// followRenames is used instead of trackedFiles when working files are about to be written. It first renames
// files to the names that the repository has for them, and also returns notes on the renames, by path. A file
// that cannot be renamed yet is written under its old name.
func (t *Tree) followRenames(ctx context.Context) (tracked map[string]string, notes map[string][]string, err error) {
	if err := t.detectRenames(ctx); err != nil {
		return nil, nil, err
	}
	if tracked, err = t.trackedFiles(ctx); err != nil {
		return nil, nil, err
	}

	notes = map[string][]string{}
	for _, old := range sortedPaths(t.record.Files) {
		name := t.findNewName(tracked, old)
		if name == "" {
			continue
		}
		if !t.isMissing(name) && !t.isOtherSpelling(old, name) && (!t.isMissing(old) || !t.isRenameOf(ctx, old, name)) {
			continue // another file has that name, which create reports
		}
		if !t.isMissing(old) {
			if err := t.renameFile(old, name); err != nil {
				notes[old] = []string{fmt.Sprintf("could not rename it to %s yet: %v", name, err)}
				tracked[old], t.trackingRows[old] = tracked[name], t.trackingRows[name]
				delete(tracked, name)
				continue
			}
			notes[name] = []string{"renamed from " + old}
		}
		t.moveRecord(old, name)
		if err := t.writeRecord(); err != nil {
			return nil, nil, err
		}
	}
	return tracked, notes, nil
}

// findNewName returns the new name of the file old, which is no longer tracked: a tracked file of the same
// table and format that this clone has no record of yet. It returns "" if there is none.
func (t *Tree) findNewName(tracked map[string]string, old string) string {
	if tracked[old] != "" || !t.isMovable(old) {
		return ""
	}
	same := maps.Clone(tracked)
	maps.DeleteFunc(same, func(name, tableName string) bool {
		return tableName != t.record.Files[old].Table || t.record.Files[name] != nil || formatOf(name) != formatOf(old) ||
			!t.isMovable(name) || t.checkPath(name) != nil
	})
	if len(same) == 0 {
		return ""
	}
	return sortedPaths(same)[0]
}

func (t *Tree) renameFile(old, name string) error {
	if err := errors.Join(t.checkPlace(old), t.checkClosed(old)); err != nil {
		return err
	}
	if err := t.root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	return atomicfile.Rename(t.root, old, name)
}

// RestoreName undoes a local rename of a working file whose former path is absolute, by writing the file
// there again. It reports whether there was such a rename. The file with the new name stays as it is, but is
// no longer a working file.
func (t *Tree) RestoreName(ctx context.Context, absolute string) (restored bool, err error) {
	old, err := t.Path(absolute)
	if err != nil || !t.HasFiles() {
		return false, nil //nolint:nilerr // no working file can be there
	}
	err = t.update(ctx, func() error {
		if err := t.detectRenames(ctx); err != nil {
			return err
		}
		for _, name := range sortedPaths(t.record.Files) {
			if t.record.Files[name].RenamedFrom == old && t.isMissing(old) {
				restored = true
				return t.restoreName(ctx, name)
			}
		}
		return nil
	})
	return restored, err
}

func (t *Tree) restoreName(ctx context.Context, name string) error {
	old := t.record.Files[name].RenamedFrom
	w := t.moveRecord(name, old)
	w.RenamedFrom = ""
	_, err := t.write(ctx, old, w.Table)
	return err
}
