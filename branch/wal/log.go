package wal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// ErrDamaged is wrapped when a journal holds what no writer wrote.
var ErrDamaged = problem.New("branch.damaged", "damaged pool")

// Log is the numbered files of frames in a folder. The highest number is the current file; the others are
// what it was before, for going back to. A torn tail is a write that never succeeded, and is cut off by the
// next.
type Log struct {
	fs     billy.Filesystem
	folder string
}

// NewLog returns the log in a folder, which need not exist.
func NewLog(fs billy.Filesystem, folder string) Log { return Log{fs: fs, folder: folder} }

// Place is a point in a journal that can be gone back to. The zero Place is the empty pool.
type Place struct {
	File        uint64 `json:"file"`
	LengthBytes int64  `json:"length"`
}

// Name returns the name of a file.
func (l Log) Name(n uint64) string { return path.Join(l.folder, fmt.Sprintf("%08d", n)) }

// Current returns the number of the newest file, 0 if there is none.
func (l Log) Current() (uint64, error) {
	files, err := l.Files()
	if err != nil || len(files) == 0 {
		return 0, err
	}
	return files[len(files)-1], nil
}

// Read returns what is in a file.
func (l Log) Read(n uint64) ([]byte, error) {
	f, err := l.fs.Open(l.Name(n))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// Newest returns the number of the newest file and what is in it, 0 if there is none. Others may begin
// another one meanwhile and remove this.
func (l Log) Newest() (n uint64, data []byte, err error) {
	for gone := uint64(0); ; gone = n {
		if n, err = l.Current(); err != nil || n == 0 {
			return 0, nil, err
		}
		if data, err = l.Read(n); !errors.Is(err, os.ErrNotExist) || n == gone {
			return n, data, err
		}
	}
}

// Append writes frames after a place, or into a new file.
func (l Log) Append(at Place, fresh bool, data []byte) (Place, error) {
	if fresh {
		return l.Begin(data)
	}
	if len(data) == 0 {
		return at, nil
	}
	f, err := l.fs.OpenFile(l.Name(at.File), os.O_RDWR, 0o644)
	if err != nil {
		return Place{}, err
	}
	defer f.Close()
	end, err := f.Seek(0, io.SeekEnd)
	if err == nil && end != at.LengthBytes { // as a rule there is no torn tail
		if err = f.Truncate(at.LengthBytes); err == nil {
			_, err = f.Seek(at.LengthBytes, io.SeekStart)
		}
	}
	if err != nil {
		return Place{}, err
	}
	if err := write(f, data); err != nil {
		// What got written is a torn tail to every reader; cut it off while we can.
		_ = f.Truncate(at.LengthBytes)
		return Place{}, err
	}
	at.LengthBytes += int64(len(data))
	l.NoteDurable(at.File, at.LengthBytes)
	return at, nil
}

// KeptFiles is how many files of a pool stay, for undo; older ones go as new ones come.
const KeptFiles = 16

// Begin makes a new file the current one. It gets its name when it is whole: until then
// the pool is what it was.
func (l Log) Begin(data []byte) (Place, error) {
	newest, err := l.Current()
	if err != nil {
		return Place{}, err
	}
	if err := l.fs.MkdirAll(l.folder, 0o755); err != nil {
		return Place{}, err
	}
	at := Place{File: newest + 1, LengthBytes: int64(len(data))}
	name := l.Name(at.File)
	if err = create(l.fs, name+beginning, data); err == nil {
		err = l.fs.Rename(name+beginning, name)
	}
	if err != nil {
		_ = l.fs.Remove(name + beginning)
		return Place{}, err
	}
	if at.File > KeptFiles {
		_ = l.fs.Remove(l.Name(at.File - KeptFiles)) // gone already, or left to a clean-up
	}
	err = errors.Join(durable.Folder(l.fs, l.folder), durable.Folder(l.fs, path.Dir(l.folder)))
	if err == nil {
		l.NoteDurable(at.File, at.LengthBytes)
	}
	return at, err
}

// beginning is what the name of a file ends with while it is written.
const beginning = ".new"

// Remove removes a file that is not the current one.
func (l Log) Remove(file uint64) error {
	now, err := l.Current()
	if err != nil {
		return err
	}
	if file == now {
		return fmt.Errorf("%s: it is the current file", l.Name(file))
	}
	return l.fs.Remove(l.Name(file))
}

// Take gives the frames of a file to a function, up to the end or a torn tail, and returns their length. What
// a later version wrote is no damage.
func Take(data []byte, take func(payload []byte) error) (lengthBytes int64, err error) {
	for {
		rest := data[lengthBytes:]
		payload, size := Next(rest)
		if payload == nil {
			if Following(rest) >= 0 {
				return 0, fmt.Errorf("%w at byte %d: a frame cannot be read, and others follow", ErrDamaged, lengthBytes)
			}
			return lengthBytes, nil
		}
		if err := take(payload); errors.Is(err, object.ErrLater) {
			return 0, fmt.Errorf("at byte %d: %w", lengthBytes, err)
		} else if err != nil {
			return 0, fmt.Errorf("%w at byte %d: %w", ErrDamaged, lengthBytes, err)
		}
		lengthBytes += int64(size)
	}
}
