package crypt

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/durable"
)

// file is an open encrypted file. Several handles may read a file while one writes to it.
type file struct {
	cipher  *Cipher
	name    string
	stored  atomic.Pointer[billy.File] // changes only in replace
	folder  billy.Filesystem           // contains the stored file at path; nil if unknown
	path    string
	appends bool

	mu       sync.Mutex
	offset   int64
	end      fileEnd // cached; valid while the stored file's length matches
	unsynced int64   // the stored bytes from this offset on were all written by this handle, and are not synced
}

// WrapFile wraps an open encrypted file, so that reads are decrypted and writes are encrypted. A nil cipher
// returns the file itself.
func (c *Cipher) WrapFile(stored billy.File) billy.File {
	if c == nil {
		return stored
	}
	return newFile(c, stored, stored.Name())
}

func newFile(c *Cipher, stored billy.File, name string) *file {
	f := &file{cipher: c, name: name, unsynced: math.MaxInt64}
	f.stored.Store(&stored)
	return f
}

func (f *file) storedFile() billy.File { return *f.stored.Load() }

func (f *file) Name() string  { return f.name }
func (f *file) Close() error  { return f.storedFile().Close() }
func (f *file) Lock() error   { return f.storedFile().Lock() }
func (f *file) Unlock() error { return f.storedFile().Unlock() }

func (f *file) pathError(op string, err error) error {
	return &fs.PathError{Op: op, Path: f.name, Err: err}
}

// Sync makes the file durable. It may run during a Write.
func (f *file) Sync() error {
	f.mu.Lock()
	f.unsynced = math.MaxInt64
	f.mu.Unlock()
	return durable.File(f.storedFile())
}

func (f *file) ReadAt(b []byte, offset int64) (int, error) {
	if offset < 0 {
		return 0, f.pathError("read", fs.ErrInvalid)
	}
	n, err := f.cipher.readAt(f.storedFile(), b, offset)
	if errors.Is(err, ErrChanged) || errors.Is(err, ErrSegment) {
		err = f.pathError("read", err)
	}
	return n, err
}

func (f *file) Read(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.ReadAt(b, f.offset)
	f.offset += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

func (f *file) Seek(offset int64, whence int) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch whence {
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		f.end = fileEnd{} // another handle may have truncated the file, and filled it to the same length
		if err := f.refreshEnd(); err != nil {
			return 0, err
		}
		offset += f.end.size()
	}
	if offset < 0 {
		return 0, f.pathError("seek", fs.ErrInvalid)
	}
	f.offset = offset
	return offset, nil
}

func (f *file) refreshEnd() error {
	storedBytes, err := f.storedFile().Seek(0, io.SeekEnd)
	if err != nil || storedBytes == f.end.storedBytes {
		return err
	}
	end, err := findEnd(f.storedFile(), storedBytes)
	if err == nil {
		f.end = end
	}
	return err
}

// Write appends to the file, or replaces its end. It refuses to overwrite bytes in the middle.
func (f *file) Write(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.refreshEnd(); err != nil || len(b) == 0 {
		return 0, err
	}
	if f.appends {
		f.offset = f.end.size()
	}

	switch {
	case f.offset+int64(len(b)) < f.end.size():
		return 0, f.pathError("write", fmt.Errorf("%w: overwriting the middle of an encrypted file", errors.ErrUnsupported))
	case f.offset == 0 && f.end.storedBytes <= int64(len(b)+overheadBytes):
		f.end = fileEnd{} // the new bytes cover all old ones, and truncating to 0 is slow on ext4
	default:
		if err := f.resize(f.offset, f); err != nil {
			return 0, err
		}
	}

	n, err := f.append(b)
	f.offset += int64(n)
	return n, err
}

