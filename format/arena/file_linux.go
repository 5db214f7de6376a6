package arena

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// file is a file without a name whose regions are mapped into memory. Once nobody uses its owner they are
// unmapped.
type file struct {
	fd      *os.File
	bytes   int64
	regions [][]byte
}

// newFile returns the file of s, which grows by nothing if it cannot be made. It does not lie in /tmp, which
// may itself be memory, unless there is no other place.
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

// grow returns n more bytes, and nil if the disk does not have them.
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
	_ = unix.Madvise(b, unix.MADV_RANDOM) // else each page that is read brings fifteen others
	f.bytes += int64(n)
	f.regions = append(f.regions, b)
	return b
}

func (f *file) releasePages() {
	for _, b := range f.regions {
		_ = unix.Madvise(b, unix.MADV_DONTNEED) // advice: where it is not taken more memory is in use
	}
}

func (f *file) close() {
	for _, b := range f.regions {
		_ = unix.Munmap(b) // nobody has them any more
	}
	_ = f.fd.Close()
}
