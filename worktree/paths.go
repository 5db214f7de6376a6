package worktree

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"aergo/internal/hint"
	"aergo/ops/filetext"
	"aergo/repo"
	"aergo/repo/durable"
)

// isExternal reports whether a file is outside the repository's parent folder. Such a file is tracked in this
// clone only, by its absolute path in the record, and is forgotten once it is deleted. No other clone may use
// it meanwhile (owner.go).

func isExternal(name string) bool { return filepath.IsAbs(name) }

// checkTrackable is like checkPath for a file that the user has named, which may be anywhere.
func (t *Tree) checkTrackable(name string) error {
	if !isExternal(name) || formatOf(name) == "" {
		return t.checkPath(name)
	}
	return checkExternal(name)
}

// forbiddenInPaths has the characters that would change a path's meaning in a clone on Windows.
const forbiddenInPaths = `\:`

// checkPath is like checkPlace for a file with rows, which must have a supported format.
func (t *Tree) checkPath(name string) error {
	if formatOf(name) == "" {
		return fmt.Errorf("%s: %w: only CSV, TSV, JSON, JSON lines, YAML, TOML, XLSX and ODS files are supported", name, ErrPath)
	}
	return t.checkPlace(name)
}

// checkPlace returns an error unless a path from a repository is safe to write: below the folder, outside the
// repository, through no link, and not git's.
func (t *Tree) checkPlace(name string) error {
	if t.record.Git.has(name) {
		return leftToGitError(name)
	}
	if t.record.Files[pathOf(name)] != nil {
		name = pathOf(name)
	}
	refuse := func(why string) error { return fmt.Errorf("%s: %w: %s", name, ErrPath, why) }
	if isExternal(name) && t.record.Files[name] != nil {
		if t.isMissing(name) {
			m, _ := t.readMarker(name)
			return &AbsentError{Path: name, isDeleted: m != nil}
		}
		return checkExternal(name)
	}
	if fs.ValidPath(name) && !filepath.IsLocal(name) {
		return refuse("Windows does not allow this name")
	}
	if !filepath.IsLocal(name) || path.Clean(name) != name || strings.ContainsAny(name, forbiddenInPaths) {
		return refuse("it is outside the repository's folder")
	}
	for part := name; part != "."; part = path.Dir(part) {
		if strings.HasPrefix(path.Base(part), ".") {
			return refuse(path.Base(part) + " begins with a dot")
		}
		if part != name && isShortName(path.Base(part)) {
			return refuse("on Windows, " + part + " may stand for a hidden folder")
		}
		if part != name && t.survey.isFolder(t.root, part) {
			continue
		}
		info, err := t.survey.lstat(t.root, part)
		if err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return refuse(part + " is a symbolic link")
		}
		if err == nil && part == name && !durable.IsFile(info) {
			return refuse("it is not a regular file")
		}
		if err != nil && t.isTooLong(part) {
			return hint.With(refuse("the name is too long for this disk"),
				"rename the file in a clone that has it, or keep only its table: aergo add --untrack --everywhere "+hint.Quote(name))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// isShortName reports whether a name has the form of AERGO~1, by which Windows also knows .aergo.
func isShortName(name string) bool {
	const maxStem = 6
	stem, number, _ := strings.Cut(strings.TrimRight(name, ". "), "~")
	return len(stem) <= maxStem && len(number) == 1 && isDigits(number)
}

// isTooLong reports whether the disk refuses an element of a path for its length. It looks each element up at
// the top of the folder, because the path's folders may not exist yet.
func (t *Tree) isTooLong(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(element string) bool {
		_, err := t.root.Lstat(element)
		return errors.Is(err, syscall.ENAMETOOLONG)
	})
}

// maxNameBytes is the length of the longest file name that all common disks allow.
const maxNameBytes = 255

// siblingName returns the path of a file that aergo keeps beside the named file, such as a/.stock.csv.new for
// a/stock.csv. If the prefix and suffix would make the name too long, a hash replaces the name's end.
func siblingName(name, prefix, suffix string) string {
	folder, base := path.Split(name)
	room := maxNameBytes - len(prefix) - len(suffix)
	if len(base) > room {
		hash := sha256.Sum256([]byte(base))
		end := fmt.Sprintf("-%x", hash[:8])
		base = strings.ToValidUTF8(base[:room-len(end)], "") + end
	}
	return folder + prefix + base + suffix
}

// formatOf returns the format of a working file from its name, or "" if the format is not supported.
func formatOf(name string) string {
	return filetext.FormatOf(pathOf(name))
}

// Path turns an absolute path into a working file's name. The path of a file outside the folder stays
// absolute.
func (t *Tree) Path(absolute string) (string, error) {
	if t.record.Files[absolute] != nil { // its folder may have become a link since it was added
		return absolute, nil
	}
	absolute = filepath.Join(followLinks(filepath.Dir(absolute)), filepath.Base(absolute))
	name, isInside := relativeTo(followLinks(t.root.Name()), absolute)
	if !isInside {
		return t.respell(absolute), checkExternal(absolute)
	}
	name = t.respell(name)
	if isOtherTable(name) && t.record.Files[name] == nil {
		return "", fmt.Errorf("%s: %w", name, ErrUntracked)
	}
	if t.isTooLong(name) { // no such file can exist here, but the user may want to untrack it
		return name, nil
	}
	if t.record.Git.has(name) { // it still stands for its table
		return name, nil
	}
	return name, t.checkPlace(name)
}

// checkExternal returns an error unless name, a working file outside the clone's folder, may be written. It
// must exist and be a regular file.
func checkExternal(name string) error {
	info, err := os.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	}
	if err == nil && !durable.IsFile(info) {
		return hint.With(fmt.Errorf("%s: %w: it is not a regular file", name, ErrPath), "name a file, not a folder, link or device")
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
	var absent *AbsentError
	return errors.As(err, &absent) && absent.isDeleted
}

// isBelow reports whether a working file is in a folder, given by its absolute path, or in one of its
// subfolders.
func (t *Tree) isBelow(name, folder string) bool {
	return isWithin(filepath.Dir(t.absolute(name)), folder)
}

// isWithin reports whether folder is other or lies below it, after following symbolic links.
func isWithin(folder, other string) bool {
	_, missing := os.Stat(folder)
	_, isInside := relativeTo(followLinks(other), followLinks(folder))
	return missing == nil && isInside
}

// followLinks resolves the symbolic links in a path if it can. On Windows that needs the right to list every
// folder above, which people often lack on a network drive.
func followLinks(folder string) string {
	if target, err := filepath.EvalSymlinks(folder); err == nil {
		return target
	}
	return folder
}

// IsFileName reports whether name has the suffix of a format that a working file can have.
func IsFileName(name string) bool { return path.Ext(name) != "" && formatOf(name) != "" }

// TableOf returns the table of the working file at an absolute path, empty if there is none.
func (t *Tree) TableOf(ctx context.Context, absolute string) (string, error) {
	name, err := t.Path(absolute)
	if err != nil {
		return "", nil //nolint:nilerr // no working file can be there
	}
	if formatOf(name) == "" { // most such names are tables, which must be found even if their changes are stale
		plain, err := PlainFiles(ctx, t.api, "")
		if errors.Is(err, repo.ErrStale) {
			plain, err = PlainFiles(ctx, t.api, "HEAD")
		}
		return plain[name], err
	}
	if err := t.detectRenames(ctx); err != nil {
		return "", err
	}
	tracked, err := t.allTracked(ctx)
	for _, w := range t.record.Files {
		if w.RenamedFrom == name {
			return w.Table, err
		}
	}
	return tracked[name], err
}
