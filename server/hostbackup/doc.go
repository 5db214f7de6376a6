// Package hostbackup copies a whole host into a folder while its daemon runs, and restores it on an empty
// machine.
//
// The folder has a series of backups for each repository, as ops/backup makes them, in
// repositories/NAME/.backups, and a series of the host's own archives. A host archive holds
//
//	daemon/     the files of the daemon and its services: its key, people, their keys, tokens, schedules, hooks
//	home/       the keys of the daemon's user, and the files beside them
//	settings/   the settings file, and the files that it names
//	host.json   which backup of each repository belongs to the archive
//
// The host archive is completed last, so an interrupted backup leaves the earlier backups unchanged. An
// archive that lacks a key of the host is discarded.
//
// Each repository is copied as a consistent snapshot, but the snapshots are taken at different times. The
// package does not encrypt an unencrypted host. For a repository in an object store, only the address is
// copied. A restore overwrites nothing, and writes only to the root and the home.
package hostbackup

import (
	"path/filepath"
	"time"

	"aergo/repo/store/bucket"
)

// Kind is the value by which an archive's manifest identifies the archive as a host backup.
const Kind = "host backup"

// The names of files and folders: within an archive, within the folder of backups, and on a host.
const (
	daemonPart   = "daemon"
	homePart     = "home"
	settingsPart = "settings" // also the folder in the home that a restore writes them to
	indexFile    = "host.json"

	repositoriesFolder = "repositories"
	seriesFolder       = ".backups" // cannot be a component of a repository name

	daemonFolder     = ".daemon"
	repositoryFolder = ".aergo"
	keysFolder       = "keys"
)

// index is the content of host.json.
type index struct {
	Identity     string            `json:"identity"` // the daemon's identity
	Repositories []Repository      `json:"repositories"`
	Settings     map[string]string `json:"settings"` // original path of each file in settings/, by name

	Incomplete  bool `json:"incomplete,omitempty"`   // a repository could not be copied
	KeysChecked bool `json:"keys_checked,omitempty"` // false in the backups of version 0.3
}

// Repository locates a repository's copy in a host backup.
type Repository struct {
	Name    string          `json:"name"`
	Archive string          `json:"archive,omitempty"` // name of the archive in the repository's series
	Store   *bucket.Address `json:"store,omitempty"`
}

func seriesDir(folder, repository string) string {
	return filepath.Join(folder, repositoriesFolder, filepath.FromSlash(repository), seriesFolder)
}

// doneFile is the file in the daemon's folder that records when the last complete backup began.
const doneFile = "backup-done"

const doneLayout = time.RFC3339
