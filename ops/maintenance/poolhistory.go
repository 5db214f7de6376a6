package maintenance

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/branch/journal"
	"aergo/branch/wal"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// poolHistory lists the logged operations that wrote to the files of a branch's pool of pending transactions.
// A pool file only grows. So if a backup's log has one of these operations, the backup's file is identical to
// the local file up to the position that the operation reached.
type poolHistory struct {
	name     ref.Name
	files    [][]poolWrite // the writes to each file; both levels are newest first
	repaired bool          // a repair has discarded the newest file
	moved    bool          // the branch has moved since the newest write
	ended    bool          // older operations refer to deleted files with the same numbers
}

// poolWrite is an entry of the operation log that has changed a branch's uncommitted transactions.
type poolWrite struct {
	id     string
	before wal.Position // the pool's position before the operation
	after  wal.Position // the pool's position after the operation
}

func (h *poolHistory) folder() string { return path.Join(plumbing.PoolsFolder, h.name.File()) }

// operationKey identifies an operation uniquely. Its number does not, since a repair may change that.
func operationKey(e oplog.Entry) string {
	pools, _ := json.Marshal(e.Pools) // cannot fail: the value was decoded from JSON
	return fmt.Sprintf("%d %q %q %s", e.Time.UnixNano(), e.Who, e.Verb, pools)
}

// poolHistories reads the histories of all pools from the operation log.
func poolHistories(ctx context.Context, log *oplog.Log) ([]*poolHistory, error) {
	var all []*poolHistory
	byName, moved := map[string]*poolHistory{}, map[string]bool{}
	for e, err := range log.List(ctx) {
		if err != nil {
			return nil, err
		}
		if e.Verb == "erase" { // pools were empty then, and older files may hold erased values
			break
		}
		for _, ch := range e.Pools {
			name, err := ref.ParseName(ch.Name)
			if err != nil {
				continue
			}
			if byName[ch.Name] == nil {
				byName[ch.Name] = &poolHistory{name: name}
				all = append(all, byName[ch.Name])
			}
			byName[ch.Name].addOlder(e, ch, moved[ch.Name])
		}
		for _, ch := range e.Refs {
			if name, ok := strings.CutPrefix(ch.Name, "branches/"); ok {
				moved[name] = true
			}
		}
	}
	return all, nil
}

// addOlder adds an entry of the operation log, and its change to the pool, to h. Entries must be added newest
// first.
func (h *poolHistory) addOlder(e oplog.Entry, ch oplog.Change, moved bool) {
	s := poolWrite{id: operationKey(e)}
	_ = json.Unmarshal(ch.Before, &s.before) // Before is empty for a pool without files
	last := len(h.files) - 1
	switch {
	case h.ended:
	case e.Verb == plumbing.RepairOp && last < 0:
		h.repaired = true
	case json.Unmarshal(ch.After, &s.after) != nil, last >= 0 && s.after.File > h.files[last][0].after.File:
		h.ended = true
	case last >= 0 && s.after.File == h.files[last][0].after.File:
		h.files[last] = append(h.files[last], s)
	default:
		h.files = append(h.files, []poolWrite{s})
		h.moved = h.moved || last < 0 && moved
	}
}

// poolBackup is a backup from which pool files can be restored.
type poolBackup struct {
	*backup.ArchiveFolder
	files      billy.Filesystem // decrypted
	path       string
	operations map[string]bool // keyed by operationKey; nil until first needed
}

// backupsAt opens the locations in from that are backups, and ignores the others.
func backupsAt(from []string, keys *key.Keyring) []*poolBackup {
	var all []*poolBackup
	for _, place := range from {
		if !filepath.IsAbs(place) { // a remote's name or an address
			continue
		}
		a, err := backup.OpenPath(place)
		if err != nil || a == nil || a.Manifest.Kind != backup.Kind {
			continue
		}
		if cipher, _, err := plumbing.LoadCipher(a, keys); err == nil {
			all = append(all, &poolBackup{ArchiveFolder: a, files: cipher.WrapFolder(a), path: place})
		}
	}
	return all
}

func (b *poolBackup) String() string {
	return "the backup of " + b.Manifest.Made.Format("2006-01-02 15:04")
}

func (b *poolBackup) journal(t *poolHistory) *journal.Journal {
	return journal.New(b.files, ref.Locate(b.files, t.folder()))
}

// includes reports whether the backup was made after the operation s, that is, whether the backup's operation
// log lists s.
func (b *poolBackup) includes(ctx context.Context, s poolWrite) bool {
	if b.operations == nil {
		b.operations = map[string]bool{}
		for e, err := range oplog.New(b.files, plumbing.OperationsFile).List(ctx) {
			if err != nil {
				break // treat unreadable operations as absent
			}
			b.operations[operationKey(e)] = true
		}
	}
	return b.operations[s.id]
}

// sharedPrefix returns the prefix of the backup's pool file that is known to match this repository's file, or
// nil if there is none.
func (b *poolBackup) sharedPrefix(ctx context.Context, t *poolHistory, steps []poolWrite) []byte {
	j := b.journal(t)
	data, err := j.Read(steps[0].after.File)
	if err != nil {
		return nil
	}
	sound := intactBytes(data)
	for _, s := range steps {
		if n := s.after.LengthBytes; n > 0 && n <= int64(sound) && b.includes(ctx, s) {
			return data[:n:n]
		}
	}
	return nil
}
