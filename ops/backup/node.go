package backup

import (
	"os"
	"time"

	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// DelegateWarning says what the operator of a restored node confirms by starting it.
const DelegateWarning = "start it only if the original never runs again; a backup lacks a delegate's votes, so if other " +
	"delegates still run, give it a new key with aergo network replace; if all are restored, they continue from " +
	"the newest backup, and later commits are lost"

// RestoreMark returns the time of the backup from which a network node was restored, or "" if it has run
// since or was not restored.
func RestoreMark(r *plumbing.Repository) (made string, _ error) {
	text, err := durable.ReadFile(crypt.Stored(r.FS), plumbing.RestoredFile, 64)
	return string(text), plumbing.Ignore(err, os.ErrNotExist)
}

// SetRestoreMark marks a node as if it had just been restored.
func SetRestoreMark(r *plumbing.Repository) error {
	return durable.Replace(crypt.Stored(r.FS), plumbing.RestoredFile, []byte(r.Opts.Clock().Format(time.RFC3339)), 0o644)
}

// RemoveRestoreMark records that a restored node runs again.
func RemoveRestoreMark(r *plumbing.Repository) error {
	return plumbing.Ignore(r.FS.Remove(plumbing.RestoredFile), os.ErrNotExist)
}
