package bucket

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
)

// FS is a Folder, or one of its subfolders, as a billy filesystem.
type FS struct {
	*Folder
	base string
}

var _ billy.Filesystem = (*FS)(nil)

// clean returns a path without dot elements, and without leading or trailing slashes. "" is the top folder.
func clean(name string) string { return strings.TrimPrefix(path.Clean("/"+name), "/") }

func (s *FS) at(name string) string { return clean(path.Join("/", s.base, clean(name))) }

func split(name string) (folder, last string) {
	folder, last = path.Split(name)
	return strings.TrimSuffix(folder, "/"), last
}

func pathError(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }

// link puts the file n at the path name, replacing any file there, and creates missing parent folders. The
// caller holds mu.
func (f *Folder) link(name string, n *inode) {
	if old := f.files[name]; old != nil && old != n {
		old.path = ""
	}
	n.path = name
	f.files[name] = n
	folder, last := split(name)
	f.makeFolder(folder)
	f.folders[folder][last] = true
}

// unlink removes the file at the path name. The caller holds mu.
func (f *Folder) unlink(name string) {
	if n := f.files[name]; n != nil {
		n.path = ""
	}
	delete(f.files, name)
	folder, last := split(name)
	delete(f.folders[folder], last)
}

// makeFolder creates a folder and its missing parents. The caller holds mu.
func (f *Folder) makeFolder(name string) {
	if f.folders[name] != nil {
		return
	}
	f.folders[name] = map[string]bool{}
	folder, last := split(name)
	f.makeFolder(folder)
	f.folders[folder][last] = true
}

// Create implements billy.Filesystem.
func (s *FS) Create(name string) (billy.File, error) {
	return s.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

// Open implements billy.Filesystem.
func (s *FS) Open(name string) (billy.File, error) { return s.OpenFile(name, os.O_RDONLY, 0) }

// OpenFile implements billy.Filesystem. A folder can be opened, to be synced.
func (s *FS) OpenFile(name string, flag int, _ os.FileMode) (billy.File, error) {
	if err := s.ensureFresh(); err != nil {
		return nil, pathError("open", name, err)
	}
	at := s.at(name)
	writes := flag&(os.O_WRONLY|os.O_RDWR) != 0
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.files[at]
	switch {
	case s.folders[at] != nil && (writes || flag&os.O_CREATE != 0):
		return nil, pathError("open", name, errIsFolder)
	case s.folders[at] != nil:
		return &handle{folder: s.Folder, name: name, node: &inode{path: at, content: &file{}}}, nil
	case n != nil && flag&(os.O_CREATE|os.O_EXCL) == os.O_CREATE|os.O_EXCL:
		return nil, pathError("open", name, fs.ErrExist)
	case n == nil && flag&os.O_CREATE == 0:
		return nil, pathError("open", name, fs.ErrNotExist)
	case n == nil:
		n = &inode{content: &file{ID: newID()}}
		s.link(at, n)
		s.markDirty(at)
	case flag&os.O_TRUNC != 0 && n.content.size() > 0:
		n.content = &file{ID: n.content.ID, Rev: n.content.Rev}
		s.markDirty(at)
	}
	return &handle{folder: s.Folder, name: name, node: n, writes: writes, appends: flag&os.O_APPEND != 0, streaming: s.isStreaming(at)}, nil
}

var errIsFolder = errors.New("is a folder")

// newID returns a random, nonzero file ID.
func newID() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return binary.BigEndian.Uint64(b[:])>>1 | 1
}

