package worktree

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
)

// A file that does not lie below the folder of the repository is a working file in this clone alone. It is known by its
// absolute path, and no longer once it has gone from its folder. Its tie stands in the record: others never hear of it.

func isElsewhere(name string) bool { return filepath.IsAbs(name) }

// versioned returns the path by which all clones are to know a file, empty for one elsewhere.
func versioned(name string) string {
	if isElsewhere(name) {
		return ""
	}
	return name
}

// mayTie is check for a file that somebody has named, which may lie anywhere.
func (t *Tree) mayTie(name string) error {
	if !isElsewhere(name) || formatOf(name) == "" {
		return t.check(name)
	}
	return checkElsewhere(name)
}

// withElsewhere adds the files elsewhere to the ties.
func (t *Tree) withElsewhere(ties map[string]string) {
	for name, w := range t.record.Files {
		if isElsewhere(name) {
			ties[name] = w.Table
		}
	}
}

// forgetGone ends the ties of files elsewhere that somebody has removed. Where the whole folder is missing, as that of a
// disk that is not connected, they stay.
func (t *Tree) forgetGone() {
	maps.DeleteFunc(t.record.Files, func(name string, _ *written) bool {
		if !isElsewhere(name) {
			return false
		}
		_, gone := os.Lstat(name)
		_, noFolder := os.Stat(filepath.Dir(name))
		return errors.Is(gone, fs.ErrNotExist) && noFolder == nil
	})
}

// folder returns where a working file lies, and its name there.
func (t *Tree) folder(name string) (*os.Root, string, error) {
	if !isElsewhere(name) {
		return t.root, name, nil
	}
	at, base := filepath.Split(name)
	if in := t.elsewhere[at]; in != nil {
		return in, base, nil
	}
	in, err := os.OpenRoot(at)
	if err == nil {
		t.elsewhere[at] = in
	}
	return in, base, err
}

func (t *Tree) stat(name string) (fs.FileInfo, error) {
	in, base, err := t.folder(name)
	if err != nil {
		return nil, err
	}
	return in.Stat(base)
}

func (t *Tree) read(name string) ([]byte, error) {
	in, base, err := t.folder(name)
	if err != nil {
		return nil, err
	}
	return in.ReadFile(base)
}

// put writes a working file, which appears whole or not at all. It fails with ErrOpen under an open spreadsheet.
func (t *Tree) put(name string, data []byte) error {
	if err := t.checkClosed(name); err != nil {
		return err
	}
	if then, wasRead := t.seen[name]; wasRead {
		if now, _ := t.stamp(name); now != then {
			return errors.New("somebody is saving it")
		}
	}
	delete(t.seen, name)
	in, base, err := t.folder(name)
	if err != nil {
		return err
	}
	return replace(in, base, data)
}

// checkElsewhere says whether a file elsewhere may be written to.
func checkElsewhere(name string) error {
	info, err := os.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	}
	if err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s: %w: it is no ordinary file", name, ErrPath)
	}
	return err
}
