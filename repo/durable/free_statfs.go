//go:build linux || darwin

package durable

import "syscall"

// FreeBytes asks the system for the free space. Some network drives report no size at all.
func (d *disk) FreeBytes() (n int64, isKnown bool) {
	var s syscall.Statfs_t
	err := syscall.Statfs(d.folder, &s)
	return int64(s.Bavail * uint64(s.Bsize)), err == nil && s.Blocks > 0
}
