package sqlquery

import (
	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/util/vfsutil"
	"github.com/ncruces/go-sqlite3/vfs"
)

// scratchVFS is a vfs.VFS of unnamed in-memory files, which SQLite uses for sorting and grouping.
//
// SQLite sorts many small runs, which fit a processor's cache, faster than one large run. It does so only if
// it may write the runs to files.
type scratchVFS struct{ leftBytes int64 }

// Open implements vfs.VFS. Only unnamed files can be opened.
func (s *scratchVFS) Open(name string, flags vfs.OpenFlag) (vfs.File, vfs.OpenFlag, error) {
	if name != "" {
		return nil, flags, sqlite3.CANTOPEN
	}
	return &scratchFile{File: new(vfsutil.SliceFile), owner: s}, flags | vfs.OPEN_MEMORY, nil
}

// Delete implements vfs.VFS.
func (s *scratchVFS) Delete(string, bool) error { return sqlite3.IOERR_DELETE_NOENT }

// Access implements vfs.VFS.
func (s *scratchVFS) Access(string, vfs.AccessFlag) (bool, error) { return false, nil }

// FullPathname implements vfs.VFS.
func (s *scratchVFS) FullPathname(name string) (string, error) { return name, nil }

// scratchFile is a temporary file of SQLite, whose growth counts against the limit of its owner.
type scratchFile struct {
	vfs.File
	owner        *scratchVFS
	chargedBytes int64
}

// WriteAt implements io.WriterAt.
func (f *scratchFile) WriteAt(b []byte, offset int64) (int, error) {
	moreBytes := max(offset+int64(len(b))-f.chargedBytes, 0)
	if moreBytes > f.owner.leftBytes {
		return 0, sqlite3.FULL
	}
	f.owner.leftBytes -= moreBytes
	f.chargedBytes += moreBytes
	return f.File.WriteAt(b, offset)
}

// Close implements io.Closer.
func (f *scratchFile) Close() error {
	f.owner.leftBytes += f.chargedBytes
	return f.File.Close()
}
