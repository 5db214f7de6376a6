package maintenance

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"aergo/branch/journal"
	"aergo/branch/wal"
	"aergo/ops/archive"
	"aergo/ops/plumbing"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// trail is what the operation log says about the files of a pool. A file only grows, so a backup that has
// one of these operations in its own log has the same bytes up to where that operation left the file.
type trail struct {
	name     ref.Name
	files    [][]step // the newest first, each with its newest step first
	repaired bool     // a repair has given the newest file up
	moved    bool     // the branch has changed since the newest step
	ended    bool     // older operations are about files of the same numbers that are gone
}

// step is an operation that has written to a pool.
type step struct {
	id     string
	before wal.Place // where it has found the pool
	place  wal.Place // where it has left the pool
}

func (t *trail) folder() string { return path.Join(plumbing.PoolsFolder, t.name.File()) }

// identity tells an operation from all others. Its number does not, since a repair may change that.
func identity(e oplog.Entry) string {
	pools, _ := json.Marshal(e.Pools) // which was read as JSON
	return fmt.Sprintf("%d %q %q %s", e.Time.UnixNano(), e.Who, e.Verb, pools)
}

// trailsOf returns the trails of all pools.
func trailsOf(ctx context.Context, log *oplog.Log) ([]*trail, error) {
	var all []*trail
	byName, moved := map[string]*trail{}, map[string]bool{}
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
				byName[ch.Name] = &trail{name: name}
				all = append(all, byName[ch.Name])
			}
			byName[ch.Name].take(e, ch, moved[ch.Name])
		}
		for _, ch := range e.Refs {
			if name, ok := strings.CutPrefix(ch.Name, "branches/"); ok {
				moved[name] = true
			}
		}
	}
	return all, nil
}

// take adds the next older operation.
func (t *trail) take(e oplog.Entry, ch oplog.Change, moved bool) {
	s := step{id: identity(e)}
	_ = json.Unmarshal(ch.Before, &s.before) // there is none for a pool without files
	last := len(t.files) - 1
	switch {
	case t.ended:
	case e.Verb == repairVerb && last < 0:
		t.repaired = true
	case json.Unmarshal(ch.After, &s.place) != nil, last >= 0 && s.place.File > t.files[last][0].place.File:
		t.ended = true
	case last >= 0 && s.place.File == t.files[last][0].place.File:
		t.files[last] = append(t.files[last], s)
	default:
		t.files = append(t.files, []step{s})
		t.moved = t.moved || last < 0 && moved
	}
}

// earlier is a backup.
type earlier struct {
	*archive.Folder
	path       string
	operations map[string]bool // by identity; nil until they are needed
}

// backupsAt returns the backups among the places that objects may come from.
func backupsAt(from []string) []*earlier {
	var all []*earlier
	for _, place := range from {
		if !filepath.IsAbs(place) { // the name of a remote, or an address
			continue
		}
		if a, err := archive.At(place); err == nil && a != nil && a.Manifest.Kind == archive.Backup {
			all = append(all, &earlier{Folder: a, path: place})
		}
	}
	return all
}

func (b *earlier) String() string {
	return "the backup of " + b.Manifest.Made.Format("2006-01-02 15:04")
}

func (b *earlier) journal(t *trail) *journal.Journal { return journal.New(b.Folder, t.folder()) }

// has says whether the backup was made after an operation.
func (b *earlier) has(ctx context.Context, s step) bool {
	if b.operations == nil {
		b.operations = map[string]bool{}
		for e, err := range oplog.New(b.Folder, plumbing.OperationsFile).List(ctx) {
			if err != nil {
				break // what cannot be read vouches for nothing
			}
			b.operations[identity(e)] = true
		}
	}
	return b.operations[s.id]
}

// beginning returns as much of a pool's file as the backup is known to share, nil if that is nothing.
func (b *earlier) beginning(ctx context.Context, t *trail, steps []step) []byte {
	j := b.journal(t)
	data, err := j.Read(steps[0].place.File)
	if err != nil {
		return nil
	}
	sound := soundBytes(data)
	for _, s := range steps {
		if n := s.place.LengthBytes; n > 0 && n <= int64(sound) && b.has(ctx, s) {
			return data[:n:n]
		}
	}
	return nil
}
