package owner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/ops/filetext"
	"aergo/repo/durable"
	"aergo/worktree/filename"
)

// LeftToGitError returns the error for a file that only git may write.
func LeftToGitError(name string) error {
	const reason = "it is followed through git, so its edits would count twice"
	return fmt.Errorf("%s: %w", name, &Error{Path: name, Reason: reason, Problem: LeftToGit})
}

// CheckTrackable is like CheckPath for a file that the user has named, which may be anywhere.
func (g *Guard) CheckTrackable(name string) error {
	if !filename.IsExternal(name) || filename.Format(name) == "" {
		return g.CheckPath(name)
	}
	return CheckExternal(name)
}

// CheckPath is like CheckPlace for a file with rows, which must have a supported format.
func (g *Guard) CheckPath(name string) error {
	if filename.Format(name) == "" {
		return fmt.Errorf("%s: %w: only CSV, TSV, JSON, JSON lines, YAML, TOML, XLSX and ODS files are supported", name, filetext.ErrPath)
	}
	return g.CheckPlace(name)
}

// CheckPlace returns an error unless a path from a repository is safe to write: below the folder, outside the
// repository, through no link, and not git's.
func (g *Guard) CheckPlace(name string) error {
	if g.record.Git.Has(name) {
		return LeftToGitError(name)
	}
	if g.record.Files[filename.Path(name)] != nil {
		name = filename.Path(name)
	}
	refuse := func(why string) error { return fmt.Errorf("%s: %w: %s", name, filetext.ErrPath, why) }
	if filename.IsExternal(name) && g.record.Files[name] != nil {
		if g.disk.IsMissing(name) {
			m, _ := g.readMarker(name)
			return &AbsentError{Path: name, isDeleted: m != nil}
		}
		return CheckExternal(name)
	}
	if fs.ValidPath(name) && !filepath.IsLocal(name) {
		return refuse("Windows does not allow this name")
	}
	if !filepath.IsLocal(name) || path.Clean(name) != name || strings.ContainsAny(name, filename.Forbidden) {
		return refuse("it is outside the repository's folder")
	}
	for part := name; part != "."; part = path.Dir(part) {
		if strings.HasPrefix(path.Base(part), ".") {
			return refuse(path.Base(part) + " begins with a dot")
		}
		if part != name && filename.IsShort(path.Base(part)) {
			return refuse("on Windows, " + part + " may stand for a hidden folder")
		}
		if part != name && g.disk.IsFolder(part) {
			continue
		}
		info, err := g.disk.Lstat(part)
		if err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return refuse(part + " is a symbolic link")
		}
		if err == nil && part == name && !durable.IsFile(info) {
			return refuse("it is not a regular file")
		}
		if err != nil && g.disk.IsTooLong(part) {
			return hint.With(refuse("the name is too long for this disk"),
				"rename the file in a clone that has it, or keep only its table: aergo add --untrack --everywhere "+hint.Quote(name))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// CheckExternal returns an error unless name, a working file outside the clone's folder, may be written. It
// must exist and be a regular file.
func CheckExternal(name string) error {
	info, err := os.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	}
	if err == nil && !durable.IsFile(info) {
		return hint.With(fmt.Errorf("%s: %w: it is not a regular file", name, filetext.ErrPath), "name a file, not a folder, link or device")
	}
	return err
}

// AbsentError means that a working file outside the clone's folder is not there. The file stays tracked, and
// aergo does not write it again, because it may come back with edits. It matches fs.ErrNotExist.
type AbsentError struct {
	Path      string
	isDeleted bool // its marker is there, so its drive is too
}

func (e *AbsentError) Error() string {
	if e.isDeleted {
		return "it is missing"
	}
	return "it is missing, or its drive is not connected"
}

// Unwrap returns fs.ErrNotExist.
func (e *AbsentError) Unwrap() error { return fs.ErrNotExist }

// IsDeleted reports whether err is an [AbsentError] for a file whose folder is within reach.
func IsDeleted(err error) bool {
	absent, ok := errors.AsType[*AbsentError](err)
	return ok && absent.isDeleted
}

// IsDisposable reports whether a file is this clone's alone, is closed, and has no edits. With needsCommit,
// added edits count until they are committed.
func (g *Guard) IsDisposable(name string, needsCommit bool) bool {
	if !g.record.IsMovable(name) || g.CheckPlace(name) != nil || g.disk.CheckClosed(name) != nil {
		return false
	}
	if w := g.record.Files[name]; w != nil && filename.IsWorkbook(name) && (w.IsPrivate || w.Form.Shared == "") {
		return false // it may have sheets that no commit has
	}
	for _, part := range g.record.WithOtherTables(name) {
		w := g.record.StateOf(part)
		_, isEdited, err := g.record.ReadIfTouched(part, w)
		if err != nil || isEdited || needsCommit && w.Shows.Block == "" || w.RenamedFrom != "" {
			return false
		}
	}
	return true
}

// Rename renames a file that is closed.
func (g *Guard) Rename(old, name string) error {
	if err := errors.Join(g.CheckPlace(old), g.disk.CheckClosed(old)); err != nil {
		return err
	}
	if err := g.disk.Root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	return atomicfile.Rename(g.disk.Root, old, name)
}

// MoveAside gives a working file an unused name with the extension .damaged, and returns that name.
func (g *Guard) MoveAside(name string) (string, error) {
	if err := g.CheckPath(name); err != nil {
		return "", err
	}
	if err := g.disk.CheckClosed(name); err != nil {
		return "", err
	}
	aside := filename.Sibling(name, "", ".damaged")
	for n := 2; ; n++ {
		if _, err := g.disk.Root.Lstat(aside); errors.Is(err, fs.ErrNotExist) {
			return aside, atomicfile.Rename(g.disk.Root, name, aside)
		} else if err != nil {
			return "", err
		}
		aside = filename.Sibling(name, "", fmt.Sprintf(".%d.damaged", n))
	}
}
