package plumbing

import (
	"io"
	"path"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// Files and folders in a repository's folder, beside ConfigFile and IntentFile.
const (
	// PacksFolder holds the objects.
	PacksFolder = "packs"
	// ContentsFolder holds the contents of files: see package blobstore.
	ContentsFolder = "contents"
	// VolumesFolder says which folders at other places belong to this repository alone: see package blobstore.
	VolumesFolder = "volumes"
	// RefsFolder holds branches, tags, the branches of remotes, and HEAD.
	RefsFolder = "refs"
	// PoolsFolder has a folder for each branch with the transactions that wait for a commit.
	PoolsFolder = "pools"
	// DraftsFolder has a file for each person and branch with what is typed into sheets, and not committed.
	DraftsFolder = "drafts"
	// InboxesFolder has a folder for each branch with the batches that were accepted and are in no
	// block yet. It is made when the first batch is accepted.
	InboxesFolder = "inboxes"
	// PublishedFolder has an empty file for each branch head that has left the repository: see Publish.
	PublishedFolder = "published"
	// NetworkFolder holds the files of a network's node.
	NetworkFolder = "network"
	// OperationsFile is the operation log.
	OperationsFile = "oplog"
	// OperationsNote says which operation is the newest.
	OperationsNote = OperationsFile + oplog.NoteEnding
)

// RefFile returns the file of a ref, within the repository's folder, by the ref's name in the operation log:
// HEAD, branches/NAME, tags/NAME or remotes/REMOTE/NAME. The two differ if NAME has a slash.
func RefFile(recorded string) string {
	folders := 1
	if strings.HasPrefix(recorded, "remotes/") {
		folders = 2
	}
	parts := strings.SplitN(recorded, "/", folders+1)
	parts[len(parts)-1] = ref.Name(parts[len(parts)-1]).File()
	return path.Join(RefsFolder, path.Join(parts...))
}

// HasRefName says whether a file or folder is named after a branch or a tag. People choose those names, so
// that an ending such as .tmp means nothing there.
func HasRefName(file string) bool {
	return strings.HasPrefix(file, RefsFolder+"/") || path.Dir(file) == PoolsFolder || path.Dir(file) == InboxesFolder
}

// ReadFile reads a file, but not more than its first maxBytes.
func ReadFile(fs billy.Filesystem, name string, maxBytes int64) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxBytes))
}
