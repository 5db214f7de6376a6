package atomicfile

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// keptAttributes are the attributes that a user chooses. The others describe how the content is stored.
const keptAttributes = windows.FILE_ATTRIBUTE_HIDDEN | windows.FILE_ATTRIBUTE_SYSTEM | windows.FILE_ATTRIBUTE_NOT_CONTENT_INDEXED

// copyAttributes copies the attributes, the time of creation, the access list, and the mark of a downloaded
// file, which Excel opens in its protected view.
func copyAttributes(f *os.File, from string, info fs.FileInfo) {
	const zone = ":Zone.Identifier"
	if mark, err := os.ReadFile(from + zone); err == nil {
		_ = os.WriteFile(f.Name()+zone, mark, 0o666)
	}

	if old, ok := info.Sys().(*syscall.Win32FileAttributeData); ok {
		_ = syscall.SetFileTime(syscall.Handle(f.Fd()), &old.CreationTime, nil, nil)
		if name, err := windows.UTF16PtrFromString(f.Name()); err == nil && old.FileAttributes&keptAttributes != 0 {
			_ = windows.SetFileAttributes(name, old.FileAttributes&keptAttributes|windows.FILE_ATTRIBUTE_ARCHIVE)
		}
	}
	_ = copyAccessList(f.Name(), from)
}

func copyAccessList(to, from string) error {
	parts := windows.SECURITY_INFORMATION(windows.DACL_SECURITY_INFORMATION)
	old, err := windows.GetNamedSecurityInfo(from, windows.SE_FILE_OBJECT, parts)
	if err != nil || old == nil {
		return err
	}
	fresh, err := windows.GetNamedSecurityInfo(to, windows.SE_FILE_OBJECT, parts)
	if err != nil || fresh == nil || fresh.String() == old.String() { // usually both have their folder's list
		return err
	}

	list, _, err := old.DACL()
	if err != nil {
		return err
	}
	if control, _, err := old.Control(); err == nil && control&windows.SE_DACL_PROTECTED != 0 {
		parts |= windows.PROTECTED_DACL_SECURITY_INFORMATION
	}
	return windows.SetNamedSecurityInfo(to, windows.SE_FILE_OBJECT, parts, nil, nil, list, nil)
}
