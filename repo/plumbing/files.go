package plumbing

import (
	"io"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/oplog"
)

// Files and folders in a repository's folder, beside ConfigFile and IntentFile.
const (
	// PacksFolder holds the objects.
	PacksFolder = "packs"
	// ContentsFolder holds what files hold: see package contents.
	ContentsFolder = "contents"
	// VolumesFolder says which folders at other places are the repository's alone: see package contents.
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
	// NetworkFolder holds the files of a network's node.
	NetworkFolder = "network"
	// OperationsFile is the operation log.
	OperationsFile = "oplog"
	// OperationsNote says which operation is the newest.
	OperationsNote = OperationsFile + oplog.NoteEnding
)

// ReadFile reads a file, but not more than its first maxBytes.
func ReadFile(fs billy.Filesystem, name string, maxBytes int64) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxBytes))
}
