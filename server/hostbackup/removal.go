package hostbackup

import (
	"os"
	"path/filepath"

	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// source identifies a repository across backups. A name alone does not, since it can be given again.
type source struct {
	name   string
	origin string // its backup.OriginID, or its address in an object store
}

// removalFile returns the path of the empty file which says that a repository has left its name on purpose.
func removalFile(root string, s source) string {
	return filepath.Join(root, daemonFolder, "removed", object.Sum([]byte(s.name+" "+s.origin)).String())
}

// RecordRemoval records that the repository with a name and a configuration was deleted or renamed on
// purpose, so that its backups may expire. If a crash loses the record, the last backup stays.
func RecordRemoval(root, name string, config plumbing.Config) error {
	at := removalFile(root, source{name, backup.OriginID(config)})
	if err := os.MkdirAll(filepath.Dir(at), 0o700); err != nil {
		return err
	}
	return os.WriteFile(at, nil, 0o600)
}
