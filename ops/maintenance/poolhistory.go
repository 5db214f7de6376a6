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
	"aergo/ops/archive"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// poolHistory is what the operation log says about the files of a pool. A file only grows, so a backup that
// has one of these operations in its own log has the same bytes up to where that operation left the file.
type poolHistory struct {
	name     ref.Name
	files    [][]poolWrite // the newest first, each with its newest step first
	repaired bool          // a repair has given the newest file up
	moved    bool          // the branch has changed since the newest step
	ended    bool          // older operations are about files of the same numbers that are gone
}

// poolWrite is an operation that has written to a pool.
type poolWrite struct {
	id     string
	before wal.Position // where it has found the pool
	after  wal.Position // where it has left the pool
}

func (h *poolHistory) folder() string { return path.Join(plumbing.PoolsFolder, h.name.File()) }

// operationKey identifies an operation uniquely. Its number does not, since a repair may change that.
func operationKey(e oplog.Entry) string {
	pools, _ := json.Marshal(e.Pools) // which was read as JSON
	return fmt.Sprintf("%d %q %q %s", e.Time.UnixNano(), e.Who, e.Verb, pools)
}

// poolHistories returns the trails of all pools.
func poolHistories(ctx context.Context, log *oplog.Log) ([]*poolHistory, error) {
	var all []*poolHistory
	byName, moved := map[string]*poolHistory{}, map[string]bool{}
	for e, err := range log.List(ctx) {
		if err != nil {
			return nil, err
		}
		if e.Verb == "erase" { // nothing was pending then, and what was before may hold erased values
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

// addOlder adds the next older operation.
func (h *poolHistory) addOlder(e oplog.Entry, ch oplog.Change, moved bool) {
	s := poolWrite{id: operationKey(e)}
	_ = json.Unmarshal(ch.Before, &s.before) // there is none for a pool without files
	last := len(h.files) - 1
	switch {
	case h.ended:
	case e.Verb == repairOperation && last < 0:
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
	*archive.Folder
	files      billy.Filesystem // decrypted
	path       string
	operations map[string]bool // by operationKey; nil until they are needed
}

// backupsAt returns the backups among the places that objects may come from.
func backupsAt(from []string, keys *key.Keyring) []*poolBackup {
	var all []*poolBackup
	for _, place := range from {
		if !filepath.IsAbs(place) { // the name of a remote, or an address
			continue
		}
		a, err := archive.OpenPath(place)
		if err != nil || a == nil || a.Manifest.Kind != archive.Backup {
			continue
		}
		if cipher, _, err := plumbing.LoadCipher(a, keys); err == nil {
			all = append(all, &poolBackup{Folder: a, files: cipher.WrapFolder(a), path: place})
		}
	}
	return all
}

func (b *poolBackup) String() string {
	return "the backup of " + b.Manifest.Made.Format("2006-01-02 15:04")
}

func (b *poolBackup) journal(t *poolHistory) *journal.Journal {
	return journal.New(b.files, t.folder())
}

// includes reports whether the backup was made after an operation.
func (b *poolBackup) includes(ctx context.Context, s poolWrite) bool {
	if b.operations == nil {
		b.operations = map[string]bool{}
		for e, err := range oplog.New(b.files, plumbing.OperationsFile).List(ctx) {
			if err != nil {
				break // what cannot be read vouches for nothing
			}
			b.operations[operationKey(e)] = true
		}
	}
	return b.operations[s.id]
}

// sharedPrefix returns as much of a pool's file as the backup is known to share, nil if that is nothing.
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
