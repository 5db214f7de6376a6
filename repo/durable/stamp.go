package durable

import (
	"os"
	"time"

	"github.com/go-git/go-billy/v5"
)

// stampAge is how old a file must be before its metadata is trusted: a file that has just been replaced may
// be replaced again and look the same, since times are coarse and inode numbers are reused.
const stampAge = 2 * time.Second

// Stamp is the metadata of a file, taken before the file was read. While the stamp holds, the file is
// unchanged and need not be read again. The zero Stamp matches no file.
type Stamp struct{ info os.FileInfo }

// StampOf returns the [Stamp] of a file that is about to be read. A file that has changed very recently, or
// is not on a disk, gets the zero Stamp, so it never counts as unchanged.
func StampOf(fs billy.Filesystem, name string) Stamp {
	info, err := statStored(fs, name)
	if err != nil || time.Since(info.ModTime()) < stampAge {
		return Stamp{}
	}
	return Stamp{info}
}

// Holds reports whether the file still has the same identity, size and modification time.
func (s Stamp) Holds(fs billy.Filesystem, name string) bool {
	if s.info == nil {
		return false
	}
	info, err := statStored(fs, name)
	return err == nil && os.SameFile(s.info, info) && s.info.Size() == info.Size() && s.info.ModTime().Equal(info.ModTime())
}

// statStored returns the FileInfo of the file on disk, even if fs is a layer above the disk.
func statStored(fs billy.Filesystem, name string) (os.FileInfo, error) {
	info, err := fs.Stat(name)
	if layer, ok := info.(interface{ Stored() os.FileInfo }); ok {
		return layer.Stored(), err
	}
	return info, err
}
