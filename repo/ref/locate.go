package ref

import (
	"encoding/hex"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// escapePrefix begins the name of a file that cannot be called after its ref. No ref's name contains it.
const escapePrefix = "^"

// Locate returns the path at which fs stores a file or folder, or would store a new one. All elements of file
// but the first come from [Name.File], as in tags/q1 or remotes/origin/master.
//
// An element is escaped only where the disk cannot hold it: Windows reserves names such as con, and many
// disks take q1 for an existing Q1. So tags/q1 may be at tags/^7131. Both forms are found on every system,
// since folders are shared and copied.
func Locate(fs billy.Filesystem, file string) string {
	folder, base := path.Split(file)
	if folder == "" || base == "" {
		return file
	}
	folder = Locate(fs, strings.TrimSuffix(folder, "/"))
	plain, escaped := folder+"/"+base, folder+"/"+escapePrefix+hex.EncodeToString([]byte(base))

	if exists(fs, plain) {
		if isAlias(fs, folder, base) {
			return escaped
		}
		return plain
	}
	mayBeRespelled := runtime.GOOS == "darwin" && !isASCII(base) // some of its disks decompose accents
	if !filepath.IsLocal(base) || mayBeRespelled || exists(fs, escaped) {
		return escaped
	}
	return plain
}

// isAlias reports whether an existing file is listed under another name than base. It lists the folder only
// if the disk may ignore a difference.
func isAlias(fs billy.Filesystem, folder, base string) bool {
	other := strings.ToUpper(base)
	if other == base {
		other = strings.ToLower(base)
	}
	if isASCII(base) && !exists(fs, folder+"/"+other) {
		return false
	}
	names, err := durable.Names(fs, folder)
	return err == nil && !slices.Contains(names, base) && exists(fs, folder+"/"+base) // it may just have been removed
}

// exists ignores a failing disk, which the caller's next access reports.
func exists(fs billy.Filesystem, file string) bool {
	_, err := crypt.Stored(fs).Lstat(file)
	return err == nil
}

func isASCII(s string) bool { return utf8.RuneCountInString(s) == len(s) }

// unescape is the inverse of Locate.
func unescape(file string) string {
	if !strings.Contains(file, escapePrefix) {
		return file
	}
	parts := strings.Split(file, "/")
	for i, part := range parts {
		digits, isEscaped := strings.CutPrefix(part, escapePrefix)
		if name, err := hex.DecodeString(digits); isEscaped && err == nil {
			parts[i] = string(name)
		}
	}
	return strings.Join(parts, "/")
}

func (s *Store) locate(file string) string {
	s.files.RLock()
	defer s.files.RUnlock()
	return Locate(s.fs, file)
}
