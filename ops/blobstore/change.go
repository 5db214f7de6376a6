package blobstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/repo/store/backend"
)

// Volume holds the location of a volume, and statistics about the objects that it stores.
type Volume struct {
	Place     string
	There     bool
	Shared    bool // other copies of the repository may use it, so gc removes nothing there
	Objects   uint64
	Lacking   uint64 // objects that only other volumes have
	SizeBytes uint64 // total size of the volume's files
	Values    bool   // the volume also stores the long values of tables
}

// List describes the volumes.
func List(ctx context.Context, r *plumbing.Repository) ([]Volume, error) {
	all := map[object.Hash]bool{}
	var out []Volume
	for _, location := range volumeLocations(r) {
		v, err := openVolume(r, location)
		if err != nil {
			return nil, err
		}
		d := Volume{Place: location, There: v.isPresent(), Values: r.Config().Values == plumbing.InVolumes}
		if d.There {
			err := v.disk.Each(ctx, func(i store.Info) error {
				all[i.Hash] = true
				d.Objects++
				return nil
			})
			size, sizeErr := v.disk.StoredBytes()
			if err := errors.Join(err, sizeErr); err != nil {
				return nil, fmt.Errorf("volume %s: %w", location, err)
			}
			d.SizeBytes = uint64(max(size, 0))
			may, err := accessTo(r, v)
			if err != nil {
				return nil, fmt.Errorf("volume %s: %w", location, err)
			}
			d.Shared = may != mayFree
		}
		out = append(out, d)
	}
	for i := range out {
		if out[i].There {
			out[i].Lacking = uint64(len(all)) - min(out[i].Objects, uint64(len(all)))
		}
	}
	return out, nil
}

// Add makes a repository keep another copy of its contents at a location, and copies them there. Other
// commands can run meanwhile.
func Add(ctx context.Context, r *plumbing.Repository, location string) error {
	if location != OwnLocation && !backend.IsStore(location) && !filepath.IsAbs(location) {
		return hint.With(fmt.Errorf("%w: %q is not an absolute path", ErrVolume, location), "write the whole path, starting with /")
	}
	if slices.Contains(volumeLocations(r), location) {
		return fmt.Errorf("%w: %s is already a volume", ErrVolume, location)
	}
	if err := claimFolder(ctx, r, location); err != nil {
		return err
	}
	if err := encryptLeftovers(ctx, r, location); err != nil {
		return err
	}
	if err := setVolumeLocations(ctx, r, func(all []string) []string { return append(all, location) }); err != nil {
		return err
	}
	_, err := fillAll(ctx, r)
	return err
}

// create creates the folder of a volume at an existing location or, if owner is not nil, records the volume's
// owner. An object store is tested before any data is entrusted to it. isHidden keeps other users of this
// machine out of a new folder.
func (v *volume) create(ctx context.Context, owner *fileIdentity, isHidden bool) error {
	text := []byte("contents of a repository of aergo\n")
	if owner != nil {
		line, err := json.Marshal(owner)
		if err != nil {
			return err
		}
		text = append(text, append(line, '\n')...)
	} else if err := CheckLocation(ctx, v.location); err != nil {
		return err
	}
	if isHidden && v.location != OwnLocation && !backend.IsStore(v.location) {
		if err := durable.MakeOwnFolder(crypt.Stored(v.fs).Root()); err != nil {
			return err
		}
	}
	return durable.Replace(crypt.Stored(v.fs), volumeFile, text, 0o644)
}

// CheckLocation fails unless a location is an existing folder, or an object store that works.
func CheckLocation(ctx context.Context, location string) error {
	if backend.IsStore(location) {
		return backend.CheckAddress(ctx, location)
	}
	info, err := os.Stat(location)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		// Do not create the folder: the disk that is usually mounted there may be absent.
		return hint.With(fmt.Errorf("%w: %s is not a folder", ErrVolume, location),
			"mount the volume's disk, or create the folder: mkdir DIR")
	}
	return err
}

// checkListed fails unless r has a volume at location.
func checkListed(r *plumbing.Repository, location string) error {
	if all := volumeLocations(r); !slices.Contains(all, location) {
		return hint.With(fmt.Errorf("%w: %s is not among the volumes (%s)", ErrVolume, location, strings.Join(all, ", ")),
			"name one of these; aergo store volumes lists them")
	}
	return nil
}

