// Package synced recognizes the folders that a program such as Dropbox copies between machines, and the
// conflicted copies that it leaves in a repository.
//
// Locks do not reach the other machines. So two of them can change the same files, and the program then keeps
// one version of each under another name. Package maintenance recovers the commits in these copies.
package synced

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// client describes how to recognize the top folder of a sync client.
type client struct {
	name      string
	folders   []string // patterns for the folder's name
	marks     []string // entries of the folder
	variables []string // environment variables that hold its path
}

func clients() []client {
	return []client{
		{name: "Dropbox", folders: []string{"Dropbox", "Dropbox (*)", "* Dropbox"}, marks: []string{".dropbox", ".dropbox.cache"}},
		{
			name: "OneDrive", folders: []string{"OneDrive", "OneDrive - *", "OneDrive-*"},
			marks:     []string{".849C9593-D756-4E56-8D6E-42412F2A707B"},
			variables: []string{"OneDrive", "OneDriveConsumer", "OneDriveCommercial"},
		},
		{name: "Syncthing", marks: []string{".stfolder"}},
		{name: "Nextcloud", folders: []string{"Nextcloud"}, marks: []string{".nextcloudsync.log", ".owncloudsync.log"}},
		{
			name: "Google Drive", folders: []string{"Google Drive", "My Drive", "GoogleDrive-*"},
			marks: []string{".tmp.drivedownload", ".shortcut-targets-by-id"},
		},
		{name: "iCloud", folders: []string{"iCloudDrive", "com~apple~CloudDocs"}},
		{name: "a sync client", folders: []string{"CloudStorage"}}, // where macOS keeps them all
	}
}

// ClientOf returns the name of the program that syncs a folder, or "" if it finds none. The path must be
// absolute, but need not exist.
func ClientOf(folder string, getenv func(string) string) string {
	for ; ; folder = filepath.Dir(folder) {
		if target, err := filepath.EvalSymlinks(folder); err == nil {
			folder = target
		}
		for _, c := range clients() {
			if c.owns(folder, getenv) {
				return c.name
			}
		}
		if folder == filepath.Dir(folder) {
			return ""
		}
	}
}

func (c client) owns(folder string, getenv func(string) string) bool {
	hasName := func(pattern string) bool {
		matches, _ := filepath.Match(pattern, filepath.Base(folder))
		return matches
	}
	hasMark := func(mark string) bool {
		info, err := os.Lstat(filepath.Join(folder, mark))
		return err == nil && (mark != ".dropbox" || !info.IsDir()) // the folder ~/.dropbox holds settings
	}
	isNamedBy := func(variable string) bool {
		named, err := filepath.EvalSymlinks(getenv(variable))
		return err == nil && strings.EqualFold(named, folder)
	}
	return slices.ContainsFunc(c.folders, hasName) || slices.ContainsFunc(c.marks, hasMark) || slices.ContainsFunc(c.variables, isNamedBy)
}
