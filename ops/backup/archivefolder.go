package backup

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
)

// ArchiveFolder presents the contents of an archive as a read-only file system.
type ArchiveFolder struct {
	Manifest Manifest
	fs       billy.Filesystem
	archive  string
	files    map[string]fileLocation
	base     string // subfolder within the archive, without a trailing slash; empty for the root
}

var _ billy.Filesystem = (*ArchiveFolder)(nil)

// fileLocation locates the content of an archived file.
type fileLocation struct {
	file          string
	offset, bytes int64
}

func (f *ArchiveFolder) cleanPath(typed string) string {
	return strings.TrimPrefix(path.Join("/", f.base, path.Join("/", typed)), "/")
}

// Open implements billy.Filesystem.
func (f *ArchiveFolder) Open(name string) (billy.File, error) {
	return f.OpenFile(name, os.O_RDONLY, 0)
}

// OpenFile implements billy.Filesystem.
func (f *ArchiveFolder) OpenFile(name string, flag int, _ os.FileMode) (billy.File, error) {
	at, ok := f.files[f.cleanPath(name)]
	switch {
	case flag&(os.O_WRONLY|os.O_RDWR|os.O_CREATE|os.O_TRUNC) != 0:
		return nil, readOnlyError("open", name)
	case !ok:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	in, err := f.fs.Open(at.file)
	if err != nil {
		return nil, err
	}
	return &file{SectionReader: io.NewSectionReader(in, at.offset, at.bytes), Closer: in, name: name}, nil
}

// file is an open file of an archive.
type file struct {
	*io.SectionReader
	io.Closer
	name string
}

func (f *file) Name() string              { return f.name }
func (f *file) Write([]byte) (int, error) { return 0, readOnlyError("write", f.name) }
func (f *file) Truncate(int64) error      { return readOnlyError("truncate", f.name) }
func (f *file) Lock() error               { return nil }
func (f *file) Unlock() error             { return nil }

func readOnlyError(op, name string) error {
	return &fs.PathError{Op: op, Path: name, Err: hint.With(fmt.Errorf("backups and bundles are read-only: %w", fs.ErrPermission),
		"to make changes, clone it first: aergo clone FILE DIR")}
}

// Stat implements billy.Filesystem.
func (f *ArchiveFolder) Stat(name string) (os.FileInfo, error) {
	at := f.cleanPath(name)
	if p, ok := f.files[at]; ok {
		return fileInfo{path.Base(at), p.bytes, false}, nil
	}
	for other := range f.files {
		if at == "" || strings.HasPrefix(other, at+"/") {
			return fileInfo{path.Base("/" + at), 0, true}, nil
		}
	}
	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// Lstat implements billy.Filesystem.
func (f *ArchiveFolder) Lstat(name string) (os.FileInfo, error) { return f.Stat(name) }

// ReadDir implements billy.Filesystem.
func (f *ArchiveFolder) ReadDir(name string) ([]os.FileInfo, error) {
	prefix := f.cleanPath(name) + "/"
	if prefix == "/" {
		prefix = ""
	}
	found := map[string]os.FileInfo{}
	for other, at := range f.files {
		rest, ok := strings.CutPrefix(other, prefix)
		if !ok {
			continue
		}
		first, _, isFolder := strings.Cut(rest, "/")
		if isFolder {
			at.bytes = 0
		}
		found[first] = fileInfo{first, at.bytes, isFolder}
	}
	if len(found) == 0 {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b os.FileInfo) int { return strings.Compare(a.Name(), b.Name()) }), nil
}

// Chroot implements billy.Filesystem.
func (f *ArchiveFolder) Chroot(name string) (billy.Filesystem, error) {
	below := *f
	below.base = f.cleanPath(name)
	return &below, nil
}

// Root implements billy.Filesystem.
func (f *ArchiveFolder) Root() string { return "/" + f.base }

// Join implements billy.Filesystem.
func (f *ArchiveFolder) Join(elem ...string) string { return path.Join(elem...) }

// Create implements billy.Filesystem.
func (f *ArchiveFolder) Create(name string) (billy.File, error) {
	return nil, readOnlyError("create", name)
}

// Rename implements billy.Filesystem.
func (f *ArchiveFolder) Rename(from, _ string) error { return readOnlyError("rename", from) }

// Remove implements billy.Filesystem.
func (f *ArchiveFolder) Remove(name string) error { return readOnlyError("remove", name) }

// MkdirAll implements billy.Filesystem.
func (f *ArchiveFolder) MkdirAll(name string, _ os.FileMode) error {
	return readOnlyError("mkdir", name)
}

// TempFile implements billy.Filesystem.
func (f *ArchiveFolder) TempFile(_, prefix string) (billy.File, error) {
	return nil, readOnlyError("create", prefix)
}

// Symlink implements billy.Filesystem.
func (f *ArchiveFolder) Symlink(_, link string) error { return readOnlyError("link", link) }

// Readlink implements billy.Filesystem.
func (f *ArchiveFolder) Readlink(string) (string, error) { return "", billy.ErrNotSupported }

// fileInfo describes a file or a folder.
type fileInfo struct {
	name  string
	bytes int64
	dir   bool
}

func (i fileInfo) Name() string       { return i.name }
func (i fileInfo) Size() int64        { return i.bytes }
func (i fileInfo) IsDir() bool        { return i.dir }
func (i fileInfo) ModTime() time.Time { return time.Time{} }
func (i fileInfo) Sys() any           { return nil }
func (i fileInfo) Mode() fs.FileMode {
	if i.dir {
		return fs.ModeDir | 0o555
	}
	return 0o444
}

// Filter returns a view of the folder with only the files for which keep returns true.
func (f *ArchiveFolder) Filter(keep func(name string) bool) *ArchiveFolder {
	out := *f
	out.files = maps.Clone(f.files)
	maps.DeleteFunc(out.files, func(name string, _ fileLocation) bool { return !keep(name) })
	return &out
}
