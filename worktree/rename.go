package worktree

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/ops/importer"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// A rename of a working file travels like an edit. Say that Ada renames a.csv to b.csv:
//
//  1. detectRenames moves the file's record to b.csv, and notes in RenamedFrom that the repository still says
//     a.csv. Files.Read then reports b.csv, so that reading and writing need to know nothing more.
//  2. Staging moves the file's row in the table of tracked files (planRename).
//  3. Ben's record has a.csv, which is no longer tracked, and lacks b.csv, which shows the same table.
//     followRenames renames his file, with its unstaged edits. An undo or a checkout goes back the same way.
//
// Each step can be repeated after a crash. Files outside the repository's folder are not followed.

// A finder looks through the folder for renamed files, new files and conflicted copies.
type finder struct {
	*clone
	comparer *comparer
}

// detectRenames looks for the new names of missing working files.
func (fd *finder) detectRenames(ctx context.Context) error {
	var untracked []string
	for _, name := range fd.record.Names() {
		if !fd.record.IsMovable(name) || !fd.disk.IsMissing(name) {
			continue
		}
		tracked, err := fd.tracking.ReadAll(ctx)
		if err != nil {
			return err
		}
		if untracked == nil {
			untracked = fd.listUntracked(tracked, maxEntries)
		}

		isUnlike := func(other string) bool { return fd.record.Files[other] != nil || !fd.isRenameOf(ctx, name, other) }
		matches := slices.DeleteFunc(slices.Clone(untracked), isUnlike)
		if len(matches) != 1 {
			continue // status names the candidates as new files
		}
		w := fd.record.Move(name, matches[0])
		w.RenamedFrom = cmp.Or(w.RenamedFrom, name)
		if w.RenamedFrom == matches[0] {
			w.RenamedFrom = ""
		}
	}
	return ctx.Err()
}

// isRenameOf reports whether the working file at the path name has been renamed to the path other. A file
// that is older than the working file's last version is taken for a backup instead, since its old values must
// not count as edits.
func (fd *finder) isRenameOf(ctx context.Context, name, other string) bool {
	w := fd.record.Files[name]
	if filename.Format(other) != filename.Format(name) || filename.IsExternal(other) ||
		fd.owner.CheckPath(other) != nil || fd.checkNoCopy(other) != nil {
		return false
	}
	since := w.Time
	if since == 0 { // the file was written with edits in it
		since = fd.contents.StoredAt(w.Copy)
	}
	if now, err := fd.disk.Stamp(other); err != nil || now.Time < since {
		return false
	}
	e, err := fd.comparer.compareOther(ctx, w, other)
	return err == nil && e.keepsMostRows()
}

// compareOther compares the file named other with the stored copy of the working file that w describes.
func (cp *comparer) compareOther(ctx context.Context, w *record.File, other string) (*edits, error) {
	data, err := cp.disk.Read(other)
	if err != nil {
		return nil, err
	}
	e := &edits{}
	if err := cp.readCopy(ctx, w, e); err != nil {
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

// planRename adds the transaction that records a rename. It goes first: later ones use the new name.
func (t *Tree) planRename(ctx context.Context, p *plan) error {
	old := p.state.RenamedFrom
	if old == "" {
		return nil
	}
	put := importer.TrackingPut(p.Path)
	if _, isNoted := table.Lookup(t.tracking.Rows[p.Path], importer.FirstNameField); !isNoted {
		put.Fields = []value.Field{{Name: importer.FirstNameField, Enc: value.AppendText(nil, old)}}
	}
	for name, enc := range table.Fields(t.tracking.Rows[p.Path]) {
		whole, err := t.api.ReadValue(ctx, enc)
		if err != nil {
			return err
		}
		put.Fields = append(put.Fields, value.Field{Name: string(name), Enc: whole})
	}
	p.transactions = append([][]table.Spec{{importer.TrackingDel(old), put}}, p.transactions...)
	p.RenamedFrom = old
	p.Transactions++
	return nil
}

// followRenames is used instead of Files.Read when working files are about to be written. It first renames
// files to the names that the repository has for them, and also returns notes on the renames, by path. A file
// that cannot be renamed yet is written under its old name.
func (fd *finder) followRenames(ctx context.Context) (tracked map[string]string, notes map[string][]string, err error) {
	if err := fd.detectRenames(ctx); err != nil {
		return nil, nil, err
	}
	if tracked, err = fd.tracking.Read(ctx); err != nil {
		return nil, nil, err
	}

	notes = map[string][]string{}
	for _, old := range fd.record.Names() {
		name := fd.findNewName(tracked, old)
		if name == "" {
			continue
		}
		if !fd.disk.IsMissing(name) && !fd.disk.IsOtherSpelling(old, name) && (!fd.disk.IsMissing(old) || !fd.isRenameOf(ctx, old, name)) {
			continue // another file has that name, which create reports
		}
		if !fd.disk.IsMissing(old) {
			if err := fd.owner.Rename(old, name); err != nil {
				notes[old] = []string{fmt.Sprintf("could not rename it to %s yet: %v", name, err)}
				tracked[old], fd.tracking.Rows[old] = tracked[name], fd.tracking.Rows[name]
				delete(tracked, name)
				continue
			}
			notes[name] = []string{"renamed from " + old}
		}
		fd.record.Move(old, name)
		if err := fd.record.Write(); err != nil {
			return nil, nil, err
		}
	}
	return tracked, notes, nil
}

// findNewName returns the new name of the file old, which is no longer tracked: a tracked file of the same
// table and format that this clone has no record of yet. It returns "" if there is none.
func (fd *finder) findNewName(tracked map[string]string, old string) string {
	if tracked[old] != "" || !fd.record.IsMovable(old) {
		return ""
	}
	same := slices.DeleteFunc(sortedPaths(tracked), func(name string) bool {
		return tracked[name] != fd.record.Files[old].Table || fd.record.Files[name] != nil || filename.Format(name) != filename.Format(old) ||
			!fd.record.IsMovable(name) || fd.owner.CheckPath(name) != nil
	})
	return cmp.Or(same...)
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
		if err := t.finder.detectRenames(ctx); err != nil {
			return err
		}
		for _, name := range t.record.Names() {
			if t.record.Files[name].RenamedFrom == old && t.disk.IsMissing(old) {
				w := t.record.Move(name, old)
				restored, w.RenamedFrom = true, ""
				_, err := t.newWriter(Cause{}).write(ctx, old, w.Table)
				return err
			}
		}
		return nil
	})
	return restored, err
}
