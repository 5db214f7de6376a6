package plumbing

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"reflect"
	"slices"

	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// SightingsFile holds the sightings of each remote as JSON, by the remote's name. It is no part of the
// operation log, so no undo makes a clone forget a removal.
const SightingsFile = "remote-directories.json"

// A Sighting is a version of a remote's Directory that this repository has seen and stored. A remote has its
// newest one, after any whose changes it has lost.
type Sighting struct {
	Directory object.Hash `json:"directory"`
	// Branch is the ID of the remote's main branch, which tells its successor from another repository. It may
	// be zero.
	Branch object.Hash `json:"branch,omitzero"`
	// Heads are the remote's branches as last seen before the loss, if there is one.
	Heads map[ref.Name]object.Hash `json:"heads,omitempty"`
}

func (r *Repository) readSightings() (map[ref.Name][]Sighting, error) {
	data, err := durable.ReadFile(r.FS, SightingsFile, 64<<20)
	if err := Ignore(err, os.ErrNotExist); err != nil {
		return nil, err
	}
	all, ok := DecodeSightings(data)
	if !ok { // fsck reports damage
		all = map[ref.Name][]Sighting{}
	}
	return all, nil
}

// storedSightings is the content of SightingsFile. A changed digit would hide a loss of rights, so it has the
// hash of the JSON of Remotes.
type storedSightings struct {
	Remotes map[ref.Name][]Sighting `json:"remotes"`
	Sum     object.Hash             `json:"sum"`
}

func encodeSightings(all map[ref.Name][]Sighting) ([]byte, error) {
	data, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}
	return json.Marshal(storedSightings{all, object.Sum(data)})
}

// DecodeSightings returns the sightings in the content of SightingsFile, or false if that is damaged.
func DecodeSightings(data []byte) (map[ref.Name][]Sighting, bool) {
	var stored storedSightings
	if json.Unmarshal(data, &stored) != nil {
		return nil, false
	}
	again, err := encodeSightings(stored.Remotes)
	return stored.Remotes, err == nil && stored.Remotes != nil && bytes.Equal(again, data)
}

// SightedBlocks returns the blocks that the sightings of the remotes name. They need not be stored.
func (r *Repository) SightedBlocks() (blocks []object.Hash, _ error) {
	all, err := r.readSightings()
	for name := range r.Config().Remotes {
		for _, s := range all[name] {
			blocks = append(blocks, s.Directory)
		}
	}
	slices.SortFunc(blocks, object.Hash.Compare)
	return blocks, err
}

// Sightings returns the sightings of a remote, oldest first. It leaves out those whose blocks an earlier
// release has collected. A clone that has recorded none has seen its origin as far as it follows it.
func (r *Repository) Sightings(ctx context.Context, remote ref.Name) (stored []Sighting, _ error) {
	all, err := r.readSightings()
	if err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range all[remote] {
		has, err := l.Objects.Has(ctx, s.Directory)
		if err != nil {
			return nil, err
		}
		if has {
			stored = append(stored, s)
		}
	}
	if source := l.Directory.Source(); len(stored) == 0 && remote == DefaultRemote && source != nil {
		stored = []Sighting{{Directory: source.ID}}
	}
	return stored, nil
}

// SetSightings replaces the sightings of a remote. The caller holds the lock.
func (r *Repository) SetSightings(remote ref.Name, list []Sighting) error {
	all, err := r.readSightings()
	if err != nil {
		return err
	}
	if reflect.DeepEqual(all[remote], list) {
		return nil
	}

	all[remote] = list
	if len(list) == 0 {
		delete(all, remote)
	}
	data, err := encodeSightings(all)
	if err != nil {
		return err
	}
	return durable.Replace(r.FS, SightingsFile, data, 0o666)
}
