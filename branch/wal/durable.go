package wal

import (
	"errors"
	"os"
	"path"
	"slices"
	"strconv"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/durable"
)

// durableFile is the name of the file, next to the numbered files, that records the durable length of the
// current file.
const durableFile = "durable"

// NoteDurable records that file is durable up to the given length. Errors are ignored: without the note,
// damage may only be mistaken for a torn tail.
func (l Log) NoteDurable(file uint64, lengthBytes int64) {
	durable.Note(l.fs, path.Join(l.folder, durableFile), file, lengthBytes)
}

// durable returns the log file's number and the length that the last call of NoteDurable has recorded, or
// zeros if none are recorded.
func (l Log) durable() (file uint64, lengthBytes int64) {
	return durable.Noted(l.fs, path.Join(l.folder, durableFile))
}

// IsDurable reports whether the log is known to be durable up to a position.
func (l Log) IsDurable(at Position) bool {
	file, length := l.durable()
	return at == Position{file, length}
}

// Files returns the numbers of the log's files, ascending, or nil if the folder does not exist.
func (l Log) Files() ([]uint64, error) {
	names, err := durable.Names(l.fs, l.folder)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var files []uint64
	for _, name := range names {
		if n, err := strconv.ParseUint(name, 10, 32); err == nil {
			files = append(files, n)
		}
	}
	slices.Sort(files)
	return files, nil
}

// create writes and syncs a whole file, but does not sync its folder.
func create(fs billy.Filesystem, name string, data []byte) error {
	if len(data) == 0 { // there is nothing to sync, unless a crash has left a file to truncate
		if f, err := fs.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644); err == nil {
			return f.Close()
		}
	}
	f, err := fs.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(write(f, data), f.Close())
}

// write writes data to f and syncs it.
func write(f billy.File, data []byte) error {
	if _, err := f.Write(data); err != nil {
		return err
	}
	return durable.File(f)
}
