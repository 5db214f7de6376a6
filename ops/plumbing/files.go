package plumbing

import (
	"path"
	"strings"

	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// The files and folders of a repository. See also ConfigFile, IntentFile and UnexecutedFile.
const (
	// PacksFolder holds the objects.
	PacksFolder = "packs"
	// ContentsFolder holds the contents of files: see package blobstore.
	ContentsFolder = "contents"
	// VolumesFolder records which external folders belong exclusively to this repository: see package
	// blobstore.
	VolumesFolder = "volumes"
	// RefsFolder holds branches, tags, remote-tracking branches and HEAD.
	RefsFolder = "refs"
	// PoolsFolder has a folder for each branch with its pending transactions.
	PoolsFolder = "pools"
	// DraftsFolder has a file for each person and branch with their uncommitted edits in sheets.
	DraftsFolder = "drafts"
	// InboxesFolder has a folder for each branch with the accepted batches that are not in a block yet. It is
	// created on first use.
	InboxesFolder = "inboxes"
	// PublishedFolder has an empty file for each branch head that has left the repository: see Publish.
	PublishedFolder = "published"
	// NetworkFolder holds the state of this node of a network.
	NetworkFolder = "network"
	// RestoredFile exists from the time that a node is restored from a backup until a daemon starts the node.
	// It is never encrypted, since a restore needs no key.
	RestoredFile = NetworkFolder + "/restored"
	// SkipsNumbersFile has the backup's time, from a restore until the next proposal. It is never encrypted.
	SkipsNumbersFile = "skips-numbers"
	// GitIgnoreFile keeps git from listing the folder, which may lie among the files of a git repository.
	// It is never encrypted or backed up, and may be missing.
	GitIgnoreFile = ".gitignore"
	// OperationsFile is the operation log.
	OperationsFile = "oplog"
	// OperationsNote is the name of the file that records which operation in the log is the newest.
	OperationsNote = OperationsFile + oplog.NoteEnding
)

// RefFile returns the path of a ref's file, relative to the repository folder. recorded is the ref's name in
// the operation log: HEAD, branches/NAME, tags/NAME or remotes/REMOTE/NAME. Slashes in NAME are escaped.
func RefFile(recorded string) string {
	folders := 1
	if strings.HasPrefix(recorded, "remotes/") {
		folders = 2
	}
	parts := strings.SplitN(recorded, "/", folders+1)
	parts[len(parts)-1] = ref.Name(parts[len(parts)-1]).File()
	return path.Join(RefsFolder, path.Join(parts...))
}

// HasRefName reports whether a file or folder is named after a branch or tag. Users choose these names, so a
// suffix such as .tmp has no special meaning there.
func HasRefName(file string) bool {
	return strings.HasPrefix(file, RefsFolder+"/") || path.Dir(file) == PoolsFolder || path.Dir(file) == InboxesFolder
}

// IncomingFile exists while a repository receives objects, or removes pruned ones.
//
// Fetching relies on an invariant: if an object is stored, then everything reachable from it is stored and
// validated, so a fetch need not look below it. The invariant holds because the objects of a transfer become
// visible together. But a crash during a large transfer can leave some full packs behind, such as a block
// without its batches. So a transfer that finds this file first removes all unreachable objects.
const IncomingFile = "incoming"
