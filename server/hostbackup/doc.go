// Package hostbackup copies a whole host into a folder while its daemon runs, and brings it back on an empty
// machine.
//
// The folder has a series of backups for each repository, as ops/backup makes them, in
// repositories/NAME/.backups, and a series of the host's own archives. Each of those holds
//
//	daemon/     what the daemon and its services keep: its key, people, kept keys, tokens, schedules, hooks
//	home/       the keys of the daemon's user, and the files beside them
//	settings/   the file of settings, and the files that it names
//	host.json   which backup of each repository belongs to it
//
// and is completed last, so one that is interrupted leaves the earlier ones as they were. An archive that
// lacks a key of the host is not kept.
//
// Each repository is copied as it is at one moment, but not all at the same one. Nothing is encrypted. Of a
// repository in an object store it copies the address alone. A restore overwrites nothing, and writes only to
// the root and the home.
package hostbackup

import (
	"path/filepath"
	"time"

	"aergo/repo/store/bucket"
)

// Kind is that of the archives of hosts.
const Kind = "host backup"

// Names in an archive, in the folder of backups, and on a host.
const (
	daemonPart   = "daemon"
	homePart     = "home"
	settingsPart = "settings" // in the home, too, after a restore
	indexFile    = "host.json"

	repositoriesFolder = "repositories"
	seriesFolder       = ".backups" // no repository's name has such a part

	daemonFolder     = ".daemon"
	repositoryFolder = ".aergo"
	keysFolder       = "keys"
)

// index is host.json.
type index struct {
	Identity     string            `json:"identity"` // the daemon's own
	Repositories []Repository      `json:"repositories"`
	Settings     map[string]string `json:"settings"` // the paths that the files in settings/ had, by their names there

	Incomplete  bool `json:"incomplete,omitempty"`   // a repository could not be copied
	KeysChecked bool `json:"keys_checked,omitempty"` // false in the backups of version 0.3
}

// Repository says where a backup has a repository.
type Repository struct {
	Name    string          `json:"name"`
	Archive string          `json:"archive,omitempty"` // in its series
	Store   *bucket.Address `json:"store,omitempty"`
}

func seriesDir(folder, repository string) string {
	return filepath.Join(folder, repositoriesFolder, filepath.FromSlash(repository), seriesFolder)
}

// doneFile, among the daemon's files, has the time at which the last whole backup began.
const doneFile = "backup-done"

const doneLayout = time.RFC3339
