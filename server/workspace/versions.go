package workspace

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/server/gateway"
)

// versionList is the path of a file that lists the commits at which one person downloaded or uploaded a table
// as a file, newest first. The path is empty if no list can be stored.
//
// An upload needs the commit that its file started from. Say Ann downloads a price of 20, Ben changes it to
// 24, and Ann uploads her file with other edits. Compared with the table, her file would set the price back
// to 20; compared with her download, she has not touched it.
//
// The list only proposes that commit, and the preview shows the choice. So it is derived data, and errors are
// ignored.
type versionList string

// maxVersions limits the commits in a versionList.
const maxVersions = 5

func versionsOf(v gateway.Visit, table string) versionList {
	folder := v.Repository().Inside().Opts.DerivedPath
	if folder == "" || v.RequireSignIn() != nil {
		return ""
	}
	key := v.Who().Key
	return versionList(filepath.Join(folder, "downloads", object.Sum(append(key[:], table...)).String()))
}

func (l versionList) read() []string {
	data, _ := os.ReadFile(string(l))
	return strings.Fields(string(data))
}

func (l versionList) add(commit object.Hash) {
	if l == "" {
		return
	}
	older := slices.DeleteFunc(l.read(), func(old string) bool { return old == commit.String() })
	all := append([]string{commit.String()}, older[:min(len(older), maxVersions-1)]...)
	_ = os.MkdirAll(filepath.Dir(string(l)), 0o777)
	_ = os.WriteFile(string(l), []byte(strings.Join(all, "\n")), 0o666)
}

func (l versionList) clear() { _ = os.Remove(string(l)) }
