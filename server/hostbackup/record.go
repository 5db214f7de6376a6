package hostbackup

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/worktree/disk"
)

// recordFile is the file in the daemon's folder that holds the daemonRecord.
const recordFile = "started-with.json"

// daemonRecord records the keys and settings with which the daemon of a root was last started. A backup runs
// in another process, often with another environment, and has no other way to learn them.
type daemonRecord struct {
	Home     string                `json:"home"`
	Identity string                `json:"identity"`
	Keys     map[string]key.Public `json:"keys"` // the keys in Home, by name
	Settings []string              `json:"settings"`
}

// RecordDaemon records in h.Root that its daemon runs with the home, identity and settings of h. Later
// backups check that they have the same keys, and copy the same settings.
func RecordDaemon(ctx context.Context, h Host) error {
	keys, err := readPublicKeys(ctx, durable.Disk(filepath.Join(h.Home, keysFolder)))
	if err != nil {
		return err
	}
	text, err := json.Marshal(daemonRecord{Home: h.Home, Identity: h.Identity, Keys: keys, Settings: h.Settings})
	if err != nil {
		return err
	}
	folder := filepath.Join(h.Root, daemonFolder)
	old, err := os.ReadFile(filepath.Join(folder, recordFile))
	if err == nil && bytes.Equal(old, text) {
		return nil
	}
	return durable.Replace(durable.Disk(folder), recordFile, text, 0o600)
}

// readRecord returns the daemon's record of its settings from the host's root folder. The record is empty if
// no daemon has written it.
func readRecord(root string) (record daemonRecord, err error) {
	at := filepath.Join(root, daemonFolder, recordFile)
	text, err := os.ReadFile(at)
	if err != nil {
		return record, plumbing.Ignore(err, fs.ErrNotExist)
	}
	if err := json.Unmarshal(text, &record); err != nil {
		return record, hint.With(fmt.Errorf("cannot read the daemon's record of its settings: %s: %w", at, err),
			"start aergo daemon once, which writes the file again, and make the backup again")
	}
	return record, nil
}

// hasHome reports whether a folder is the daemon's home.
func (r daemonRecord) hasHome(folder string) bool {
	return disk.IsSameFile(r.Home, folder)
}
