package crypt

import (
	"os"
	"path/filepath"
	"runtime"
)

// HostKeyFile is the path of an encrypted host's key file, below the host's root.
const HostKeyFile = ".daemon/keys.json"

// HostAbove returns the root of the encrypted host that an absolute path lies in, or "" if there is none. The
// key file must be in a private folder, since anybody can put a file above a folder in /tmp.
func HostAbove(path string) string {
	for root := filepath.Dir(path); root != path; root, path = filepath.Dir(root), root {
		file := filepath.Join(root, HostKeyFile)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		if folder, err := os.Stat(filepath.Dir(file)); err == nil && (folder.Mode()&0o007 == 0 || runtime.GOOS == "windows") {
			return root
		}
	}
	return ""
}
