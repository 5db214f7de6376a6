package workspace

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/server/gateway"
)

// versionList is a file that lists the commits at which one person downloaded or uploaded a table as a file,
// newest first.
//
// An upload needs the commit that its file started from. Say Ann downloads a price of 20, Ben changes it to
// 24, and Ann uploads her file with other edits. Compared with the table, her file would set the price back
// to 20; compared with her download, she has not touched it.
//
// The list only proposes that commit, and the preview shows the choice. So it is derived data, and errors are
// ignored.
type versionList struct {
	path   string        // empty if no list can be stored
	cipher *crypt.Cipher // nil unless the repository is encrypted
}

// maxVersions limits the commits in a versionList.
const maxVersions = 5

func versionsOf(v gateway.Visit, table string) versionList {
	r := v.Repository().Inside()
	if r.Opts.DerivedPath == "" || v.RequireSignIn() != nil {
		return versionList{}
	}
	key := v.Who().Key
	name := object.Sum(append(key[:], table...)).String()
	return versionList{filepath.Join(r.Opts.DerivedPath, "downloads", name), r.Cipher()}
}

// version is an entry of a versionList.
type version struct {
	commit  string
	isPlain bool // see worktree.File
}

// plainMark follows the commit of a plain download in the list's file.
const plainMark = "+plain"

func (l versionList) read() (all []version) {
	stored, _ := os.ReadFile(l.path)
	data, err := l.cipher.Decrypt(stored)
	if err != nil {
		return nil
	}
	for line := range strings.FieldsSeq(string(data)) {
		commit, isPlain := strings.CutSuffix(line, plainMark)
		all = append(all, version{commit, isPlain})
	}
	return all
}

func (l versionList) add(newest version) {
	if l.path == "" {
		return
	}
	older := slices.DeleteFunc(l.read(), func(old version) bool { return old == newest })
	var text []byte
	for _, v := range slices.Concat([]version{newest}, older[:min(len(older), maxVersions-1)]) {
		text = append(text, v.commit...)
		if v.isPlain {
			text = append(text, plainMark...)
		}
		text = append(text, '\n')
	}
	_ = os.MkdirAll(filepath.Dir(l.path), 0o777)
	_ = os.WriteFile(l.path, l.cipher.Encrypt(text), 0o666)
}

func (l versionList) clear() { _ = os.Remove(l.path) }
