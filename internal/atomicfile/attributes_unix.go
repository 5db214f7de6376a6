//go:build linux || darwin

package atomicfile

import (
	"io/fs"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// copyAttributes copies the owner, the group and the extended attributes, among which Linux keeps access
// lists.
func copyAttributes(f *os.File, from string, info fs.FileInfo) {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && f.Chown(int(stat.Uid), int(stat.Gid)) != nil {
		_ = f.Chown(-1, int(stat.Gid)) // only root can give a file away
	}

	names, _ := readSized(func(to []byte) (int, error) { return unix.Llistxattr(from, to) })
	for name := range strings.SplitSeq(string(names), "\x00") {
		// These describe the old content or the old inode.
		isStale := strings.HasPrefix(name, "security.") && name != "security.selinux" && name != "security.NTACL" ||
			strings.HasPrefix(name, "user.aergo.")
		if name == "" || isStale {
			continue
		}
		if value, ok := readSized(func(to []byte) (int, error) { return unix.Lgetxattr(from, name, to) }); ok {
			_ = unix.Fsetxattr(int(f.Fd()), name, value, 0)
		}
	}
}

// readSized calls read once for the size of its result, and once for the result.
func readSized(read func(to []byte) (int, error)) ([]byte, bool) {
	n, err := read(nil)
	if err != nil || n == 0 {
		return nil, err == nil
	}
	data := make([]byte, n)
	if n, err = read(data); err != nil {
		return nil, false
	}
	return data[:n], true
}
