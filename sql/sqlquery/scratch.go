package sqlquery

import (
	"io"

	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/vfs"
)

// scratchVFS is a vfs.VFS of unnamed in-memory files, which SQLite uses for sorting and grouping.
//
// SQLite sorts many small runs, which fit a processor's cache, faster than one large run. It does so only if
// it may write the runs to files.
type scratchVFS struct{ leftBytes int64 }

const scratchPieceBytes = 64 << 10

// Open implements vfs.VFS. Only unnamed files can be opened.
func (s *scratchVFS) Open(name string, flags vfs.OpenFlag) (vfs.File, vfs.OpenFlag, error) {
	if name != "" {
		return nil, flags, sqlite3.CANTOPEN
	}
	return &scratchFile{owner: s}, flags | vfs.OPEN_MEMORY, nil
}

// Delete implements vfs.VFS.
func (s *scratchVFS) Delete(string, bool) error { return sqlite3.IOERR_DELETE_NOENT }

// Access implements vfs.VFS.
func (s *scratchVFS) Access(string, vfs.AccessFlag) (bool, error) { return false, nil }

// FullPathname implements vfs.VFS.
func (s *scratchVFS) FullPathname(name string) (string, error) { return name, nil }

// scratchFile is a temporary file of SQLite. It cannot be opened a second time, so it needs no locks.
type scratchFile struct {
	owner  *scratchVFS
	pieces [][]byte
	size   int64
}

// Close implements io.Closer.
func (f *scratchFile) Close() error { return f.Truncate(0) }

// ReadAt implements io.ReaderAt.
func (f *scratchFile) ReadAt(b []byte, offset int64) (n int, err error) {
	for n < len(b) && offset < f.size {
		piece := f.pieces[offset/scratchPieceBytes]
		rest := piece[offset%scratchPieceBytes : min(scratchPieceBytes, f.size-offset/scratchPieceBytes*scratchPieceBytes)]
		copied := copy(b[n:], rest)
		n += copied
		offset += int64(copied)
	}
	if n < len(b) {
		err = io.EOF
	}
	return n, err
}

// WriteAt implements io.WriterAt.
func (f *scratchFile) WriteAt(b []byte, offset int64) (n int, err error) {
	if end := offset + int64(len(b)); end > f.size {
		if err := f.Truncate(end); err != nil {
			return 0, err
		}
	}
	for n < len(b) {
		copied := copy(f.pieces[offset/scratchPieceBytes][offset%scratchPieceBytes:], b[n:])
		n += copied
		offset += int64(copied)
	}
	return n, nil
}

// Truncate implements vfs.File. It can also extend the file.
func (f *scratchFile) Truncate(size int64) error {
	pieces := int((size + scratchPieceBytes - 1) / scratchPieceBytes)
	for len(f.pieces) < pieces {
		if f.owner.leftBytes < scratchPieceBytes {
			return sqlite3.FULL
		}
		f.owner.leftBytes -= scratchPieceBytes
		f.pieces = append(f.pieces, make([]byte, scratchPieceBytes))
	}
	f.owner.leftBytes += int64(len(f.pieces)-pieces) * scratchPieceBytes
	clear(f.pieces[pieces:])
	f.pieces = f.pieces[:pieces]
	if within := size % scratchPieceBytes; size < f.size && within > 0 {
		clear(f.pieces[pieces-1][within:])
	}
	f.size = size
	return nil
}

// Size implements vfs.File.
func (f *scratchFile) Size() (int64, error) { return f.size, nil }

// Sync implements vfs.File.
func (f *scratchFile) Sync(vfs.SyncFlag) error { return nil }

// Lock implements vfs.File.
func (f *scratchFile) Lock(vfs.LockLevel) error { return nil }

// Unlock implements vfs.File.
func (f *scratchFile) Unlock(vfs.LockLevel) error { return nil }

// CheckReservedLock implements vfs.File.
func (f *scratchFile) CheckReservedLock() (bool, error) { return false, nil }

// SectorSize implements vfs.File.
func (f *scratchFile) SectorSize() int { return 0 }

// DeviceCharacteristics implements vfs.File.
func (f *scratchFile) DeviceCharacteristics() vfs.DeviceCharacteristic { return 0 }