// append writes data after the last segment.
func (f *file) append(data []byte) (n int, err error) {
	if _, err := f.storedFile().Seek(f.end.lastBoundary.stored, io.SeekStart); err != nil {
		return 0, err
	}
	f.unsynced = min(f.unsynced, f.end.lastBoundary.stored)

	batch := borrowBatch()
	defer batches.Put(batch)
	for n < len(data) {
		at := f.end.lastBoundary
		// End each write at a page boundary, to avoid the overhead of an extra encrypted segment.
		fits := max(0, pageDataBytes-int(at.stored%pageBytes)) + (batchPages-1)*pageDataBytes
		part := data[n:min(len(data), n+fits)]
		stored := f.cipher.appendSegments(batch[:0], part, at)
		if _, err := f.storedFile().Write(stored); err != nil {
			return n, err
		}

		at = position{at.stored + int64(len(stored)), at.plain + int64(len(part))}
		f.end = fileEnd{at, at.stored}
		n += len(part)
	}
	return n, nil
}

func (f *file) Truncate(size int64) error {
	if size < 0 {
		return f.pathError("truncate", fs.ErrInvalid)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if size == 0 {
		f.end = fileEnd{}
		return f.storedFile().Truncate(0)
	}
	if err := f.refreshEnd(); err != nil {
		return err
	}
	return f.resize(size, salvager{f}) // the caller has judged the bytes before a torn tail
}

// resize makes the file end with a complete segment at the plain offset size. It reads the bytes that it
// writes again from content.
//
// Usually an earlier write ended at that offset, and the stored file is just truncated. Otherwise the last
// segment must be rewritten, shorter. If that segment may already be durable, it must not be rewritten in
// place: a crash would lose bytes before the offset.
func (f *file) resize(size int64, content io.ReaderAt) error {
	if f.end.lastBoundary == (position{f.end.storedBytes, size}) {
		return nil
	}
	cut, splits, err := findBoundary(f.storedFile(), f.end.storedBytes, size)
	if err != nil {
		return err
	}
	rest := make([]byte, size-cut.plain)
	if _, err := content.ReadAt(rest, cut.plain); err != nil && !errors.Is(err, io.EOF) {
		return err
	}

	isPrivate := cut.stored >= f.unsynced
	if splits && !isPrivate {
		return f.replace(cut, rest)
	}
	if err := f.storedFile().Truncate(cut.stored); err != nil {
		return err
	}
	f.end = fileEnd{cut, cut.stored}
	if size > 0 && !isPrivate {
		// Make the truncation durable first. Otherwise a crash could bring back the encrypted segments that
		// were cut off, after new segments have been written at the same offsets.
		if err := durable.File(f.storedFile()); err != nil {
			return err
		}
	}
	_, err = f.append(rest)
	return err
}

// replace atomically replaces the stored file with its bytes up to cut, followed by rest. Other handles keep
// reading the old file.
func (f *file) replace(cut position, rest []byte) error {
	if f.folder == nil {
		return f.pathError("truncate", errors.ErrUnsupported)
	}
	info, err := f.folder.Stat(f.path)
	if err != nil {
		return err
	}
	temp := f.path + ".tmp"
	to, err := f.folder.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, info.Mode().Perm())
	if err != nil {
		return err
	}

	_, err = io.Copy(to, io.NewSectionReader(f.storedFile(), 0, cut.stored))
	if err == nil {
		_, err = to.Write(f.cipher.appendSegments(nil, rest, cut))
	}
	if err := durable.Close(to, err); err != nil {
		return errors.Join(err, f.folder.Remove(temp))
	}

	_ = f.storedFile().Close() // Windows does not replace an open file
	err = durable.Install(f.folder, temp, f.path, nil)
	reopened, openErr := f.folder.OpenFile(f.path, os.O_RDWR, 0)
	if openErr != nil {
		return errors.Join(err, openErr)
	}
	f.stored.Store(&reopened)
	f.end, f.unsynced = fileEnd{}, math.MaxInt64
	return errors.Join(err, f.refreshEnd())
}
