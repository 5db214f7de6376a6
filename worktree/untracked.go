package worktree

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/problem"
	"aergo/internal/textfile"
	"aergo/ops/importer/change"
	"aergo/repo/durable"
	"aergo/worktree/filename"
)

// ErrConflictedCopy is wrapped when a sync client's copy of a working file would become a table of its own.
var ErrConflictedCopy = problem.New("files.conflicted-copy", "file is a sync client's conflicted copy")

// UntrackedFile is a file that looks like a table, and is not a working file.
type UntrackedFile struct {
	Path string `json:"file"`
	// CopyOf is set if the file is a "conflicted copy" that a file sync client has made. It names the working
	// file that was copied.
	CopyOf string `json:"copy_of,omitempty"`
	// Differences are the cells in which a conflicted copy (see CopyOf) differs from the table as aergo last
	// saw it in the working file. If the cells cannot be determined, Unread says why.
	Differences change.Cells `json:"differences,omitempty"`
	Unread      string       `json:"unread,omitempty"`
}

const (
	// ignoreFile has one pattern per line, for files and folders that should not be reported as new.
	ignoreFile = ".aergoignore"
	// maxEntries bounds the search for files, since a repository may be in a home folder. Folders with
	// working files are searched whatever their size.
	maxEntries = 5000
)

// Untracked returns, sorted by path, the new files that look like tables, and the "conflicted copies" that
// file sync clients have made of working files. A file that aergo export has written does not count as new.
// Outside the repository's folder only conflicted copies are returned.
func (t *Tree) Untracked(ctx context.Context) ([]UntrackedFile, error) {
	if t.IsOff() {
		return nil, nil
	}
	return t.findUntracked(ctx, maxEntries)
}

// findUntracked is like Untracked, but searches folders until it has seen limit entries.
func (t *Tree) findUntracked(ctx context.Context, limit int) ([]UntrackedFile, error) {
	if err := t.finder.detectRenames(ctx); err != nil {
		return nil, err
	}
	tracked, err := t.tracking.ReadAll(ctx)
	if err != nil {
		return nil, err
	}

	for name := range t.record.Files { // a new clone would not get these; Status reports those with edits
		if filename.HasTrackingRow(name) && t.tracking.HasNoTable(ctx, name) && t.comparer.droppedTable(name) == nil {
			delete(tracked, name)
		}
	}

	var out []UntrackedFile
	isAwaited := t.git.Awaited(ctx)
	for _, name := range t.finder.listUntracked(tracked, limit) {
		if t.record.Git.Has(name) || isAwaited(name) {
			continue
		}
		if file := t.finder.describeUntracked(ctx, name); file.CopyOf != "" || !filename.IsExternal(name) && filename.IsData(name) {
			out = append(out, file)
		}
	}
	return out, ctx.Err()
}

// describeUntracked determines whether an untracked file is a conflicted copy of a working file, such as a
// file synchronization service leaves. If so, it also determines how the untracked file differs from aergo's
// stored version of that working file.
func (fd *finder) describeUntracked(ctx context.Context, name string) UntrackedFile {
	for _, original := range slices.Backward(fd.record.Names()) { // try the longer of two names first
		kind := filename.ClassifyCopy(name, original)
		if kind == filename.NoCopy {
			continue
		}
		if m := fd.record.Files[original].Merge; slices.Contains(m.Files, name) {
			return UntrackedFile{Path: name, CopyOf: original, Unread: "it is one side of a merge whose formulas conflict; see aergo conflicts"}
		}
		e, err := fd.comparer.compareOther(ctx, fd.record.Files[original], name)
		switch {
		case err != nil && kind == filename.CertainCopy:
			return UntrackedFile{Path: name, CopyOf: original, Unread: err.Error()}
		case err == nil && (kind == filename.CertainCopy || e.keepsMostRows()):
			return UntrackedFile{Path: name, CopyOf: original, Differences: e.Changes.CellsWith(rowCell)}
		}
	}
	return UntrackedFile{Path: name}
}

// checkNoCopy fails with ErrConflictedCopy if name is certainly a sync client's conflicted copy of a working
// file.
func (fd *finder) checkNoCopy(name string) error {
	isCopyOf := func(original string) bool { return filename.ClassifyCopy(name, original) == filename.CertainCopy }
	var originals []string
	for original, w := range fd.record.Files {
		if isCopyOf(original) || w.RenamedFrom != "" && isCopyOf(w.RenamedFrom) {
			originals = append(originals, original)
		}
	}
	if len(originals) > 0 {
		return fmt.Errorf("%w of %s", ErrConflictedCopy, slices.Min(originals))
	}
	return nil
}

func rowCell(c format.Change) change.Cell {
	if c.Removed {
		return change.Cell{Key: change.KeyText(c.Tuple), File: "missing", Table: "present"}
	}
	return change.Cell{Key: change.KeyText(c.Tuple), File: "present", Table: "missing"}
}

// listUntracked returns the sorted paths of all files that could be working files and are not. It searches
// breadth first, and skips hidden folders, links, other repositories, and folders that cannot be read.
func (fd *finder) listUntracked(tracked map[string]string, limit int) (names []string) {
	ignored := fd.readIgnored()
	folders := []string{"."}
	for _, name := range sortedPaths(tracked) {
		if fd.record.Files[name] != nil {
			folders = append(folders, filename.Parent(name))
		}
	}
	required, listed, entries := len(folders), map[string]bool{}, 0

	for i := 0; i < len(folders) && (i < required || entries < limit); i++ {
		folder := folders[i]
		if listed[folder] {
			continue
		}
		listed[folder] = true
		found := fd.disk.List(folder)
		entries += len(found)
		if i >= required && slices.ContainsFunc(found, func(e fs.DirEntry) bool { return e.Name() == ".aergo" }) {
			continue
		}

		for _, e := range found {
			name := filename.Join(folder, e.Name())
			switch {
			case filename.IsHidden(e.Name()) || ignored.Matches(name):
			case e.IsDir() && !filename.IsExternal(folder):
				folders = append(folders, name)
			case durable.IsFileEntry(e) && tracked[name] == "" && filename.Format(name) != "" &&
				fd.record.Exports[fd.disk.Absolute(name)].Table == "":
				if (filename.IsExternal(name) || !strings.ContainsAny(name, filename.Forbidden)) && fd.record.TrackedSpelling(name) == "" {
					names = append(names, name)
				}
			}
		}
	}
	slices.Sort(names)
	return names
}

func (fd *finder) readIgnored() (all filename.Patterns) {
	text, _ := fd.disk.Root.ReadFile(ignoreFile) // most folders have no such file
	for line := range strings.Lines(textfile.String(text)) {
		line = strings.TrimRight(line, " \t\r\n/")
		if line != "" && line[0] != '#' {
			all = append(all, line)
		}
	}
	return all
}