// Remove stops using the volume at location. It leaves the volume's files there for the user to delete. It
// fails unless another volume has a complete copy of the contents.
func Remove(ctx context.Context, r *plumbing.Repository, location string) error {
	if err := checkListed(r, location); err != nil {
		return err
	}
	if _, err := fillAll(ctx, r); err != nil {
		return err
	}
	all, err := List(ctx, r)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(v Volume) bool { return v.Place != location && v.There && v.Lacking == 0 }) {
		return hint.With(fmt.Errorf("%w: no other volume has a complete copy of %s", ErrVolume, location),
			"the volume was not removed, since contents would be lost; "+
				"add another with aergo store add PLACE, or run aergo store repair, and try again")
	}
	return setVolumeLocations(ctx, r, func(all []string) []string {
		return slices.DeleteFunc(all, func(p string) bool { return p == location })
	})
}

func setVolumeLocations(ctx context.Context, r *plumbing.Repository, change func([]string) []string) error {
	return r.Update(ctx, "store", func(c *plumbing.Change) error {
		next, err := r.FreshConfig()
		if err != nil {
			return err
		}
		next.Volumes = change(slices.Clone(volumeLocations(r)))
		c.Config = &next
		return nil
	})
}

// Repair copies to each volume the objects that are missing or damaged there but exist in another volume, and
// returns their number. If location is given and its volume was lost entirely, the volume is recreated. If
// the volume belongs to another copy of the repository, this repository gets its own folder at that location.
func Repair(ctx context.Context, r *plumbing.Repository, location string) (uint64, error) {
	if location != "" {
		if err := checkListed(r, location); err != nil {
			return 0, err
		}
		if err := claimFolder(ctx, r, location); err != nil {
			return 0, err
		}
	}
	s, err := Open(r)
	if err != nil {
		return 0, err
	}
	if err := s.eachWritable(func(v *volume) error { return s.repairPacks(ctx, v) }); err != nil {
		return 0, err
	}
	return fillAll(ctx, r)
}

// repairPacks rewrites the damaged packs of a volume, salvaging every object that is still readable.
func (s *Volumes) repairPacks(ctx context.Context, v *volume) error {
	unlock, err := s.repo.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return v.atomically(ctx, func() error {
		if _, err := v.disk.Repair(ctx); err != nil {
			return err
		}
		return v.recordLastObject(object.Hash{})
	})
}

// fillAll copies to each writable volume the objects that it lacks and that other volumes have.
func fillAll(ctx context.Context, r *plumbing.Repository) (copied uint64, err error) {
	s, err := Open(r)
	if err != nil {
		return 0, err
	}
	err = s.eachWritable(func(v *volume) error {
		n, err := s.fill(ctx, v, r.Acquire)
		copied += n
		return err
	})
	return copied, err
}

// fill copies to v the objects that it lacks and other volumes have. It calls lock around each write.
func (s *Volumes) fill(ctx context.Context, v *volume, lock func(context.Context) (func(), error)) (copied uint64, err error) {
	has := map[object.Hash]bool{}
	if err := v.disk.Each(ctx, func(i store.Info) error { has[i.Hash] = true; return nil }); err != nil && !errors.Is(err, store.ErrCorrupt) {
		return 0, err
	}
	var missing []object.Hash
	for _, other := range s.all {
		err := other.disk.Each(ctx, func(i store.Info) error {
			if !has[i.Hash] {
				has[i.Hash] = true
				missing = append(missing, i.Hash)
			}
			return nil
		})
		if err != nil && !errors.Is(err, store.ErrCorrupt) {
			return 0, err
		}
	}
	var objects []piece
	bytes := 0
	for i, h := range missing {
		data, err := s.get(ctx, h)
		if err == nil {
			objects, bytes = append(objects, piece{hash: h, data: data}), bytes+len(data)
			copied++
		} else if !errors.Is(err, store.ErrCorrupt) && !errors.Is(err, store.ErrNotFound) {
			return copied, err
		}
		if bytes < writeBytes && i < len(missing)-1 {
			continue
		}
		unlock, err := lock(ctx)
		if err != nil {
			return copied, err
		}
		err = v.put(ctx, slices.Values(objects))
		unlock()
		if err != nil {
			return copied, err
		}
		objects, bytes = nil, 0
	}
	return copied, nil
}
