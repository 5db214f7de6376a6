package arena

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// file is an unlinked temporary file whose regions are mapped into memory. They are unmapped when the
// allocator that owns the file ([spill]) is garbage collected.
type file struct {
	fd      *os.File
	bytes   int64
	regions [][]byte
}

// newFile creates the file for s. If that fails, it returns a file whose grow returns nil. It uses /tmp,
// which may itself be in memory, only if /var/tmp is unavailable.
func newFile(s *spill) *file {
	folders := []string{os.TempDir()}
	if folders[0] == "/tmp" {
		folders = []string{"/var/tmp", "/tmp"}
	}
	f := &file{}
	for _, folder := range folders {
		fd, err := os.CreateTemp(folder, "aergo-*")
		if err != nil {
			continue
		}
		if err := os.Remove(fd.Name()); err != nil {
			_ = fd.Close()
			continue
		}
		f.fd = fd
		runtime.AddCleanup(s, (*file).close, f)
		break
	}
	return f
}

// grow extends the file by n bytes and maps them. It returns nil on failure, such as a full disk.
func (f *file) grow(n int) []byte {
	if f.fd == nil {
		return nil
	}
	fd := int(f.fd.Fd())
	// Without reserved disk space, a later write to a mapped page could crash the process.
	if err := unix.Fallocate(fd, 0, f.bytes, int64(n)); err != nil {
		return nil
	}
	b, err := unix.Mmap(fd, f.bytes, n, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil
	}
	_ = unix.Madvise(b, unix.MADV_RANDOM) // avoid reading ahead fifteen pages on each fault
	f.bytes += int64(n)
	f.regions = append(f.regions, b)
	return b
}

func (f *file) releasePages() {
	for _, b := range f.regions {
		_ = unix.Madvise(b, unix.MADV_DONTNEED) // a failure only leaves more memory in use
	}
}

func (f *file) close() {
	for _, b := range f.regions {
		_ = unix.Munmap(b) // the regions are no longer referenced
	}
	_ = f.fd.Close()
	f.fd, f.regions = nil, nil // a Text closes its file before the collector does
}
