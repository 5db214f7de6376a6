package crypt

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/durable"
)

// filesystem shows a folder of encrypted files in decrypted form. This package calls that the plain view.
type filesystem struct {
	billy.Filesystem // holds the stored files
	cipher           *Cipher
	isMixed          bool // see WrapMixed
	hasKeyFile       bool // see WrapFolder
}

// Wrap returns a filesystem that shows the files of stored, which must all be encrypted, in decrypted form.
// If the cipher is nil, it returns stored itself.
func (c *Cipher) Wrap(stored billy.Filesystem) billy.Filesystem {
	if c == nil {
		return stored
	}
	return &filesystem{Filesystem: stored, cipher: c}
}

// WrapMixed is like Wrap, but also reads the files that were written before encryption was added. It suits
// only folders whose files are written once, or replaced as a whole.
func (c *Cipher) WrapMixed(stored billy.Filesystem) billy.Filesystem {
	if c == nil {
		return stored
	}
	return &filesystem{Filesystem: stored, cipher: c, isMixed: true}
}

// Of returns the cipher of a decrypting filesystem such as [Wrap] returns, and nil for any other filesystem.
func Of(view billy.Filesystem) *Cipher {
	if s, ok := view.(*filesystem); ok {
		return s.cipher
	}
	return nil
}

// Stored returns the filesystem of encrypted files that underlies a decrypting filesystem. Any other
// filesystem is returned as it is.
func Stored(view billy.Filesystem) billy.Filesystem {
	if s, ok := view.(*filesystem); ok {
		return s.Filesystem
	}
	return view
}

func (s *filesystem) Create(name string) (billy.File, error) {
	return s.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

func (s *filesystem) Open(name string) (billy.File, error) { return s.OpenFile(name, os.O_RDONLY, 0) }

func (s *filesystem) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	at := s.storedName(name)
	if at != name {
		if err := s.checkKeyFile(); err != nil {
			return nil, err
		}
	}

	storedFlag := flag &^ os.O_APPEND
	if flag&os.O_WRONLY != 0 { // a writer has to read where the file ends
		storedFlag = storedFlag&^os.O_WRONLY | os.O_RDWR
	}
	stored, err := s.Filesystem.OpenFile(at, storedFlag, perm)
	if err != nil {
		return nil, err
	}
	if s.isMixed && flag == os.O_RDONLY && !beginsEncrypted(stored) {
		return stored, nil
	}

	cipher := s.cipher.current
	if s.isMixed {
		cipher = s.cipher
	}
	f := newFile(cipher, stored, name)
	f.folder, f.path = s.Filesystem, at
	f.appends = flag&os.O_APPEND != 0
	return f, nil
}

func beginsEncrypted(stored io.ReaderAt) bool {
	var header [headerBytes]byte
	n, _ := stored.ReadAt(header[:], 0) // the next read reports a failure
	return IsEncrypted(header[:n])
}

func (s *filesystem) TempFile(dir, prefix string) (billy.File, error) {
	stored, err := s.Filesystem.TempFile(dir, prefix)
	if err != nil {
		return nil, err
	}
	return s.cipher.WrapFile(stored), nil
}

func (s *filesystem) Rename(from, to string) error {
	return s.Filesystem.Rename(s.storedName(from), s.storedName(to))
}

func (s *filesystem) Remove(name string) error { return s.Filesystem.Remove(s.storedName(name)) }

func (s *filesystem) Chroot(name string) (billy.Filesystem, error) {
	stored, err := s.Filesystem.Chroot(name)
	if err != nil {
		return nil, err
	}
	return &filesystem{stored, s.cipher, s.isMixed, s.hasKeyFile && isTop(name)}, nil
}

func (s *filesystem) Stat(name string) (os.FileInfo, error) {
	info, err := s.Filesystem.Stat(s.storedName(name))
	if err != nil {
		return nil, err
	}
	return s.plainInfo(name, info)
}

func (s *filesystem) Lstat(name string) (os.FileInfo, error) {
	info, err := s.Filesystem.Lstat(s.storedName(name))
	if err != nil {
		return nil, err
	}
	return s.plainInfo(name, info)
}

func (s *filesystem) ReadDir(folder string) ([]os.FileInfo, error) {
	stored, err := s.Filesystem.ReadDir(folder)
	if err != nil {
		return nil, err
	}

	infos := make([]os.FileInfo, 0, len(stored))
	for _, info := range stored {
		name, isVisible := s.plainName(folder, info.Name())
		if !isVisible {
			continue
		}
		info, err := s.plainInfo(path.Join(folder, name), info)
		if errors.Is(err, fs.ErrNotExist) { // the file has just been removed
			continue
		}
		if err != nil {
			return nil, err
		}
		infos = append(infos, info)
	}
	slices.SortFunc(infos, func(a, b os.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return infos, nil
}

// Names is used by durable.Names. Unlike ReadDir, it opens no file.
func (s *filesystem) Names(folder string) ([]string, error) {
	stored, err := durable.Names(s.Filesystem, folder)
	var names []string
	for _, name := range stored {
		if name, isVisible := s.plainName(folder, name); isVisible {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, err
}

// fileInfo describes an encrypted file as it appears after decryption.
type fileInfo struct {
	os.FileInfo
	name string
	size int64
}

func (i fileInfo) Name() string { return i.name }
func (i fileInfo) Size() int64  { return i.size }

// Stored returns the information about the underlying encrypted file. [durable.Stamp] uses it.
func (i fileInfo) Stored() os.FileInfo { return i.FileInfo }

// plainInfo takes the FileInfo of an encrypted file on disk, and returns the FileInfo of its decrypted
// content. Unless the decrypted size is cached, it must read the end of the file to find that size.
func (s *filesystem) plainInfo(name string, stored os.FileInfo) (os.FileInfo, error) {
	if !durable.IsFile(stored) {
		return stored, nil
	}
	info := fileInfo{FileInfo: stored, name: path.Base(name)}
	if stored.Size() == 0 {
		return info, nil
	}

	version := versionOf(path.Join(s.Root(), name), stored)
	if size, ok := s.cipher.sizes.Get(version); ok {
		info.size = size
		return info, nil
	}

	f, err := s.Filesystem.Open(s.storedName(name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if s.isMixed && !beginsEncrypted(f) {
		return stored, nil
	}
	plain := newFile(s.cipher, f, name)
	if err := plain.refreshEnd(); err != nil {
		return nil, err
	}

	info.size = plain.end.size()
	if plain.end.storedBytes == stored.Size() && version != (fileVersion{}) {
		s.cipher.sizes.Add(version, info.size, 1)
	}
	return info, nil
}

// fileVersion identifies the content of a stored file. The zero value means that the content cannot be
// identified.
type fileVersion struct {
	path        string
	storedBytes int64
	changed     int64  // modification time, for a file on disk
	tag         string // version tag, for a file in an object store
}

// versionOf returns the version of a stored file, or the zero value if the file could change without its
// metadata changing.
func versionOf(name string, stored os.FileInfo) fileVersion {
	const settled = 2 * time.Second // file times are coarse
	if tag, ok := stored.Sys().(string); ok {
		return fileVersion{path: name, storedBytes: stored.Size(), tag: tag}
	}
	if stored.Sys() == nil || time.Since(stored.ModTime()) < settled {
		return fileVersion{}
	}
	return fileVersion{path: name, storedBytes: stored.Size(), changed: stored.ModTime().UnixNano()}
}

const maxCachedSizes = 1 << 15
