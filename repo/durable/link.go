package durable

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"
)

// Link hard-links a file of one folder into another, under the same name. Both have to be Disks on one file
// system. The file has to belong to the user of this process, and must not be in a group's folder, where
// others could change it. The new name is durable once the folder is synced.
func Link(from, to billy.Filesystem, name string) error {
	there, ok := from.(*disk)
	here, too := to.(*disk)
	if !ok || !too {
		return errors.ErrUnsupported
	}
	if _, shared := groupRights(filepath.Dir(there.path(name))); shared {
		return errors.ErrUnsupported
	}
	at := here.path(name)
	err := os.Link(there.path(name), at)
	if errors.Is(err, os.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(at), 0o755); err != nil {
			return err
		}
		err = os.Link(there.path(name), at)
	}
	if err != nil {
		return err
	}
	info, err := os.Lstat(at)
	if err == nil && !(IsFile(info) && isOwn(info)) {
		err = errors.ErrUnsupported
	}
	if err != nil {
		return errors.Join(err, os.Remove(at))
	}

	addSharer(filepath.Dir(at), filepath.Dir(there.path(name)))
	addSharer(filepath.Dir(there.path(name)), filepath.Dir(at))
	return nil
}

// A file does not record its other hard links. So beside each folder that shares files by hard links there is
// a file with this suffix, which lists the other folders involved.
const sharersSuffix = ".shared"

func sharersOf(folder string) []string {
	text, _ := os.ReadFile(folder + sharersSuffix) // most folders have none
	return strings.FieldsFunc(string(text), func(c rune) bool { return c == '\n' })
}

// addSharer adds other to the list of folders with which folder shares files, and drops folders that no
// longer exist. The list is used only for a message, so a failure to write it is ignored.
func addSharer(folder, other string) {
	other, err := filepath.Abs(other)
	known := sharersOf(folder)
	if err != nil || slices.Contains(known, other) {
		return
	}

	known = slices.DeleteFunc(known, func(path string) bool {
		_, err := os.Stat(path)
		return errors.Is(err, os.ErrNotExist)
	})
	_ = os.WriteFile(folder+sharersSuffix, []byte(strings.Join(append(known, other), "\n")+"\n"), 0o644)
}

// OtherNames returns the sorted paths under which Link has shared a file with other folders, directly or
// indirectly. more counts the file's remaining hard links, such as those in a folder that has since been
// moved.
func OtherNames(fs billy.Filesystem, name string) (paths []string, more int) {
	on, ok := fs.(*disk)
	if !ok {
		return nil, 0
	}
	own, err := filepath.Abs(on.path(name))
	if err != nil {
		return nil, 0
	}
	file, err := os.Stat(own)
	if err != nil {
		return nil, 0
	}

	folders := []string{filepath.Dir(own)}
	for i := 0; i < len(folders); i++ {
		for _, other := range sharersOf(folders[i]) {
			if !slices.ContainsFunc(folders, func(known string) bool { return isSame(known, other) }) {
				folders = append(folders, other)
			}
		}
		if path := filepath.Join(folders[i], filepath.Base(own)); i > 0 && isSame(own, path) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths, max(0, linkCount(file)-1-len(paths))
}

// isSame reports whether two paths lead to one file.
func isSame(a, b string) bool {
	first, err := os.Stat(a)
	second, otherErr := os.Stat(b)
	return a == b || err == nil && otherErr == nil && os.SameFile(first, second)
}