// Stat implements billy.Filesystem.
func (s *FS) Stat(name string) (os.FileInfo, error) {
	if err := s.ensureFresh(); err != nil {
		return nil, pathError("stat", name, err)
	}
	at := s.at(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.info(at); i != nil {
		return i, nil
	}
	return nil, pathError("stat", name, fs.ErrNotExist)
}

// info describes a file or a folder, nil if there is none. The caller holds mu.
func (f *Folder) info(at string) *info {
	if n := f.files[at]; n != nil {
		i := &info{name: path.Base(at), size: n.content.size()}
		if parts := n.content.Parts; len(parts) > 0 && len(n.content.Tail) == 0 {
			i.lastPart = parts[len(parts)-1].Object
		}
		return i
	}
	if f.folders[at] != nil {
		return &info{name: path.Base("/" + at), folder: true}
	}
	return nil
}

// Lstat implements billy.Filesystem.
func (s *FS) Lstat(name string) (os.FileInfo, error) { return s.Stat(name) }

// ReadDir implements billy.Filesystem.
func (s *FS) ReadDir(name string) ([]os.FileInfo, error) {
	if err := s.ensureFresh(); err != nil {
		return nil, pathError("open", name, err)
	}
	at := s.at(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	names, ok := s.folders[at]
	if !ok {
		return nil, pathError("open", name, fs.ErrNotExist)
	}
	infos := make([]os.FileInfo, 0, len(names))
	for n := range names {
		infos = append(infos, s.info(path.Join(at, n)))
	}
	slices.SortFunc(infos, func(a, b os.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return infos, nil
}

// MkdirAll implements billy.Filesystem. Other processes see a folder only once it contains a file.
func (s *FS) MkdirAll(name string, _ os.FileMode) error {
	if err := s.ensureFresh(); err != nil {
		return pathError("mkdir", name, err)
	}
	at := s.at(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	for above := at; above != ""; above, _ = split(above) {
		if s.files[above] != nil {
			return pathError("mkdir", name, fs.ErrExist)
		}
	}
	s.makeFolder(at)
	return nil
}

// Rename implements billy.Filesystem.
func (s *FS) Rename(from, to string) error {
	if err := s.ensureFresh(); err != nil {
		return pathError("rename", from, err)
	}
	a, b := s.at(from), s.at(to)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.folders[b] != nil:
		return pathError("rename", to, errIsFolder)
	case s.files[a] != nil:
		s.move(a, b)
	case s.folders[a] != nil:
		s.moveFolder(a, b)
	default:
		return pathError("rename", from, fs.ErrNotExist)
	}
	return nil
}

func (f *Folder) move(from, to string) {
	if from == to {
		return
	}
	n := f.files[from]
	f.unlink(from)
	f.link(to, n)
	f.markDirty(from)
	f.markDirty(to)
}

func (f *Folder) moveFolder(from, to string) {
	f.makeFolder(to)
	for name := range f.folders[from] {
		if at := path.Join(from, name); f.files[at] != nil {
			f.move(at, path.Join(to, name))
		} else {
			f.moveFolder(at, path.Join(to, name))
		}
	}
	f.removeFolder(from)
}

func (f *Folder) removeFolder(at string) {
	delete(f.folders, at)
	folder, last := split(at)
	delete(f.folders[folder], last)
}

// Remove implements billy.Filesystem.
func (s *FS) Remove(name string) error {
	if err := s.ensureFresh(); err != nil {
		return pathError("remove", name, err)
	}
	at := s.at(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.files[at] != nil:
		s.unlink(at)
		s.markDirty(at)
	case s.folders[at] == nil:
		return pathError("remove", name, fs.ErrNotExist)
	case at == "" || len(s.folders[at]) > 0:
		return pathError("remove", name, hint.With(errors.New("folder is not empty"),
			"remove the files in that folder first, or leave it in place"))
	default:
		s.removeFolder(at)
	}
	return nil
}

// Join implements billy.Filesystem.
func (s *FS) Join(elem ...string) string { return path.Join(elem...) }

// TempFile implements billy.Filesystem.
func (s *FS) TempFile(dir, prefix string) (billy.File, error) {
	return s.OpenFile(path.Join(dir, prefix+randomName()), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}

// Symlink implements billy.Filesystem. It is unsupported.
func (s *FS) Symlink(_, link string) error { return pathError("symlink", link, errors.ErrUnsupported) }

// Readlink implements billy.Filesystem. It is unsupported.
func (s *FS) Readlink(link string) (string, error) {
	return "", pathError("readlink", link, errors.ErrUnsupported)
}

// Chroot implements billy.Filesystem.
func (s *FS) Chroot(name string) (billy.Filesystem, error) { return &FS{s.Folder, s.at(name)}, nil }

// Root implements billy.Filesystem.
func (s *FS) Root() string { return "/" + s.base }

// info describes a file or a folder.
type info struct {
	name   string
	size   int64
	folder bool

	lastPart string // the object in which the file ends; empty if it ends in the root
}

func (i *info) Name() string { return i.name }
func (i *info) Size() int64  { return i.size }
func (i *info) Mode() fs.FileMode {
	if i.folder {
		return fs.ModeDir | 0o777
	}
	return 0o666
}

// ModTime returns the current time, so that no caller infers from it that a file is unchanged.
func (i *info) ModTime() time.Time { return time.Now() }
func (i *info) IsDir() bool        { return i.folder }

// Sys returns the name of the stored object that holds the end of the file. This name and the file's size
// together identify the end of the file. Sys returns nil if the end of the file is not in such an object.
func (i *info) Sys() any {
	if i.lastPart == "" {
		return nil
	}
	return i.lastPart
}
