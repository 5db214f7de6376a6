package atomicfile

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// Folder is an *os.Root or [OS].
type Folder interface {
	FS
	Lstat(name string) (os.FileInfo, error)
	OpenFile(name string, flag int, perm os.FileMode) (*os.File, error)
}

// Options says how Replace writes a file.
type Options struct {
	// Perm has the permissions of a file that is new, before the umask. The default is 0644.
	Perm fs.FileMode
	// Temp is the base name of the temporary file; the default is random. A caller that is the only writer
	// sets it, so that the next attempt removes the leftover of a crash.
	Temp string
	// Unsynced saves the wait for the disk, for a file that can be written again.
	Unsynced bool
	// Meanwhile, if not nil, runs while the content goes to the disk. If it fails, the file stays as it is.
	Meanwhile func() error
}

// fill writes and syncs the new file f.
func (o Options) fill(f *os.File, write func(*os.File) error) (err error) {
	save := func() {
		err = write(f)
		if err == nil && !o.Unsynced {
			err = f.Sync()
		}
	}
	if o.Meanwhile == nil {
		save()
		return err
	}

	var saving sync.WaitGroup
	saving.Go(save)
	errMeanwhile := o.Meanwhile()
	saving.Wait()
	return cmp.Or(errMeanwhile, err)
}

// Replace creates or replaces a file with the content that write produces. The file keeps its owner, group,
// permissions and attributes, as far as the disk and the user's rights allow.
func Replace(in Folder, name string, opts Options, write func(*os.File) error) error {
	perm := cmp.Or(opts.Perm, 0o644)
	old, err := in.Lstat(name)
	exists := err == nil && old.Mode()&(fs.ModeSymlink|fs.ModeDir) == 0
	if exists {
		perm = old.Mode().Perm() | 0o200 // attributes can be set only on a writable file
	}

	folder, base := filepath.Split(name)
	temp := folder + cmp.Or(opts.Temp, "."+rand.Text()[:12]+".new")
	_ = Remove(in, temp) // usually there is none
	f, err := in.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		failed.Path = name // the user does not know the temporary name
	}
	if err != nil {
		return err
	}
	at := filepath.Join(filepath.Dir(f.Name()), base)
	if exists {
		Inherit(f, at, old)
	}

	err = opts.fill(f, write)
	if exists && isWindows && old.Mode()&0o200 == 0 { // Windows replaces no read-only file
		_ = os.Chmod(at, perm)
		defer func() { _ = os.Chmod(at, old.Mode()) }()
	}
	return Commit(in, temp, name, cmp.Or(err, f.Close()))
}

// Inherit gives the new file f the owner, group, permissions and attributes of the file at the path from,
// which info describes. It skips whatever the disk or the user's rights do not allow.
func Inherit(f *os.File, from string, info fs.FileInfo) {
	copyAttributes(f, from, info)
	_ = f.Chmod(info.Mode().Perm())
}
