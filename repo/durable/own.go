package durable

import (
	"os"
	"path/filepath"

	"github.com/go-git/go-billy/v5"
)

// MakeOwnFolder creates a folder that only the user can enter, until [GiveToGroup] shares it. That hides the
// files in it, whatever their own permissions. Missing parents follow the umask, and a folder that exists
// stays as it is.
func MakeOwnFolder(path string) error {
	if err := os.MkdirAll(filepath.Dir(filepath.Clean(path)), 0o777); err != nil {
		return err
	}
	return os.MkdirAll(path, 0o700)
}

// IsOwn reports whether fs is a folder on a disk that belongs to the user, and that nobody else may write.
func IsOwn(fs billy.Filesystem) bool {
	d, ok := fs.(*disk)
	if !ok {
		return false
	}
	info, err := os.Stat(d.folder)
	return err == nil && isOwn(info) && info.Mode()&0o022 == 0
}
