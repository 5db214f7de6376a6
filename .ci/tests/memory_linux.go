package main

import "syscall"

// memoryFolder returns a folder in memory that can hold the tests' programs and files, or "" if there is
// none. In a container, /dev/shm is usually too small, and is mounted noexec.
func memoryFolder() string {
	const (
		folder          = "/dev/shm"
		roomBytes       = 3 << 30 // a run needs less than 1 GiB on two cores
		tmpfs, noExec   = 0x01021994, 0x8
		writeAndDescend = 0x2 | 0x1
	)
	var fs syscall.Statfs_t
	if syscall.Statfs(folder, &fs) != nil || syscall.Access(folder, writeAndDescend) != nil {
		return ""
	}
	if fs.Type != tmpfs || fs.Flags&noExec != 0 || fs.Bavail*uint64(fs.Bsize) < roomBytes {
		return ""
	}
	return folder
}
