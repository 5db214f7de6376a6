package store

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// packDir is the folder that holds a store's packs. It provides ranged reads, syncs and atomic replacement.
//
// It has a lock because not every billy filesystem is safe for concurrent use. Reads share the lock, while
// changes of names or lengths take it exclusively.
type packDir struct {
	FS billy.Filesystem
	mu sync.RWMutex
}

// List returns the sizes of the files by name. A folder that does not exist is empty.
func (d *packDir) List() (map[string]int64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	infos, err := durable.List(d.FS, ".")
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list packs: %w", err)
	}
	sizes := make(map[string]int64, len(infos))
	for _, info := range infos {
		if !info.IsDir() {
			sizes[info.Name()] = info.Size()
		}
	}
	return sizes, nil
}

// Names returns the names of the files. It is much cheaper than List.
func (d *packDir) Names() ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	names, err := durable.Names(d.FS, ".")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("list packs: %w", err)
	}
	return names, nil
}

// Exists reports whether there is a file of this name.
func (d *packDir) Exists(name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, err := d.FS.Stat(name)
	return err == nil
}

// Open opens a file for reading.
func (d *packDir) Open(name string) (billy.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.FS.Open(name)
}

// OpenWrite opens a file for appending at offset; at offset 0 it makes the file, or empties it.
func (d *packDir) OpenWrite(name string, offset int64) (billy.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	flag := os.O_RDWR
	if offset == 0 {
		flag |= os.O_CREATE | os.O_TRUNC
	}
	f, err := d.FS.OpenFile(name, flag, 0o666)
	if err != nil {
		return nil, err
	}
	if _, err := f.Seek(offset, io.SeekStart); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Size returns the length of an open file.
func (d *packDir) Size(f billy.File) (int64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return f.Seek(0, io.SeekEnd)
}

// ReadAt fills b from offset. It returns io.ErrUnexpectedEOF if the file ends first.
func (d *packDir) ReadAt(f billy.File, b []byte, offset int64) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	n, err := f.ReadAt(b, offset)
	return fullReadError(n, len(b), err)
}

// SalvageAt is ReadAt for scans, which tell a torn tail from damage: see crypt.SalvageAt.
func (d *packDir) SalvageAt(f billy.File, b []byte, offset int64) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	n, err := crypt.SalvageAt(f, b, offset)
	return fullReadError(n, len(b), err)
}

func fullReadError(n, want int, err error) error {
	switch {
	case n == want:
		return nil
	case err == nil || errors.Is(err, io.EOF):
		return io.ErrUnexpectedEOF
	}
	return err
}

// ReadSome is like ReadAt, but returns a short count instead of an error if the file ends first.
func (d *packDir) ReadSome(f billy.File, b []byte, offset int64) (int, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	n, err := f.ReadAt(b, offset)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// Write appends all of b to a file from OpenWrite.
func (d *packDir) Write(f billy.File, b []byte) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	n, err := f.Write(b)
	if err == nil && n != len(b) {
		err = io.ErrShortWrite
	}
	return err
}

// Truncate cuts the named file and makes that durable.
func (d *packDir) Truncate(name string, size int64) error {
	f, err := d.OpenWrite(name, size)
	if err != nil {
		return err
	}
	d.mu.Lock()
	err = f.Truncate(size)
	d.mu.Unlock()
	return durable.Close(f, err)
}

// SyncNames makes the names in the folder durable. It does not block readers while it waits for the disk.
func (d *packDir) SyncNames() error { return durable.Folder(lockedFS{d.FS, d}, ".") }

// lockedFS is the filesystem of a packDir. It takes the lock to open a file.
type lockedFS struct {
	billy.Filesystem
	of *packDir
}

func (l lockedFS) Open(name string) (billy.File, error) { return l.of.Open(name) }

// Remove removes a file if it exists. The removal is durable after SyncNames.
func (d *packDir) Remove(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.FS.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// Rename renames a file. The new name is durable after SyncNames.
func (d *packDir) Rename(from, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.FS.Rename(from, to)
}

// Link hard-links a file of another folder into this folder, under the same name. See durable.Link.
func (d *packDir) Link(from *packDir, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return durable.Link(from.FS, d.FS, name)
}

// Replace writes a whole file under a temporary name, syncs it, and renames it.
func (d *packDir) Replace(name string, data []byte) error {
	tmp := name + ".tmp"
	f, err := d.OpenWrite(tmp, 0)
	if err != nil {
		return err
	}
	return atomicfile.Commit(d, tmp, name, durable.Close(f, d.Write(f, data)))
}

// ReadAll reads a file of at most maxBytes whole.
func (d *packDir) ReadAll(name string, maxBytes int64) ([]byte, error) {
	f, err := d.Open(name)
	if err != nil {
		return nil, err
	}
	size, err := d.Size(f)
	if err == nil && size > maxBytes {
		err = hint.With(fmt.Errorf("%s: %d bytes, above the limit of %d", name, size, maxBytes),
			"that file of the repository is too large to be valid; run aergo fsck to list the damage")
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	b := make([]byte, size)
	err = d.ReadAt(f, b, 0)
	return b, errors.Join(err, f.Close())
}
