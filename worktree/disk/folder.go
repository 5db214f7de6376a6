// Package disk reads and writes working files while other programs may have them open, or be saving them.
package disk

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/internal/parallel"
	"aergo/internal/problem"
	"aergo/worktree/filename"
)

// A Folder is the folder that holds a repository, and those of its external files.
type Folder struct {
	Root *os.Root
	// WhenRead has the stamps of the files that were read, by path. Write refuses a file that has another.
	WhenRead map[string]Stamp
	// IsScratch is set if the files need not survive a crash.
	IsScratch bool

	external map[string]*os.Root
	survey   survey
}

// Open opens a folder, which the caller must close.
func Open(folder string) (*Folder, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	return &Folder{Root: root, WhenRead: map[string]Stamp{}, external: map[string]*os.Root{}}, nil
}

// Close closes all folders.
func (d *Folder) Close() error {
	err := d.Root.Close()
	for _, folder := range d.external {
		err = errors.Join(err, folder.Close())
	}
	return err
}

// ErrOpen is wrapped when a file is not written because a spreadsheet has it open, and would save over it.
var ErrOpen = problem.New("files.open", "file is open in a spreadsheet")

// CheckClosed fails with ErrOpen if a spreadsheet has a file open.
func (d *Folder) CheckClosed(name string) error {
	in, base, err := d.Locate(name)
	if err != nil {
		return err
	}
	if holder, open := findLockHolder(in.FS(), base); open {
		return fmt.Errorf("%s has it open in a spreadsheet, according to %s%.0w", cmp.Or(holder.Who, "somebody"), holder.Lock, ErrOpen)
	}
	return nil
}

// Locate returns the open folder that contains a working file, and the file's path relative to that folder.
func (d *Folder) Locate(name string) (*os.Root, string, error) {
	if !filename.IsExternal(name) {
		return d.Root, filename.Path(name), nil
	}
	at, base := filepath.Split(name)
	if in := d.external[at]; in != nil {
		return in, base, nil
	}
	in, err := os.OpenRoot(at)
	if err == nil {
		d.external[at] = in
	}
	return in, base, err
}

// Stat describes a file, and follows a link.
func (d *Folder) Stat(name string) (fs.FileInfo, error) {
	in, base, err := d.Locate(name)
	if err != nil {
		return nil, err
	}
	if in != d.Root {
		return in.Stat(base)
	}
	if info, err := d.Lstat(base); err == nil && info.Mode()&fs.ModeSymlink == 0 {
		return info, nil
	}
	return in.Stat(base)
}

// Stamp is the size and the modification time of a file.
type Stamp struct{ Bytes, Time int64 }

// Stamp returns the size and the modification time of a file.
func (d *Folder) Stamp(name string) (Stamp, error) {
	d.survey.forget() // a stamp tells whether the file was saved meanwhile
	info, err := d.Stat(name)
	if err != nil {
		return Stamp{}, err
	}
	return Stamp{info.Size(), info.ModTime().UnixNano()}, nil
}

// ChangeTime returns a file's change time, or 0 if that is unknown.
func (d *Folder) ChangeTime(name string) int64 {
	info, err := d.Stat(name)
	if err != nil {
		return 0
	}
	return changeTimeOf(d.Absolute(name), info)
}

// OpenFile opens a working file for reading.
func (d *Folder) OpenFile(name string) (*os.File, error) {
	in, base, err := d.Locate(name)
	if err != nil {
		return nil, err
	}
	return in.Open(base)
}

// Read returns the bytes of a file, and waits briefly if another program has locked it.
func (d *Folder) Read(name string) ([]byte, error) {
	in, base, err := d.Locate(name)
	if err != nil {
		return nil, err
	}
	var data []byte
	err = atomicfile.Retry(name, func() error {
		f, err := in.Open(base)
		if err != nil {
			return err
		}
		defer f.Close()
		data, err = parallel.ReadFile(f)
		return err
	})
	return data, err
}

// HasBytes reports whether a file can be read and equals data. It allocates no copy of the file.
func (d *Folder) HasBytes(name string, data []byte) bool {
	f, err := d.OpenFile(name)
	if err != nil {
		return false
	}
	defer f.Close()

	buf := make([]byte, 256<<10)
	for {
		n, err := f.Read(buf)
		rest, isSame := bytes.CutPrefix(data, buf[:n])
		if err != nil || !isSame {
			return errors.Is(err, io.EOF) && len(data) == 0
		}
		data = rest
	}
}

// HasSum reports whether a file can be read, and its bytes have the given [contents.Name]. It allocates no
// copy of the file.
func (d *Folder) HasSum(name, content string) bool {
	f, err := d.OpenFile(name)
	if err != nil {
		return false
	}
	defer f.Close()

	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return err == nil && hex.EncodeToString(hash.Sum(nil)) == content
}

// Write writes a working file atomically. It fails with ErrOpen if a spreadsheet has the file open, and
// also fails if the file has changed since it was read.
func (d *Folder) Write(name string, data []byte) error {
	return d.WriteAfter(name, data, func() error { return nil })
}

// WriteAfter is like Write, but the new bytes appear only once first has succeeded. They go to the
// disk while it runs.
func (d *Folder) WriteAfter(name string, data []byte, first func() error) error {
	defer d.survey.forget()
	if err := d.CheckClosed(name); err != nil {
		return err
	}
	in, base, err := d.Locate(name)
	if err != nil {
		return err
	}
	if err := in.MkdirAll(path.Dir(base), 0o755); err != nil { // the user may have deleted the folder too
		return err
	}
	err = replaceWith(in, base, data, atomicfile.Options{Unsynced: d.IsScratch, Meanwhile: func() error {
		if err := first(); err != nil {
			return err
		}
		return d.checkUnchanged(name)
	}})
	if errors.Is(err, problem.ErrInUse) {
		return fmt.Errorf("%s%.0w", problem.ErrInUse.Error(), ErrOpen)
	}
	return err
}

// checkUnchanged fails if a file that is about to be replaced has changed since it was read.
func (d *Folder) checkUnchanged(name string) error {
	if then, wasRead := d.WhenRead[filename.Path(name)]; wasRead {
		if now, _ := d.Stamp(name); now != then {
			return hint.With(errors.New("another program is saving the file"),
				"wait until it is saved, and run the command again")
		}
	}
	delete(d.WhenRead, filename.Path(name))
	return nil
}

// Replace writes one of aergo's own files atomically. The caller holds the lock.
func Replace(in *os.Root, name string, data []byte) error {
	return replaceWith(in, name, data, atomicfile.Options{})
}

func replaceWith(in *os.Root, name string, data []byte, opts atomicfile.Options) error {
	opts.Temp = path.Base(filename.Sibling(name, ".", ".new"))
	return atomicfile.Replace(in, name, opts, func(f *os.File) error {
		_, err := f.Write(data)
		return err
	})
}

// ReadInto reads a file into data, and reports whether it has exactly that length.
func (d *Folder) ReadInto(name string, data []byte) bool {
	f, err := d.OpenFile(name)
	if err != nil {
		return false
	}
	defer f.Close()
	if _, err := io.ReadFull(f, data); err != nil {
		return false
	}
	_, err = f.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}

// Remove removes a file, and the folders that this leaves empty. It reports whether the file is gone.
func (d *Folder) Remove(name string) bool {
	if atomicfile.Remove(d.Root, name) != nil {
		return false
	}
	for folder := path.Dir(name); folder != "." && atomicfile.Remove(d.Root, folder) == nil; { // fails unless it is empty
		folder = path.Dir(folder)
	}
	return true
}
