package worktree

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
)

// A survey remembers what one pass over the working files has learned about their folders, which is the same
// for all files in them. The user may save a file at any moment, so it remembers only the one that is being
// examined. Outside a pass it remembers nothing.
type survey struct {
	isFolderAt map[string]bool        // only the paths that are folders
	clones     map[string]cloneFolder // by absolute path

	examined string
	info     fs.FileInfo // of examined; nil if it is unknown or missing
}

// A cloneFolder says which clone, if any, is in a folder.
type cloneFolder struct {
	isThis bool
	record record // of another clone; empty if there is none
}

// begin starts a pass, which lasts until end is called.
func (s *survey) begin() (end func()) {
	*s = survey{isFolderAt: map[string]bool{}, clones: map[string]cloneFolder{}}
	return func() { *s = survey{} }
}

// examine lets the checks of one file share one look at it, until end or forget is called.
func (s *survey) examine(name string) (end func()) {
	s.examined, s.info = name, nil
	return func() { s.examined, s.info = "", nil }
}

// forget makes the next lstat ask the disk.
func (s *survey) forget() { s.info = nil }

// isFolder reports whether a path below root is a folder, and not a link to one.
func (s *survey) isFolder(root *os.Root, name string) bool {
	if name == "." || s.isFolderAt[name] {
		return true
	}
	info, err := root.Lstat(name)
	isFolder := err == nil && info.IsDir()
	if isFolder && s.isFolderAt != nil {
		s.isFolderAt[name] = true
	}
	return isFolder
}

// lstat is root.Lstat. That opens each folder on the way, to see that it stays below root, which lstat does
// once for all files of a folder.
func (s *survey) lstat(root *os.Root, name string) (fs.FileInfo, error) {
	if name == s.examined && s.info != nil {
		return s.info, nil
	}
	if s.isFolderAt != nil && filepath.IsLocal(name) && s.isFolder(root, path.Dir(name)) {
		if info, err := os.Lstat(filepath.Join(root.Name(), name)); err == nil {
			if name == s.examined {
				s.info = info
			}
			return info, nil
		}
	}
	return root.Lstat(name)
}

// cloneIn returns the clone in a folder, as the clone in root sees it.
func (s *survey) cloneIn(root *os.Root, folder string) cloneFolder {
	c, isKnown := s.clones[folder]
	if isKnown {
		return c
	}
	c.isThis = folder == root.Name() || isSameFile(folder, root.Name())
	if !c.isThis {
		c.record = recordIn(folder)
	}
	if s.clones != nil {
		s.clones[folder] = c
	}
	return c
}
