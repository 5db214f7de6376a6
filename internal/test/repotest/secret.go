package repotest

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/repo/crypt"
)

// mayBePlain matches the files of repositories, volumes and backups that hold no user data, and so need not
// be encrypted.
const mayBePlain = `(^|/)(config\.json|keys\.json|manifest\.json|\.gitignore|lock|intake|maker|store|volume|volumes/\w+|[^/]*\.lock|` +
	`skips-numbers|derived/(CURRENT|CURRENT\.bak|LOG|LOG\.old|sequences/.*))$`

// Leaks returns the files below a folder that contain a text, or that are not encrypted. Compression alone
// would hide most texts, so searching is not enough. Backups and bundles are checked file by file.
func Leaks(folder billy.Filesystem, text string) (leaks []string, err error) {
	isExempt := regexp.MustCompile(mayBePlain).MatchString
	var check func(name string, data []byte)
	check = func(name string, data []byte) {
		if bytes.Contains(data, []byte(text)) {
			leaks = append(leaks, fmt.Sprintf("%s contains %q", name, text))
		}

		archive, isArchive := tar.NewReader(bytes.NewReader(data)), false
		for head, err := archive.Next(); err == nil; head, err = archive.Next() {
			inner, _ := io.ReadAll(archive) // reading from memory cannot fail
			check(path.Join(name, head.Name), inner)
			isArchive = true
		}
		if !isArchive && len(data) > 0 && !crypt.IsEncrypted(data) && !isExempt(name) {
			leaks = append(leaks, name+" is not encrypted")
		}
	}

	err = util.Walk(folder, ".", func(name string, info fs.FileInfo, err error) error {
		if err != nil || !info.Mode().IsRegular() {
			return err
		}
		data, err := util.ReadFile(folder, name)
		check(name, data)
		return err
	})
	return leaks, err
}
