package wal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
	"aergo/internal/problem"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// ErrDamaged is wrapped when a log is corrupt.
var ErrDamaged = problem.New("branch.damaged", "damaged log of uncommitted changes")

// Log is a folder of numbered files of frames. The highest number is the current file; the others are kept
// for undo.
type Log struct {
	fs     billy.Filesystem
	folder string
}

// NewLog returns the log in a folder, which need not exist.
func NewLog(fs billy.Filesystem, folder string) Log { return Log{fs: fs, folder: folder} }

// Position is the end of a frame in a log. The zero Position is the empty log.
type Position struct {
	File        uint64 `json:"file"`
	LengthBytes int64  `json:"length"`
}

// Name returns the path of the log's file with the number n.
func (l Log) Name(n uint64) string { return path.Join(l.folder, fmt.Sprintf("%08d", n)) }

// Current returns the number of the newest file, 0 if there is none.
func (l Log) Current() (uint64, error) {
	files, err := l.Files()
	if err != nil || len(files) == 0 {
		return 0, err
	}
	return files[len(files)-1], nil
}

// EndsAt reports whether p is the end of the newest file.
func (l Log) EndsAt(p Position) bool {
	if n, err := l.Current(); err != nil || n != p.File {
		return false
	}
	info, err := l.fs.Stat(l.Name(p.File))
	return p.File == 0 || err == nil && info.Size() == p.LengthBytes
}

// Read returns the contents of file n, with any torn tail or damage. EachFrame tells them apart.
func (l Log) Read(n uint64) ([]byte, error) { return crypt.SalvageFile(l.fs, l.Name(n)) }

// Newest returns the number and contents of the newest file, or 0 if there is none. It retries if another
// process replaces the file meanwhile.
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

// Append durably writes data, a sequence of encoded log records, at the position at. If fresh is set, it
// writes them into a new file instead.
func (l Log) Append(at Position, fresh bool, data []byte) (Position, error) {
	if fresh {
		return l.Begin(data)
	}
	if len(data) == 0 {
		return at, nil
	}
	if err := l.extend(at, func(f billy.File) error { return write(f, data) }); err != nil {
		return Position{}, err
	}
	at.LengthBytes += int64(len(data))
	l.NoteDurable(at.File, at.LengthBytes)
	return at, nil
}

// AppendUnsynced writes the last frame of a file. After a power failure it may be missing, or a torn tail.
func (l Log) AppendUnsynced(at Position, frame []byte) error {
	return l.extend(at, func(f billy.File) error {
		_, err := f.Write(frame)
		return err
	})
}

// Sync makes the current file durable, which ends at a position.
func (l Log) Sync(at Position) error {
	if err := l.extend(at, durable.File); err != nil {
		return err
	}
	l.NoteDurable(at.File, at.LengthBytes)
	return nil
}

// extend calls add to write at the position at.
func (l Log) extend(at Position, add func(billy.File) error) error {
	f, err := l.fs.OpenFile(l.Name(at.File), os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	end, err := f.Seek(0, io.SeekEnd)
	if err == nil && end != at.LengthBytes { // truncate a torn tail
		if err = f.Truncate(at.LengthBytes); err == nil {
			_, err = f.Seek(at.LengthBytes, io.SeekStart)
		}
	}
	if err != nil {
		return err
	}
	if err := add(f); err != nil {
		// Readers would treat the partial write as a torn tail, but try to remove it now.
		_ = f.Truncate(at.LengthBytes)
		return err
	}
	return nil
}

// KeptFiles is the number of files that a log keeps for undo.
const KeptFiles = 16

// Begin atomically creates a new current file with the frames in data.
func (l Log) Begin(data []byte) (Position, error) {
	newest, err := l.Current()
	if err != nil {
		return Position{}, err
	}
	if err := l.fs.MkdirAll(l.folder, 0o755); err != nil {
		return Position{}, err
	}
	at := Position{File: newest + 1, LengthBytes: int64(len(data))}
	name := l.Name(at.File)
	temp := name + tempSuffix
	if err := atomicfile.Commit(l.fs, temp, name, create(l.fs, temp, data)); err != nil {
		return Position{}, err
	}
	if at.File > KeptFiles {
		_ = l.fs.Remove(l.Name(at.File - KeptFiles)) // on failure, the file is gone or left for a later clean-up
	}
	err = durable.Folder(l.fs, l.folder)
	if noted, _ := l.durable(); noted == 0 { // the folder's own name may not be durable yet
		err = errors.Join(err, durable.Folder(l.fs, path.Dir(l.folder)))
	}
	if err == nil {
		l.NoteDurable(at.File, at.LengthBytes)
	}
	return at, err
}

// tempSuffix is the suffix of a file that is still being written.
const tempSuffix = ".new"

// Remove removes an old file. It refuses to remove the current file.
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
