package durable

import "golang.org/x/sys/windows"

// FreeBytes asks the system for the free space.
func (d *disk) FreeBytes() (n int64, isKnown bool) {
	folder, err := windows.UTF16PtrFromString(d.folder)
	if err != nil {
		return 0, false
	}
	var free uint64
	err = windows.GetDiskFreeSpaceEx(folder, &free, nil, nil)
	return int64(free), err == nil
}
